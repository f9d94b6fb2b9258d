# SPDX-License-Identifier: Apache-2.0
"""Both programs serve the manual that their web UIs link to, and its links hold there."""

import html
import pathlib
import re
import shutil
import unittest
import urllib.parse

import browser
from harness import World, am_config, free_port, request

MOVED = pathlib.Path(__file__).parents[2] / "base/manual/moved.txt"


@unittest.skipUnless(shutil.which("cmark-gfm"), "cmark-gfm is not installed")
class Manual(unittest.TestCase):
    def crawl(self, address, root):
        """The texts of all files that the start page leads to, and the links to anchors."""
        texts, anchors, waiting = {}, set(), [root]
        while waiting:
            path = waiting.pop()
            if path in texts:
                continue
            reply = request("GET", address, path)
            self.assertEqual(reply.status, 200, path)
            texts[path] = reply.text if reply.headers["Content-Type"].startswith("text/html") else ""
            for link in re.findall(r' (?:href|src)="([^"]*)"', texts[path]):
                target, anchor = urllib.parse.urldefrag(urllib.parse.urljoin(path, html.unescape(link)))
                if target.startswith(root):
                    waiting.append(target)
                    anchors |= {(target, anchor)} if anchor else set()
        return texts, anchors

    def test_every_link_holds_below_a_prefix(self):
        with World() as world:
            nowhere = f"127.0.0.1:{free_port()}"
            am = world.alertmanager("a", am_config("http://" + nowhere), cluster=False, prefix="/am").start()
            vmalert = world.vmalert("v", "groups: []", nowhere, [nowhere], prefix="/ops").start()
            for program, root in (am, "/am/manual/"), (vmalert, "/ops/vmalert/manual/"):
                texts, anchors = self.crawl(program.address, root)
                self.assertIn("<table>", texts[root + "reference/history.md"])
                self.assertEqual([(path, anchor) for path, anchor in anchors if f' id="{anchor}"' not in texts[path]], [])
                self.assertEqual(request("GET", program.address, root + "absent.md").status, 404)

    @unittest.skipUnless(browser.is_installed(), "chromium is not installed")
    def test_a_former_link_leads_to_the_present_page(self):
        moved = dict(line.split() for line in MOVED.read_text().splitlines() if not line.startswith("#"))
        with World() as world, browser.Browser() as chromium:
            am = world.alertmanager("a", am_config(f"http://127.0.0.1:{free_port()}"), cluster=False, prefix="/am").start()
            for former, present in moved.items():
                page = request("GET", am.address, "/am/manual/" + former.partition("#")[0]).text
                self.assertIn(f'{present}"', page)
                path, _, anchor = present.partition("#")
                page = request("GET", am.address, "/am/manual/" + path).text
                self.assertIn(f' id="{anchor}"' if anchor else "<main", page, present)
            root = f"http://{am.address}/am/manual/"
            for former, present in (("routing.md", "guides/routing.md"),
                                    ("memory.md#sizing", "guides/sizing.md#sizing"),
                                    ("wire/gossip.md#updates", "internals/wire/gossip.md#updates")):
                chromium.open(root + former).wait(f"location.href === '{root + present}'")


if __name__ == "__main__":
    unittest.main()
