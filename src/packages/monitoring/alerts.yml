# Alerts for weft, and what to do about them. `severity: page` means now, `ticket` means today.
# DIR is the node's data directory, /var/lib/weft in the Debian package. Run the commands as root on a node's machine.
# NODE is a name from `weft cluster members DIR`. HOST and URL are a node's own address, never that of the proxy.
groups:
- name: weft
  rules:
  # People cannot work, or could lose something.
  - alert: WeftDown
    expr: up{job="weft"} == 0
    for: 1m
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} does not answer"
      runbook: >-
        People continue on the other nodes. Look at `journalctl -u weft -n 50` there. If the node hangs, take it out of
        nginx, which would wait for it. If the machine is gone for good, start a new node with --join. If that has
        another address, run `weft cluster forget DIR NODE` on a running one, and replace the old address in `join`, the
        proxy and prometheus.yml.
  - alert: WeftCannotStore
    expr: weft_store_health{state="writable"} == 0
    for: 10s
    labels: {severity: page}
    annotations:
      summary: "{{ $labels.instance }} cannot save edits"
      runbook: >-
        `curl HOST:9340/readyz` says why and what to do: free space on the disk, raise max_data_bytes, or replace
        the disk.
  - alert: WeftDiskHangs
    expr: weft_commit_age_seconds > 3 or (weft_gathered_bytes > 0 and rate(weft_commits_total[1m]) == 0)
    for: 30s
    labels: {severity: page}
    annotations:
      summary: "Edits on {{ $labels.instance }} wait for its disk"
      runbook: >-
        Look for errors of the disk in `dmesg`, and for its load in `cat /proc/pressure/io`. If it does not recover, run
        `systemctl stop weft`; people continue on the others.
  - alert: WeftDiverged
    expr: weft_hash_checks_total{result="diverged"} > 0
    labels: {severity: page}
    annotations:
      summary: >-
        {{ $labels.instance }} has a document that differs from another node's, although both have the same edits
      runbook: >-
        This must never happen. Run `WEFT_TOKEN=$(weft link DIR) weft verify --all --nodes URL,URL` with the nodes' own
        addresses, such as http://10.0.0.11:9338, to find the document. Save the output of `weft log DIR DOC` and `weft
        dump DIR DOC` from each node, and report the problem. The alert lasts until this node is restarted.
  - alert: WeftFenced
    expr: increase(weft_fences_total[1h]) > 0
    labels: {severity: page}
    annotations:
      summary: "Two processes run from the same data as {{ $labels.instance }}"
      runbook: >-
        Somebody cloned a running machine, or resumed a snapshot of one. The node has recovered by itself. If `weft
        cluster members DIR` shows a node that should not be there, stop it; start it again with an empty directory, or
        with --new-cluster and another cluster key.

  # Nobody notices yet.
  - alert: WeftQuarantined
    expr: weft_documents{state="quarantined"} > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} has a damaged record of a document, and no other node could replace it"
      runbook: >-
        Start the nodes that are down. If that does not help, run `weft check DIR`, and the commands that it prints.
        Check the disk and the memory of this machine.
  - alert: WeftHistoryLarge
    expr: weft_history_usage_ratio >= 0.5
    labels: {severity: ticket}
    annotations:
      summary: "The history of {{ $labels.document }} has used half of what {{ $labels.instance }} allows"
      runbook: >-
        At the limit, the document gets no more edits. `weft renew DIR DOC` drops only its history. If it is mostly
        current text, give all nodes more memory.
  - alert: WeftMemoryShort
    expr: avg_over_time(weft_memory_short[10m]) > 0.5
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} is short of memory most of the time, and refuses work on large documents"
      runbook: >-
        Give all nodes of its shard more memory, or add a node if it has many connections. `weft dump DIR` lists the
        largest documents.
  - alert: WeftAccessListLarge
    expr: weft_access_list_usage_ratio >= 0.5
    labels: {severity: ticket}
    annotations:
      summary: "The access list has used half of what {{ $labels.instance }} allows"
      runbook: >-
        At the limit, grants are refused, and later so are deletions and revocations.
        `journalctl -u weft -g access_list_large` says what helps; usually that is more memory for all nodes.
        Revoking the links to a prefix that is no longer used also replaces the lines of its deleted documents.
  - alert: WeftIncomplete
    expr: increase(weft_documents_incomplete_total[1h]) > 0
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} cannot apply some edits of another node"
      runbook: >-
        `journalctl -u weft -g document_incomplete` names the document and the reason. Compare `weft cat DIR DOC` on
        the nodes, and run `weft renew DIR DOC` on the one with the best text. The other edits stay in a recovery copy.
  - alert: WeftNotLinked
    expr: weft_peers < weft_members or weft_members + 1 < on (job, shard) group_left count by (job, shard) (up == 1)
    for: 1m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} is not linked to all other nodes"
      runbook: >-
        Compare `weft cluster members DIR` on all nodes. Each must be able to connect to the gossip port (9339) of all
        others; in the log, `peer-unreachable` says why it cannot. If the log says `peer-refused`, the cluster keys or
        the versions differ. If a member is gone for good, run `weft cluster forget DIR NODE`.
  - alert: WeftClockWrong
    expr: weft_clock_skew_seconds >= 50 and (weft_clock_wrong == 1 or weft_members == 1)
    for: 1m
    labels: {severity: ticket}
    annotations:
      summary: "The clock of {{ $labels.instance }} differs from the others by {{ $value }} s"
      runbook: >-
        The node may refuse valid tokens, or accept expired ones. Look at `timedatectl` there, and turn on NTP. HAProxy
        avoids the node meanwhile; behind another proxy, stop it. In a cluster of two, either clock may be wrong.
  - alert: WeftLags
    expr: weft_peer_lag_ops > 0
    for: 1m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} has been behind the other nodes for a minute"
      runbook: >-
        `weft cluster members DIR` shows which member is ahead, and says if this node cannot fetch from it. If that
        member is down, start it or forget it. Otherwise check whether this machine is overloaded
        (`weft_loop_turn_seconds`).
  - alert: WeftCannotFetch
    expr: rate(weft_pulls_total{kind="failed"}[1m]) > 0
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} cannot fetch from another node, and may serve old text"
      runbook: >-
        `weft cluster members DIR` shows the address and the error, or a member that is down. Open that port to this
        machine, or correct the other node's `gossip` or `announce`.
  - alert: WeftSlotsLost
    expr: weft_slots_lost > 0
    labels: {severity: page}
    annotations:
      summary: "The shard of {{ $labels.instance }} lacks the documents of some slots"
      runbook: >-
        `weft shard ls DIR` says what is missing. Stop one of the shard's nodes, move its directory away, and run `weft
        backup restore FILE DIR` with the shard's latest backup. If that is older than a move, the documents are in the
        backup of the shard that had them before; restore that on a new node there. If this node runs with
        `--accept-lost-slots`, restart it without that option to clear the alert.

  - alert: WeftMoveStuck
    expr: weft_slots_moving > 0
    for: 1h
    labels: {severity: ticket}
    annotations:
      summary: "The shard of {{ $labels.instance }} has been moving slots for an hour"
      runbook: >-
        `weft shard ls DIR` says what the move is waiting for. If a node is down, start it, or run
        `weft cluster forget DIR NODE` on another node of its shard. A large move may simply need more time.
  - alert: WeftStrangers
    expr: increase(weft_peer_refused_total[10m]) > 5
    labels: {severity: ticket}
    annotations:
      summary: "Something without the cluster key talks to the gossip port of {{ $labels.instance }}"
      runbook: >-
        `journalctl -u weft -g peer-refused` names the address. It is a node with another key, or somebody who
        should not reach this port. The alert ends within ten minutes of the last attempt.
  - alert: WeftBusy
    expr: weft_loop_turn_seconds > 1
    for: 5m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} keeps people waiting for more than a second"
      runbook: >-
        The node needs a faster processor, fewer people or smaller documents. Add a node, and look at the largest
        documents with `weft ls DIR | sort -t$'\t' -k2nr | head`.
  - alert: WeftDataNearlyFull
    expr: weft_lmdb_used_bytes / weft_lmdb_limit_bytes > 0.8
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} has used 80 % of max_data_bytes"
      runbook: >-
        Restart the node with a higher max_data_bytes, or remove old recovery copies with
        `weft recovery rm DIR --before DATE`.
  - alert: WeftDiskNearlyFull
    expr: weft_disk_free_bytes / weft_disk_size_bytes < 0.1 or weft_disk_free_bytes < weft_lmdb_used_bytes
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "The disk of {{ $labels.instance }} is nearly full, or has no room for a second copy of the data"
      runbook: >-
        Free some space, or enlarge the disk. Erasing, compacting and downloading a backup each need room for a copy
        of the data. When the disk is full, the node stops accepting edits.
  - alert: WeftNoBackup
    expr: time() - max by (job, shard) (weft_backup_timestamp_seconds) > 36 * 3600
    for: 1h
    labels: {severity: ticket}
    annotations:
      summary: "No node{{ with $labels.shard }} of shard {{ . }}{{ end }} has been backed up for 36 hours"
      runbook: >-
        Look at the job that runs `weft backup`, or set one up. A backup of one node of each shard is enough.
        Snapshots of the disk do not count here; if you rely on them, remove this alert.
  - alert: WeftCertificateExpires
    expr: (weft_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
    for: 10m
    labels: {severity: ticket}
    annotations:
      summary: "The certificate of {{ $labels.instance }} expires within two weeks, or has expired"
      runbook: >-
        Renew it. The node loads the new files by itself; if it cannot use them, its log says `certificate_refused`. It
        has only copies of the files in /etc/weft/keys, so for those, run `systemctl restart weft`.
  - alert: WeftAuditLost
    expr: increase(weft_audit_lost_total[1h]) > 0
    labels: {severity: ticket}
    annotations:
      summary: "{{ $labels.instance }} could not write some lines of the audit log"
      runbook: >-
        Free space where the audit log is, or correct its permissions; then run `systemctl reload weft`. The alert ends
        an hour after the last lost line.
