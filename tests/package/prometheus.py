#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""src/packages/monitoring with a real Prometheus, which scrapes three nodes and evaluates alerts and graphs."""
import json
import os
import re
import subprocess
import urllib.parse
import urllib.request

from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import run

FOLDER = os.path.join(os.environ["WEFT_SOURCE"], "src/packages/monitoring")


def read(name):
    with open(os.path.join(FOLDER, name), encoding="utf-8") as file:
        return file.read()


def prometheus():
    """in a healthy cluster no alert fires and every dashboard panel has data; a dead node is noticed"""
    with Cluster(3) as cluster:
        cluster.start()
        config, address = f"{cluster.folder}/prometheus.yml", f"{cluster[0].address}:9090"
        text = read("prometheus.yml").replace("10s", "1s")
        for number, node in enumerate(cluster, 1):
            text = text.replace(f"10.0.0.1{number}:9340", node.admin)
        alerts = re.sub(r"for: \w+", "for: 2s", read("alerts.yml"))
        for path, content in ((config, text), (f"{cluster.folder}/alerts.yml", alerts)):
            with open(path, "w", encoding="utf-8") as file:
                file.write(content)
        subprocess.run(["promtool", "check", "config", config], check=True, capture_output=True)

        def ask(path, **fields):
            with urllib.request.urlopen(f"http://{address}/api/v1/{path}?{urllib.parse.urlencode(fields)}",
                                        timeout=10) as answer:
                return json.load(answer)["data"]

        def firing():
            rules = [rule for group in ask("rules")["groups"] for rule in group["rules"]]
            broken = [rule["name"] for rule in rules if rule["health"] == "err"]
            if broken:
                raise Failed(f"alerts that cannot be evaluated: {broken}")
            return {rule["name"] for rule in rules if rule["state"] == "firing"}

        def up():
            try:
                return len([each for each in ask("targets")["activeTargets"] if each["health"] == "up"]) == 3
            except OSError:
                return False

        with open(f"{cluster.folder}/prometheus.log", "wb") as log:
            process = subprocess.Popen(["prometheus", f"--config.file={config}", f"--web.listen-address={address}",
                                        f"--storage.tsdb.path={cluster.folder}/prometheus"], stdout=log, stderr=log)
        try:
            wait_until(up, 30, "Prometheus reads all nodes")
            queries = [target["expr"].replace("$job", "weft") for panel in json.loads(read("grafana.json"))["panels"]
                       for target in panel["targets"]]

            def all_shown():
                weft("put", cluster[0].url, "notes", stdin=os.urandom(8).hex().encode())
                empty[:] = [query for query in queries if not ask("query", query=query)["result"]]
                return not empty

            empty = []
            wait_until(all_shown, 30, lambda: f"the dashboard shows something for {empty}")
            wait_until(lambda: "WeftNoBackup" in firing(), 30, firing)
            weft("backup", cluster[0].url, "-")
            # The disk of the machine that runs this test may really be nearly full.
            wait_until(lambda: firing() <= {"WeftDiskNearlyFull"}, 30, lambda: f"{firing()} in a healthy cluster")
            cluster[2].kill()
            wait_until(lambda: "WeftDown" in firing(), 30, firing)
        finally:
            process.terminate()
            process.wait()


def wrong_clock():
    """all three nodes measure a difference between their clocks, but the alert names only the wrong one"""
    series = [{"series": f'{metric}{{instance="{node}"}}', "values": f"{value}+0x5"} for node in "abc"
              for metric, value in (("weft_clock_skew_seconds", 120), ("weft_members", 2),
                                    ("weft_clock_wrong", int(node == "c")))]
    check = {"expr": 'count by (instance) (ALERTS{alertname="WeftClockWrong", alertstate="firing"})',
             "eval_time": "3m", "exp_samples": [{"labels": '{instance="c"}', "value": 1}]}
    test = {"rule_files": [f"{FOLDER}/alerts.yml"],
            "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": [check]}]}
    subprocess.run(["promtool", "test", "rules", "/dev/stdin"], input=json.dumps(test).encode(), check=True,
                   stdout=subprocess.DEVNULL)


run(prometheus, wrong_clock)
