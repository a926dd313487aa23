#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The .deb in a container with a bare Debian (WEFT_DEBIAN) that boots systemd and has no network. Needs root."""
import re

from machine import Machine
from support import tap

URL = "http://127.0.0.1:9338"
machine = Machine()
inside, wait = machine.run, machine.wait


def started():
    """Waits until the service answers."""
    wait(f"systemctl is-active weft && weft cluster members {URL}")


def boot():
    """a base Debian system with only the package's dependencies boots"""
    machine.boot()


def installs():
    """after installation, a node runs, accepts edits and writes a log with priorities"""
    inside("dpkg -i /root/weft.deb")
    started()
    inside(f"echo Hello | weft put {URL} notes")
    assert re.search("started .*version=", inside("journalctl -u weft -p notice --no-pager"))
    assert "Started" not in inside("journalctl -u weft -p notice --no-pager"), "that is only informational"
    exposure = inside("systemd-analyze security weft --no-pager").strip().splitlines()[-1]
    assert float(exposure.split(": ")[1].split()[0]) < 3, exposure


def keys():
    """a node reads its cluster key from a folder that only root can read"""
    inside("umask 077; head -c 32 /dev/zero | od -An -v -tx1 | tr -d ' \\n' >/etc/weft/keys/cluster; "
           "sed -i 's/^#cluster_key/cluster_key/' /etc/weft/weft.conf; systemctl restart weft")
    started()
    assert "cluster_key" in inside("weft config print --config /etc/weft/weft.conf | grep credentials")
    before = inside("systemctl show -p MainPID --value weft")
    inside("systemctl reload weft")
    wait("journalctl -u weft | grep cluster_keys_loaded")
    assert inside("systemctl show -p MainPID --value weft") == before, "a reload is no restart"


def never_gives_up():
    """a node that was killed, or that cannot start at first, comes back"""
    inside("kill -9 $(systemctl show -p MainPID --value weft)")
    started()
    inside("mv /etc/weft/weft.conf /etc/weft/away; systemctl restart weft")
    wait("test $(systemctl show -p NRestarts --value weft) -ge 6")
    inside("mv /etc/weft/away /etc/weft/weft.conf")
    started()
    assert inside("journalctl -u weft -p err --no-pager | grep 'weft serve: '")


def backups():
    """a backup is written to the requested place, or an error says why not"""
    inside(f"weft backup {URL} /var/backups/weft/monday")
    assert inside("weft cat /var/backups/weft/monday notes") == "Hello\n"
    assert "Read-only file system" in inside(f"weft backup {URL} /tmp/monday", 4)


def nightly_backups():
    """the timer is off at first; it makes up for a missed night, replaces last week's file, and shows a failure"""
    inside("! systemctl is-active weft-backup.timer && ! systemctl is-enabled weft-backup.timer")
    inside("touch -d '2 days ago' /var/lib/systemd/timers/stamp-weft-backup.timer")
    inside("systemctl enable --now weft-backup.timer")
    wait("weft cat /var/backups/weft/weft-???.gz notes && systemctl is-active weft-backup | grep inactive")
    inside(f"echo New | weft put {URL} news && systemctl start weft-backup")
    assert inside("weft cat $(ls -t /var/backups/weft/weft-???.gz | head -n 1) news") == "New\n"

    inside("chmod u-w /var/backups/weft; ! systemctl start weft-backup && systemctl is-failed weft-backup")
    inside("chmod u+w /var/backups/weft")


def links():
    """root creates the first link when others can reach the node"""
    inside("sed -i 's/^#listen/listen/' /etc/weft/weft.conf; systemctl restart weft")
    wait("weft link /var/lib/weft | grep 'http://.*/#k='")
    inside("sed -i 's/^listen/#listen/' /etc/weft/weft.conf; systemctl restart weft")
    started()


def upgrades():
    """an upgrade restarts the node and keeps its data and configuration; a node that was switched off stays off"""
    before = inside("systemctl show -p MainPID --value weft")
    inside("dpkg -i /root/weft.deb")
    started()
    assert inside("systemctl show -p MainPID --value weft") != before
    assert inside(f"weft cat {URL} notes") == "Hello\n"
    inside("grep ^cluster_key /etc/weft/weft.conf")
    inside("systemctl disable --now weft; dpkg -i /root/weft.deb")
    assert "inactive" in inside("systemctl is-active weft", 3)


def removes():
    """data and configuration survive a removal, but not a purge; backups survive both"""
    inside("systemctl enable --now weft; dpkg --remove weft; ! systemctl is-active weft")
    inside("test -e /var/lib/weft/data.mdb && test -e /etc/weft/weft.conf")
    inside("! systemctl is-active weft-backup.timer")
    inside("dpkg -i /root/weft.deb && systemctl is-active weft-backup.timer")
    inside("dpkg --purge weft; ! test -e /var/lib/weft && ! test -e /etc/weft && test -e /var/backups/weft/monday")
    assert inside("find /etc -name 'weft*'") == ""


tap.run(boot, installs, keys, never_gives_up, backups, nightly_backups, links, upgrades, removes)
