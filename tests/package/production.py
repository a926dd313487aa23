#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The guides' settings and commands, on three machines with the .deb and systemd. Needs root.

Each scenario continues with the cluster that the previous one has left.
"""
import atexit
import os
import re
import subprocess
from pathlib import Path

from machine import Machine
from support import tap

PRODUCTION = "deploy/README.md"
DATA = "/var/lib/weft"
machines = {}  # by the last number of their address

switch = subprocess.Popen(["unshare", "--net", "sh", "-ec", "ip link add lan up type bridge; echo up; exec sleep inf"],
                          stdout=subprocess.PIPE)
atexit.register(switch.terminate)
assert switch.stdout.readline() == b"up\n"


def section(guide, heading):
    text = Path(os.environ["WEFT_SOURCE"], "docs", guide).read_text(encoding="utf-8")
    return text.split(f"# {heading}\n")[1].split("\n##")[0]


def scripts(text):
    """Returns each block of commands in a text as one script."""
    return ["set -e\n" + re.sub(r"(?m)^ +\$ ", "", block) for block in re.findall(r"(?m)(?:^ +\$ .*\n)+", text)]


def fenced(text, language):
    return text.split(f"```{language}\n")[1].split("```")[0]


def ip(pid, command):
    subprocess.run(["nsenter", "--net", f"--target={pid}", "ip", *command.split()], check=True)


def install(number):
    """Puts a new machine at 10.0.0.NUMBER. As in real life, its node runs before it gets its settings."""
    machine = machines[number] = Machine()
    machine.boot("curl", "logrotate", "openssl")
    ip(switch.pid, f"link add port{machine.pid} up master lan type veth peer eth0 netns {machine.pid}")
    ip(machine.pid, f"address add 10.0.0.{number}/24 dev eth0")
    ip(machine.pid, "link set eth0 up")
    machine.run("dpkg -i /root/weft.deb")
    machine.wait("curl -f http://127.0.0.1:9338/readyz")

    settings = fenced(section(PRODUCTION, "Three nodes behind one address"), "ini")
    settings = re.sub(r"(?m)^((?:listen|gossip|admin) .*)\.11:", rf"\1.{number}:", settings)
    Path(machine.root, "etc/weft/weft.conf").write_text(settings, encoding="utf-8")
    machine.run(f"umask 077; echo {'5a' * 32} >/etc/weft/keys/cluster; systemctl restart weft")


def wait_for_cluster():
    for number, machine in machines.items():
        machine.wait(f"curl -f http://10.0.0.{number}:9340/readyz && weft cluster members {DATA} | grep -cw up | grep 2")


def forget_old_nodes(machine, script):
    for name in re.findall(r"(?m)^(\S+)\tdown\t", machine.run(f"weft cluster members {DATA}")):
        machine.run(script.replace("NODE", name))


def check_nodes():
    """Runs the guide's checks, and returns the command that makes the first link."""
    checks, link = scripts(section(PRODUCTION, "Check the nodes, and sign in"))
    machines[11].wait("""curl -s http://10.0.0.11:9340/readyz | grep -F '"degraded":[]'""")
    output = machines[11].run(checks)
    assert "equal on 3 nodes" in output and "\tdown\t" not in output, output
    return link


def sets_up():
    """three machines form a cluster, and the first link has a name"""
    for number in (11, 12, 13):
        install(number)
    wait_for_cluster()
    machines[11].run(f"WEFT_TOKEN=$({check_nodes()}) weft put http://10.0.0.11:9338 plan /etc/issue --replicas 3")
    machines[11].wait("grep document_created.*Anna /var/log/weft/audit.log")


def rotates_audit_log():
    """after logrotate, the node writes to a new audit log"""
    machines[11].run("logrotate --force /etc/logrotate.d/weft && test -s /var/log/weft/audit.log.1")
    machines[11].wait(f"weft link {DATA} && test -s /var/log/weft/audit.log")


def replaces_machine():
    """a new machine replaces one that is named in join"""
    machines[12].halt()
    install(12)
    wait_for_cluster()
    ready, members, forget = scripts(section(PRODUCTION, "Replacing a machine"))
    machines[12].run(ready + members)
    forget_old_nodes(machines[12], forget)
    machines[12].run(f"weft cat {DATA} plan | cmp - /etc/issue")
    check_nodes()


def restores_cluster():
    """one machine's nightly backup restores all three, and the audit log has the revocations since then"""
    first = machines[11]
    machines[13].run(scripts(section(PRODUCTION, "Nightly backups"))[0])
    [backup] = Path(machines[13].root, "var/backups/weft").iterdir()
    backup.rename(Path(first.root, "var/backups/weft/weft-Mon.gz"))
    first.run(f"echo later | weft put {DATA} plan --replicas 3 && weft access revoke {DATA} Berta")

    stop, restore, start, forget, find, revoke = scripts(section(PRODUCTION, "Restoring all nodes"))
    for machine in machines.values():
        machine.run(stop)
    first.run(restore)
    for machine in machines.values():
        machine.run(start)
    wait_for_cluster()
    forget_old_nodes(first, forget)
    assert "Berta" in first.run(find)
    assert "3 of 3 nodes" in first.run(revoke)

    for machine in machines.values():
        machine.run(f"weft cat {DATA} plan | cmp - /etc/issue")
    check_nodes()


def renews_certificate():
    """after the renewal hook, the same process serves the new certificate"""
    machine, text = machines[11], section("guides/tls.md", "With the Debian package")
    hook = re.search(r"--deploy-hook (\S+)", text)[1]
    Path(machine.root + hook).write_text(fenced(text, "sh"), encoding="utf-8")
    renew = ("umask 077; cd /root && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
             f"-subj /CN=10.0.0.11 -keyout privkey.pem -out fullchain.pem && RENEWED_LINEAGE=/root {hook}")
    visit = "curl -f --cacert /root/fullchain.pem https://10.0.0.11:9338/readyz"
    machine.run(f"chmod +x {hook}; {renew}")
    machine.run(f"echo '{fenced(text, 'ini')}' >>/etc/weft/weft.conf; systemctl restart weft")
    machine.wait(visit)

    before = machine.run("systemctl show -p MainPID weft")
    machine.run(renew)
    machine.wait(visit)
    assert machine.run("systemctl show -p MainPID weft") == before


tap.run(sets_up, rotates_audit_log, replaces_machine, restores_cluster, renews_certificate)
