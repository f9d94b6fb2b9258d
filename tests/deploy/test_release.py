# SPDX-License-Identifier: Apache-2.0
"""The files of `base/static/release.sh --all`, installed as the manual says, and published by docker/publish.sh.

TOCSIN_DIST names a directory with a release to test. Without it the test builds one from the last commit.
`Published` enters a cluster's network namespace for good, so it needs a process of its own.
"""

import json
import os
import pathlib
import re
import tempfile
import unittest

from deploying import BUILD, ROOT, base_image, command_in, require, run, run_demo, wrap_programs
from harness import Process, World, alert, am_config, exit_on_sigterm, holds, request, wait_for
from test_statefulset import PATIENCE, Cluster, values

DEBIANS = {12: "bookworm", 13: "trixie"}
GUIDE = (ROOT / "docs/guides/install.md").read_text()
REGISTRY = "localhost:5000"  # in the cluster's own network


def release():
    require("helm", "skopeo", "jq", "qemu-aarch64", root=True)
    bases = [base_image(name) for name in DEBIANS.values()]
    if "TOCSIN_DIST" in os.environ:
        return pathlib.Path(os.environ["TOCSIN_DIST"]).resolve()
    clone = BUILD / "releases" / ("whole-" + run("git", "rev-parse", "--short", "HEAD").strip())
    if not clone.exists():
        run("git", "clone", ROOT, clone)
    if not (clone / "build/dist/SHA256SUMS").exists():
        run("env", f"DEBIAN={bases[0]}", f"DEBIAN_13={bases[1]}", "base/static/release.sh", "--all", "--resume", cwd=clone)
    return clone / "build/dist"


def commands_of_the_guide(first_words):
    block, = re.findall(rf"(?ms)^```sh\n({re.escape(first_words)}.*?)^```", GUIDE)
    return block.replace("sudo ", "")


class Files(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dist = release()

    def file(self, pattern):
        path, = self.dist.glob(pattern)
        return path

    def directory(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def image_root(self, archive, arch):
        blobs, root = self.directory(), self.directory()
        run("skopeo", "copy", f"--override-arch={arch}", f"oci-archive:{archive}", f"dir:{blobs}")
        for layer in json.loads((blobs / "manifest.json").read_text())["layers"]:
            run("tar", "--extract", "--file", blobs / layer["digest"].removeprefix("sha256:"), cwd=root)
        return root

    def install(self, debian, script):
        """Returns the root of a bare Debian, in which the script has run beside the release's files."""
        name = run("buildah", "from", base_image(DEBIANS[debian])).strip()
        self.addCleanup(run, "buildah", "rm", name)
        run("buildah", "copy", name, *self.dist.glob("*.deb"), *self.dist.glob("*-linux-*"), "/download/")
        run("buildah", "run", "--env=DEBIAN_FRONTEND=noninteractive", name, "--", "bash", "-ec", "cd /download\n" + script)
        return pathlib.Path(run("buildah", "mount", name).strip())

    def test_the_tarball_runs_the_demo_in_each_debian(self):
        for debian in DEBIANS:
            with self.subTest(debian=debian):
                root = self.install(debian, commands_of_the_guide("tar -xzf") + commands_of_the_guide("sudo cp -r"))
                run_demo(wrap_programs(self.directory(), command_in(root, "/usr/local/bin")))
                for program in "alertmanager", "vmalert":
                    unit = (root / f"usr/local/lib/systemd/system/{program}.service").read_text()
                    for path in re.findall(r"(?m)^(?:ExecStart|EnvironmentFile|WorkingDirectory)=-?(\S+)", unit):
                        self.assertTrue((root / path.lstrip("/")).exists(), path)
                self.assertEqual(len(list(root.glob("download/tocsin-*/production/values.yaml"))), 1)

    def test_the_packages_run_the_demo_in_each_debian(self):
        for debian in DEBIANS:
            with self.subTest(debian=debian):
                script = commands_of_the_guide("sudo apt install").replace("deb12", f"deb{debian}")
                root = self.install(debian, "apt-get update\n" + script.replace("apt install", "apt-get install --yes"))
                run_demo(wrap_programs(self.directory(), command_in(root, "/usr/bin")))
                self.assertEqual(run("diff", "--recursive", "docker/production/systemd",
                                     root / "usr/share/tocsin/production/systemd"), "")
                for folder in "tocsin", "tocsin-alertmanager":
                    self.assertTrue((root / f"usr/share/{folder}/monitoring/alerts.yml").exists())

    def test_the_packages_are_installed_and_removed_beside_debians(self):
        for debian in DEBIANS:
            with self.subTest(debian=debian):
                self.install(debian, f"""
                    apt-get update
                    apt-get install --yes --no-install-recommends prometheus-alertmanager victoria-metrics
                    sha256sum /usr/bin/amtool /usr/bin/vmalert* >theirs
                    apt-get install --yes ./tocsin-*-deb{debian}_amd64.deb
                    vmalert-tool --version 2>&1 | grep -i tocsin
                    apt-get purge --yes tocsin-alertmanager tocsin-vmalert
                    sha256sum --check theirs""")

    def test_a_takeover_needs_debians_package(self):
        self.install(12, """
            apt-get update
            apt-get install --yes --no-install-recommends prometheus-alertmanager ./tocsin-alertmanager_*-deb12_amd64.deb
            alertmanager-takeover | grep 'Keep the package'
            apt-get purge --yes prometheus-alertmanager
            alertmanager-takeover 2>&1 | grep 'is not installed'""")

    def test_the_packages_for_arm64_depend_on_the_same_libraries(self):
        def libraries(package):
            return set(re.findall(r"\blib[\w.+-]+", run("dpkg-deb", "--field", package, "Depends"))) - {"libgcc-s1"}

        self.assertEqual(len(list(self.dist.glob("*_arm64.deb"))), 2 * len(DEBIANS))
        for package in self.dist.glob("*_arm64.deb"):
            self.assertEqual(libraries(package), libraries(str(package).replace("_arm64", "_amd64")))

    def test_the_images_for_arm64_deliver_an_alert(self):
        programs = self.directory()
        for program, path in ("alertmanager", "bin/alertmanager"), ("vmalert", "vmalert-prod"):
            root = self.image_root(self.file(f"*-image-{program}.tar"), "arm64")
            self.assertEqual(run("qemu-aarch64", "-L", root, root / "bin/uname", "-m"), "aarch64\n")
            (programs / program).write_text(f'#!/bin/sh\nexec qemu-aarch64 -L {root} {root / path} "$@"\n')
            (programs / program).chmod(0o755)
        world = self.enterContext(World(programs))
        sink, datasource = world.sink(), world.victoria_metrics().start()
        am = world.alertmanager("am", am_config(sink.url("am"), group_wait="0s"), cluster=False).start()
        am.post_alerts([alert("Posted")])
        rules = "groups: [{name: g, interval: 1s, rules: [{alert: Evaluated, expr: vector(1)}]}]"
        vmalert = world.vmalert("vmalert", rules, datasource.address, [am.address]).start()
        wait_for("both notifications", lambda: sink.find(name="Posted") and sink.find(name="Evaluated"), 120, alive=[am, vmalert])
        world.stop_all()

    def test_the_sources_and_the_sbom_have_every_package_of_every_image(self):
        sources = run("tar", "--list", "--file", self.file("*-sources.tar.gz"))
        components = {(c["name"], c["version"]) for c in json.loads(self.file("*-sbom.cdx.json").read_text())["components"]}
        for archive in self.dist.glob("*-image-*.tar"):
            for arch in "amd64", "arm64":
                root = self.image_root(archive, arch)
                self.assertEqual((root / "licenses/SOURCES").read_text(), (ROOT / "docker/SOURCES").read_text())
                packages = dict(line.split() for line in (root / "licenses/source-packages.txt").read_text().splitlines())
                self.assertLessEqual({"busybox", "glibc", "gnutls28"}, set(packages))
                self.assertLessEqual(set(packages.items()), components)
                for name, version in packages.items():
                    self.assertIn(f"/images/{name}_{version.split(':')[-1]}.dsc\n", sources)

    def test_images_and_tarballs_have_the_same_security_updates(self):
        names = [component["name"] for component in json.loads(self.file("*-sbom.cdx.json").read_text())["components"]]
        self.assertEqual([names.count(name) for name in ("glibc", "gnutls28", "openssl")], [1, 1, 1])

    def test_a_release_page_renames_no_file(self):
        self.assertEqual([name for name in os.listdir(self.dist) if not re.fullmatch(r"[\w.-]+", name)], [])

    def test_the_checksums_cover_every_file(self):
        checked = re.findall(r"(?m)^(.*): OK$", run("sha256sum", "--check", "SHA256SUMS", cwd=self.dist))
        self.assertCountEqual([*checked, "SHA256SUMS"], os.listdir(self.dist))


class Published(Cluster):
    def test_the_chart_from_a_registry_pages_once(self):
        self.require_cluster()
        require("docker-registry")
        dist = release()
        self.start_cluster(is_ipv6=False)
        config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": "registry"}}, "http": {"addr": "127.0.0.1:5000"}}
        registry = Process(self.world, "registry", [
            "docker-registry", "serve", self.world.write("registry.yml", json.dumps(config))], ours=False).start()
        wait_for("the registry", lambda: request("GET", REGISTRY, "/v2/").status == 200, alive=[registry])
        run("env", f"TOCSIN_DIST={dist}", "docker/publish.sh", "--plain-http", f"{REGISTRY}/tocsin")
        self.assertCountEqual(request("GET", REGISTRY, "/v2/_catalog").json()["repositories"], [
            f"tocsin/{name}" for name in ("alertmanager", "vmalert", "vmalert-tool", "sources", "charts/tocsin")])

        self.start_surroundings()
        given = values(self.sink_port)
        given["vmalert"]["rules"] = {"one.yml": {"groups": [{"name": "g", "rules": [{"alert": "Slot", "expr": "vector(1)"}]}]}}
        version = next(dist.glob("tocsin-*.tgz")).stem.removeprefix("tocsin-")
        run("helm", "install", "tocsin", f"oci://{REGISTRY}/tocsin/charts/tocsin", f"--version={version}", "--plain-http",
            "--values=-", text=json.dumps(given), cwd=self.world.folder)
        self.wait_settled()
        self.assertEqual({container["image"] for app in ("alertmanager", "vmalert") for pod in self.pods(app)
                          for container in pod["spec"]["containers"]},
                         {f"{REGISTRY}/tocsin/{program}:{version}" for program in ("alertmanager", "vmalert")})
        wait_for("the page", lambda: self.sink.find(name="Slot"), PATIENCE, every=1)
        holds("one page", lambda: len(self.sink.find(name="Slot")) == 1, 45)  # beyond the second peer's wait


if __name__ == "__main__":
    exit_on_sigterm()
    unittest.main()
