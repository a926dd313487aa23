# SPDX-License-Identifier: MIT
"""The shell blocks of the README, in order, against three real nodes.

A comment `prints: TEXT` in a block says what its output must contain. The nodes are laid out as `./dev up` does it, but
on addresses of their own, and this test starts them wherever a block says `./dev up`.
"""
import os
import re
import subprocess

from support.cluster import BINARY, Cluster, Failed, environment
from support.tap import run, slow

SOURCE, BUILD = os.environ["WEFT_SOURCE"], os.path.dirname(BINARY)


def dev_up(cluster):
    cluster.start()
    for node in cluster:
        with open(node.data + ".pid", "w", encoding="ascii") as file:
            file.write(str(node.process.pid))


def blocks_work():
    """every shell block of the README works, and prints what it says"""
    with open(os.path.join(SOURCE, "README.md"), encoding="utf-8") as file:
        blocks = re.findall(r"^```sh\n(.*?)^```", file.read(), re.MULTILINE | re.DOTALL)
    assert len(blocks) >= 4, "the README shows weft's four uses"
    with Cluster(3) as cluster:
        for name, target in [(".weft", cluster.folder), ("build", BUILD), ("src", os.path.join(SOURCE, "src"))]:
            os.symlink(target, os.path.join(cluster.folder, name))
        variables, blocks[0] = blocks[0].split("\n", 1)
        for port, node in zip((9338, 9348, 9358), cluster):
            variables = variables.replace(f"http://127.0.0.1:{port}", node.url)
        dev_up(cluster)
        for block in blocks:
            if block.startswith("./dev up\n"):
                for node in cluster:
                    if node.process.poll() is not None:
                        node.process = None
                dev_up(cluster)
                block = block.split("\n", 1)[1]
            result = subprocess.run(["bash", "-eo", "pipefail", "-c", variables + "\n" + block], cwd=cluster.folder,
                                    env=environment(ASAN_OPTIONS="detect_leaks=0"), capture_output=True, text=True,
                                    timeout=60 * slow(), check=False)
            output = result.stdout + result.stderr
            missing = [text for text in re.findall(r"prints: (.*)", block) if text not in output]
            if result.returncode != 0 or missing:
                raise Failed(f"{block}\nexit code {result.returncode}, missing {missing}:\n{output}")


run(blocks_work)
