# SPDX-License-Identifier: Apache-2.0
"""Commands, tools and release builds for the deployment tests."""

import os
import pathlib
import shutil
import subprocess
import unittest

from harness import Failure

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"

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
