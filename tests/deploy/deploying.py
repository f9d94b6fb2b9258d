# SPDX-License-Identifier: Apache-2.0
"""Commands, tools and release builds for the deployment tests."""

import os
import pathlib
import re
import shutil
import subprocess
import unittest

from harness import Failure

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
PROGRAMS = ["alertmanager", "amtool", "vmalert", "vmalert-tool"]
LAST_RELEASE = re.findall(r"(?m)^## .* commit (\w+)", (ROOT / "CHANGELOG.md").read_text())[0]

# Where ./check installs them.
os.environ["PATH"] = f"{BUILD}/containerd/usr/bin:{BUILD}/containerd/usr/sbin:{BUILD}/conda/bin:{os.environ['PATH']}"


def run(*command: object, text: str | None = None, cwd: pathlib.Path = ROOT) -> str:
    """The command's output. `text` is its input."""
    done = subprocess.run([str(word) for word in command], input=text, cwd=cwd, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def require(*programs: str, root: bool = False) -> None:
    if root and os.geteuid() != 0:
        raise unittest.SkipTest("needs root")
    if missing := [program for program in programs if not shutil.which(program)]:
        raise unittest.SkipTest(f"not installed: {', '.join(missing)}")


def manual_files(page: pathlib.Path) -> dict[str, str]:
    """The page's YAML blocks, by the file name in their first line."""
    return dict(re.findall(r"(?ms)^```yaml\n# (\S+)\n(.*?)^```", page.read_text()))


def release_build(commit: str | None = None) -> pathlib.Path:
    """The build folder of this tree, or of an earlier commit."""
    tree = BUILD / "releases" / commit if commit else ROOT
    if not tree.exists():
        if subprocess.run(["git", "cat-file", "-e", str(commit)], cwd=ROOT, capture_output=True).returncode != 0:
            raise unittest.SkipTest(f"the repository lacks commit {commit}")
        run("git", "clone", "--no-checkout", ROOT, tree)
        run("git", "checkout", commit, cwd=tree)
    run("cmake", "--preset", "release", cwd=tree)
    run("cmake", "--build", "--preset", "release", "--target", "alertmanager", "amtool", "vmalert", "vmalert-tool", cwd=tree)
    return tree / "build/release"


def debian_tree(name: str, release: str, packages: list[str]) -> pathlib.Path:
    """A minimal Debian with these packages, in build/debian. It is kept for the next run."""
    include = ",".join(sorted(packages))
    tree = BUILD / "debian" / name
    stamp = tree / "included"
    if not stamp.exists() or stamp.read_text() != include:
        shutil.rmtree(tree, ignore_errors=True)
        tree.mkdir(parents=True)
        run("debootstrap", "--variant=minbase", f"--include={include}", release, tree)
        stamp.write_text(include)
    return tree


def base_image(release: str) -> str:
    """A bare Debian as an image, in a store below build/ that all later buildah commands use. Nothing is pulled.

    Like Debian's own image, and unlike debootstrap's tree, it has the security updates among its sources.
    It also stands in for micromamba's image, and trusts the CAs that were added to this machine.
    """
    require("buildah", "debootstrap", "micromamba", root=True)
    store = BUILD / "images"
    store.mkdir(exist_ok=True, parents=True)
    (store / "storage.conf").write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{store}/root"\nrunroot = "{store}/run"\n')
    os.environ.update(CONTAINERS_STORAGE_CONF=str(store / "storage.conf"), BUILDAH_ISOLATION="chroot", BUILDAH_FORMAT="docker")
    base = f"localhost/debian:{release}"
    if base not in run("buildah", "images", "--format={{.Name}}:{{.Tag}}").split():
        container = run("buildah", "from", "scratch").strip()
        run("buildah", "add", container, debian_tree(f"bare-{release}", release, ["apt"]), "/")
        run("buildah", "run", container, "--", "sed", "-i", "-E", r"p; s/(\S+) (\S+) main/\1-security \2-security main/",
            "/etc/apt/sources.list")
        run("buildah", "copy", container, os.path.realpath(shutil.which("micromamba")), "/usr/bin/micromamba")
        run("buildah", "copy", container, "/usr/local/share/ca-certificates", "/usr/local/share/ca-certificates")
        run("buildah", "commit", "--rm", container, base)
    os.environ.setdefault("MICROMAMBA", base)
    return base


def build_images(registry: str = "localhost/tocsin") -> None:
    run("env", "BUILDER=buildah", f"DEBIAN={base_image('bookworm')}", "docker/build.sh", registry)


def wrap_programs(directory: pathlib.Path, command: str) -> pathlib.Path:
    """Fills the directory with programs that each run the shell command, in which $0 ends in the program's name."""
    for program in PROGRAMS:
        (directory / program).write_text(f"#!/bin/sh\n{command}\n")
        (directory / program).chmod(0o755)
    return directory


def command_in(root: pathlib.Path, folder: str = "") -> str:
    """For wrap_programs: the programs in that folder of `root` see only `root` and their working directory."""
    return f'''exec unshare --mount sh -c 'mount --mkdir --bind . "{root}$PWD" &&
        exec unshare --root={root} --wd="$PWD" "{folder}/${{0##*/}}" "$@"' "$0" "$@"'''


def run_demo(programs: pathlib.Path) -> None:
    run("python3", "-B", "tests/e2e/demo.py", "--once", "--peer-timeout=3", "--bin", programs)
