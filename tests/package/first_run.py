#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""./dev and the build on machines that differ from ours."""
import contextlib
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path

from support.network import enter_or_skip
from support.tap import Skip, run

SOURCE, BINARY = Path(os.environ["WEFT_SOURCE"]), os.environ["WEFT_BINARY"]
NO_NETWORK = None
try:
    enter_or_skip()  # ./dev up uses fixed ports
except Skip as reason:
    NO_NETWORK = reason


def output(*command, **options):
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                            **options)
    assert result.returncode == 0, result.stdout
    return result.stdout


@contextlib.contextmanager
def other_machine():
    """Yields an empty folder with a space in its path, and an environment with a dead proxy, no apt and no Node.js."""
    with tempfile.TemporaryDirectory() as top:
        folder, tools = Path(top, "my weft"), Path(top, "tools")
        folder.mkdir()
        tools.mkdir()
        for name in os.listdir("/usr/bin"):
            if not name.startswith(("dpkg", "apt", "sudo", "node", "npm", "meson", "ninja")):
                (tools / name).symlink_to(f"/usr/bin/{name}")
        yield folder, {"PATH": str(tools), "HOME": top, "http_proxy": "http://127.0.0.1:1"}


def add_tool(env, name, script):
    path = Path(env["PATH"], name)
    path.unlink(missing_ok=True)
    path.write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
    path.chmod(0o755)


def up_and_down():
    """./dev up works without apt and Node.js, behind a proxy, and with a space in the path"""
    if NO_NETWORK:
        raise NO_NETWORK
    output("ip", "link", "set", "lo", "up")
    with other_machine() as (folder, env):
        dev = shutil.copy(SOURCE / "dev", folder)
        (folder / "docs").symlink_to(SOURCE / "docs")
        add_tool(env, "meson", 'echo "$@" >>build/build.ninja')
        add_tool(env, "ninja", f'ln -sf "{BINARY}" build/weft')
        try:
            said = output(dev, "up", env=env)
            assert "browser" not in said, said
            advice = said.split("in your shell:\n")[1].splitlines()[0]
            assert "welcome" in output("bash", "-ec", advice + "; weft ls $A", env=env)
            output(dev, "status", env=env)
        finally:
            said = output(dev, "down", env=env)
        assert "stopped" in said, said
        options = (folder / "build/build.ninja").read_text(encoding="utf-8")
        assert "werror=true" not in options and "=enabled" not in options, options


def own_services():
    """./dev stops the services that it installs and says so, but none that was there before"""
    with other_machine() as (folder, env):
        units = folder / "units"
        units.mkdir()
        (units / "nginx.service").touch()  # built from source, so dpkg does not know it
        script = (SOURCE / "dev").read_text(encoding="utf-8")
        (folder / "dev").write_text(script.replace("/run/systemd/system", "units"), encoding="utf-8")
        for name, body in {
            "dpkg-query": "", "npm": "", "sudo": 'exec "$@"',
            "apt-get": "touch units/nginx.service units/haproxy.service",
            "systemctl": 'if [ "$1" = cat ]; then cat "units/$2"; else echo "$*" >>calls; fi',
        }.items():
            add_tool(env, name, body)
        said = output("bash", folder / "dev", "install", env=env)
        calls = (folder / "calls").read_text(encoding="utf-8")
        assert calls == "disable --now --quiet haproxy\n", calls
        assert "disabling the service haproxy" in said, said


def renamed_package():
    """./dev does not install a package again that has a new name, but does if that one was removed"""
    if not shutil.which("dpkg-query"):
        raise Skip("no dpkg")
    with other_machine() as (folder, env):
        dev = shutil.copy(SOURCE / "dev", folder)
        for name, body in {
            "dpkg-query": f'exec "{shutil.which("dpkg-query")}" --admindir=. "$@"',
            "apt-get": "", "npm": "", "systemctl": "exit 1", "sudo": 'exec "$@"',
        }.items():
            add_tool(env, name, body)
        for status, is_missing in (("install ok installed", False), ("deinstall ok config-files", True)):
            (folder / "status").write_text(
                f"Package: libmsgpack-c-dev\nStatus: {status}\nVersion: 6\nArchitecture: all\nMaintainer: Ada\n"
                "Description: msgpack\nProvides: libmsgpack-dev (= 6), msgpack\n", encoding="ascii")
            wanted = output(dev, "install", env=env).split()
            assert "liblmdb-dev" in wanted and ("libmsgpack-dev" in wanted) == is_missing, wanted


def on_ubuntu():
    """on Ubuntu, ./dev test installs no Chromium, runs the other tests, and says what it has left out"""
    with other_machine() as (folder, env):
        script = (SOURCE / "dev").read_text(encoding="utf-8")
        (folder / "dev").write_text(script.replace("/etc/os-release", "os-release"), encoding="utf-8")
        (folder / "os-release").write_text("ID=ubuntu\nID_LIKE=debian\n", encoding="ascii")
        for path in Path(env["PATH"]).glob("chromium*"):
            path.unlink()
        for name, body in {
            "dpkg-query": "", "npm": "", "ninja": "", "systemctl": "", "sudo": 'exec "$@"',
            "apt-get": 'case "$*" in *chromium*) exit 100; esac',
            "meson": 'echo "$@" >>build/build.ninja',
            "node": "echo v26.0.0", "cc": "echo 16",
            "python3": "echo 7 0 0",  # counts the results
        }.items():
            add_tool(env, name, body)
        for tier in ([], ["rest"]):
            said = output("bash", folder / "dev", "test", *tier, env=env)
            assert "SKIPPED: all tests in a browser" in said and "passed, 0 failed, 1 skipped" in said, said

        add_tool(env, "chromium", "")
        assert "7 passed, 0 failed, 0 skipped" in output("bash", folder / "dev", "test", env=env)


def old_tools():
    """with an old GCC, ./dev builds with clang and meson alone says why it cannot; the tests refuse an old Node.js"""
    with other_machine() as (folder, env):
        dev = shutil.copy(SOURCE / "dev", folder)
        for name, body in {"meson": 'echo "$CC" >>build/build.ninja', "ninja": "", "clang-22": "", "npm": "",
                           "node": "echo v18.20.4"}.items():
            add_tool(env, name, body)
        for version, chosen, wanted in (("12", {}, "clang-22"), ("16.2.0", {}, "cc"), ("12", {"CC": "mine"}, "mine")):
            add_tool(env, "cc", f"echo {version}")
            shutil.rmtree(folder / "build", ignore_errors=True)
            output(dev, "build", env=env | chosen)
            assert (folder / "build/build.ninja").read_text(encoding="ascii").split()[0] == wanted, (version, chosen)
        refused = subprocess.run([dev, "test"], env=env, capture_output=True, text=True, check=False)
        assert refused.returncode != 0 and "needs Node.js 26" in refused.stderr, refused
        refused = subprocess.run([dev, "test", "full"], env=env, capture_output=True, text=True, check=False)
        assert refused.returncode != 0 and "needs GCC 16" in refused.stderr, refused

    if shutil.which("/usr/bin/gcc") and int(output("/usr/bin/gcc", "-dumpversion").split(".")[0]) < 16:
        with tempfile.TemporaryDirectory() as build:
            refused = subprocess.run(["meson", "setup", build, SOURCE], env=os.environ | {"CC": "/usr/bin/gcc"},
                                     capture_output=True, text=True, check=False)
            assert refused.returncode != 0 and "needs GCC 16 or clang 22" in refused.stdout, refused


def release_knows_its_name():
    """only the commit "release: VERSION" gets that version, and it needs no tag"""
    with tempfile.TemporaryDirectory() as top:
        Path(top, "src/tools").mkdir(parents=True)
        script = shutil.copy(SOURCE / "src/tools/version.sh", Path(top, "src/tools"))
        git = ("git", "-C", top, "-c", "user.name=Ada", "-c", "user.email=ada@example.org")
        output(*git, "init")
        output(*git, "add", ".")
        for subject, is_release in (("release: 1.2.3-rc.1", False), ("release: 1.2.3", True), ("docs: more", False)):
            output(*git, "commit", "--no-gpg-sign", "--allow-empty", "-m", subject)
            assert (output(script, "1.2.3") == "1.2.3\n") == is_release, subject

        # With this setting, git log prints what it thinks of a signature before the subject.
        output(*git, "config", "log.showSignature", "true")
        header = output(*git, "cat-file", "commit", "HEAD").partition("\n\n")[0]
        signature = "-----BEGIN SSH SIGNATURE-----\n AAAA\n -----END SSH SIGNATURE-----"
        Path(top, "signed").write_text(f"{header}\ngpgsig {signature}\n\nrelease: 1.2.3\n")
        output(*git, "reset", output(*git, "hash-object", "-t", "commit", "-w", "signed").strip())
        assert output(script, "1.2.3") == "1.2.3\n"


def old_pids():
    """./dev down ends neither another program with a node's old pid, nor the node of another checkout"""
    with other_machine() as (folder, env):
        dev = shutil.copy(SOURCE / "dev", folder)
        like_a_node = ["sh", "-c", "read line; exit 0", "build/weft", "serve", "--data", ".weft/2", "--node", "node-2"]
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE, cwd=folder) as program, \
                subprocess.Popen(like_a_node, stdin=subprocess.PIPE, cwd="/") as node:
            (folder / ".weft").mkdir()
            for number, pid in enumerate((program.pid, node.pid, ""), 1):
                (folder / f".weft/{number}.pid").write_text(f"{pid}\n", encoding="ascii")
            assert output(dev, "down", env=env) == "nothing was running\n"
        assert (program.returncode, node.returncode) == (0, 0)


def bench_lists_all():
    """./dev bench names all its benchmarks"""
    script = (SOURCE / "bench/commands.sh").read_text(encoding="utf-8")
    listed = re.findall(r"^\./dev bench (\w+)", output(SOURCE / "dev", "bench"), re.MULTILINE)
    assert sorted(listed) == sorted(["core", *re.findall(r"^bench_(\w+)\(\)", script, re.MULTILINE)]), listed


def bench_installs_on_demand():
    """./dev bench installs the other servers only for runs that measure them"""
    dry_run = ("source bench/commands.sh; "
               'for step in build build_tests exec modules need ninja_in packagecache portable_build prepare_peers; do '
               'eval "$step() { echo $step \\$*; }"; done; ')
    for command, installs in {
        "morning": True, "morning --people 360": True, "morning baseline --nice=0 overload_ws": True,
        "morning overload": False, "morning --people 360 baseline failover": False, "morning typo": False,
        "morning -h": False, "all --runs 1": True, "all morning": True, "all steady": True, "all --quick core": False,
    }.items():
        steps = output("bash", "-euc", f"{dry_run} bench_{command}", cwd=SOURCE)
        assert ("peers" in steps) == installs, f"{command}: {steps}"


def left_out():
    """without Criterion and Node.js, meson setup succeeds and says what it leaves out"""
    with other_machine() as (folder, env):
        add_tool(env, "pkg-config", 'case "$*" in *criterion*) exit 1; esac; exec /usr/bin/pkg-config "$@"')
        add_tool(env, "ninja", f'exec "{shutil.which("ninja")}" "$@"')
        said = output(shutil.which("meson"), "setup", folder, SOURCE, env=env | {"CC": "clang-22"})
        lines = [line for line in said.splitlines() if "left out" in line]
        assert all(any(name in line for line in lines) for name in ("Criterion", "Node.js")), said


def only_libweft():
    """with musl or 32 bits, meson sets up libweft alone, and says what the program needs"""
    musl = list(Path("/usr/include").glob("*-linux-musl"))
    if not musl or not shutil.which("clang-22"):
        raise Skip("needs musl's headers and clang 22")
    systems = {"glibc": ["-nostdlibinc", f"-isystem{musl[0]}"], "64 bits": ["--target=i686-linux-gnu"]}
    for lacking, options in systems.items():
        compiler = ["clang-22", *options]
        with tempfile.TemporaryDirectory() as top:
            cross, build = Path(top, "cross.ini"), Path(top, "build")
            cross.write_text(f"[binaries]\nc = {compiler}\npkgconfig = 'pkg-config'\n"
                             "[properties]\nneeds_exe_wrapper = true\n"
                             "[host_machine]\nsystem = 'linux'\ncpu_family = 'x86'\ncpu = 'i686'\nendian = 'little'\n",
                             encoding="ascii")
            assert f"lacks {lacking}" in output("meson", "setup", "--cross-file", cross, build, SOURCE)
            planned = output("ninja", "-C", build, "-n")
            assert "libweft.so" in planned and "libweft.a" in planned and "src/io" not in planned, planned
            refused = subprocess.run(["ninja", "-C", build, "weft"], capture_output=True, text=True, check=False)
            assert refused.returncode != 0 and f"lacks {lacking}" in refused.stdout + refused.stderr, refused


def newer_clang():
    """the core's build accepts the features of WebAssembly that newer versions of clang use by default"""
    listed = subprocess.run(["ninja", "-C", Path(BINARY).parent, "-t", "commands", "src/web/core/weft_core.wasm"],
                            capture_output=True, text=True, check=False)
    if listed.returncode != 0:
        raise Skip("this build has no WebAssembly core")
    *_, compiles, links, optimises = map(shlex.split, listed.stdout.splitlines())

    def without_files(command):
        return [word for word in command[:command.index("-o")] if not word.endswith((".c", ".o", ".wasm"))]

    with tempfile.TemporaryDirectory() as top:
        Path(top, "a.c").write_text('__attribute__((export_name("f"))) int f(double x) { return x; }', encoding="ascii")
        features = ["-mnontrapping-fptoint", "-mmultivalue", "-mmutable-globals", "-mreference-types"]
        output(*compiles[:compiles.index("-MD")], *features, "-c", "a.c", cwd=top)
        output(*without_files(links), "a.o", "-o", "a.wasm", cwd=top)
        output(*without_files(optimises), "a.wasm", "-o", "b.wasm", cwd=top)


def tarball_in_a_repository():
    """a tarball inside another repository does not take its version from that repository"""
    with other_machine() as (folder, env):
        output("sh", "-c", "git init && git -c user.name=Ada -c user.email=ada@example.org commit --allow-empty -m x",
               cwd=folder.parent, env=env)
        for top, is_checkout in ((folder, False), (folder.parent, True)):
            (top / "src/tools").mkdir(parents=True)
            version = output(shutil.copy(SOURCE / "src/tools/version.sh", top / "src/tools"), "1.2.3", env=env)
            assert version.startswith("1.2.3~dev.1+g" if is_checkout else "1.2.3\n"), version


def hardened():
    """an optimised program has _FORTIFY_SOURCE and full RELRO"""
    if os.environ["WEFT_OPTIMIZATION"] not in ("2", "3", "s"):
        raise Skip("this build is not optimised")
    said = output("readelf", "--wide", "--program-headers", "--dynamic", "--dyn-syms", BINARY)
    for word in ("GNU_RELRO", "BIND_NOW", "printf_chk"):
        assert word in said, word


run(up_and_down, own_services, renamed_package, on_ubuntu, old_tools, release_knows_its_name, old_pids, left_out,
    only_libweft, newer_clang, tarball_in_a_repository, hardened, bench_lists_all, bench_installs_on_demand)
