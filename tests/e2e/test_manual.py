# SPDX-License-Identifier: Apache-2.0
"""Both programs serve the manual that their web UIs link to, and its links hold there."""

import html
import re
import shutil
import unittest
import urllib.parse

from harness import World, am_config, free_port, request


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
                self.assertIn("<table>", texts[root + "history.md"])
                self.assertEqual([(path, anchor) for path, anchor in anchors if f' id="{anchor}"' not in texts[path]], [])
                self.assertEqual(request("GET", program.address, root + "absent.md").status, 404)


if __name__ == "__main__":
    unittest.main()
