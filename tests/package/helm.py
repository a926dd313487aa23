#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The Helm chart in src/packages/helm, and the plain file that is rendered from it. Needs helm, but no Kubernetes."""
import os
import re
import subprocess

from support import tap

DEPLOY = os.path.join(os.environ["WEFT_SOURCE"], "src/packages")


def render(*settings):
    return subprocess.run(["helm", "template", "wiki", f"{DEPLOY}/helm", *(f"--set={each}" for each in settings)],
                          capture_output=True, text=True, check=False)


def kinds(text):
    return set(re.findall(r"^kind: (\w+)$", text, re.MULTILINE))


def plain_file():
    """kubernetes.yaml is the chart with its default values"""
    subprocess.run(["helm", "lint", "--strict", "--quiet", f"{DEPLOY}/helm"], check=True)
    with open(f"{DEPLOY}/kubernetes.yaml", encoding="utf-8") as file:
        assert file.read() == subprocess.check_output([f"{DEPLOY}/helm/render"], text=True), \
            "run src/packages/helm/render >src/packages/kubernetes.yaml"


def one_node():
    """a single node waits for no other, and the ingress and the backup job can be left out"""
    text = render("replicas=1", "ingress.enabled=false", "backup.enabled=false", "env.WEFT_MAX_CLIENTS=2000000").stdout
    assert 'WEFT_JOIN, value: "tcp://wiki-0.wiki-nodes:9339"}' in text
    assert 'WEFT_MAX_CLIENTS, value: "2000000"}' in text
    assert kinds(text) == {"Service", "StatefulSet", "PodDisruptionBudget"}


def joining():
    """two pods that have lost their disks wait for the third, and adding more pods restarts none"""
    addresses = " ".join(f"tcp://wiki-{number}.wiki-nodes:9339" for number in range(3))
    for replicas in (3, 5):
        assert f'WEFT_JOIN, value: "{addresses}"}}' in render(f"replicas={replicas}").stdout


def restoring():
    """while a backup is restored onto the first node's disk, neither a node nor the backup job runs"""
    text = render("restore=weft-Mon.gz").stdout
    for part in ("replicas: 0", "suspend: true", "claimName: data-wiki-0", '"/backups/weft-Mon.gz", "/data"'):
        assert part in text, part
    assert "wiki-volume" not in text and "wiki-restore" not in render().stdout


def upgrades():
    """a pod uses each new volume for backups at once, and a node keeps serving for a moment before it stops"""
    jobs = [part for part in render("shards=2").stdout.split("\n---\n") if "\nkind: Job\n" in part]
    assert [re.search(r"claimName: (.*)}", job)[1] for job in jobs] == ["wiki-backups", "wiki-b-backups"]
    assert "preStop" in render().stdout


def below_a_path():
    """the chart refuses to write an ingress that would not work"""
    assert "has a path" in render("publicUrl=https://example.org/weft/").stderr


tap.run(plain_file, one_node, joining, restoring, upgrades, below_a_path)
