# SPDX-License-Identifier: Apache-2.0
"""/metrics in the forms that clients ask for."""

import gzip
import json
import unittest

from prometheus_client.openmetrics.parser import text_string_to_metric_families  # the reference parser, which is strict

from harness import World, am_config, wait_for

PROMETHEUS = ("application/openmetrics-text;version=1.0.0;q=0.5,application/openmetrics-text;version=0.0.1;q=0.4,"
              "text/plain;version=0.0.4;q=0.3,*/*;q=0.2")
RULES = json.dumps({"groups": [{"name": "g", "interval": "1s", "rules": [{"alert": "A", "expr": "vector(1)"}]}, {
    "name": "long", "interval": "1000h", "rules": [{"alert": f"A{i}", "expr": "nothing"} for i in range(1000)]}]})


class Scraping(unittest.TestCase):
    def check_forms(self, program):
        plain = program.get("/metrics", headers={"Accept": "application/openmetrics-text;q=0.1, text/plain"})
        self.assertEqual((plain.headers.get_content_type(), plain.headers["Content-Encoding"]), ("text/plain", None))
        reply = program.get("/metrics", headers={"Accept": PROMETHEUS, "Accept-Encoding": "gzip"})
        self.assertEqual((reply.headers.get_content_type(), reply.headers["Content-Encoding"]),
                         ("application/openmetrics-text", "gzip"))
        families = text_string_to_metric_families(gzip.decompress(reply.body).decode())
        names = {sample.name for family in families for sample in family.samples}
        before = {line.replace("{", " ").split()[0] for line in plain.text.splitlines() if not line.startswith("#")}
        self.assertEqual(before - names, set())
        return len(plain.body)

    def test_both_programs(self):
        with World() as world:
            sink, database = world.sink(), world.victoria_metrics().start()
            am = world.alertmanager("am", am_config(sink.url("am")), flags=["--cluster.settle-timeout=0s"]).start()
            vmalert = world.vmalert("vmalert", RULES, database.address, [am.address]).start()
            sink.wait(1, alive=[am, vmalert])
            wait_for("a histogram", lambda: "vmrange" in vmalert.get("/metrics").text)
            self.check_forms(am)
            self.assertGreater(self.check_forms(vmalert), 512 << 10)  # made and compressed in several pieces
            series = [line.rpartition(" ")[0] for line in vmalert.get("/metrics").text.splitlines()]
            self.assertEqual(len(series), len(set(series)))
            self.assertEqual(sum('group="long"' in s and "alertname=" in s for s in series), 5 * 1000)
            never = world.vmalert("never", RULES, database.address, [am.address], ["-http.disableResponseCompression"]).start()
            self.assertIsNone(never.get("/metrics", headers={"Accept-Encoding": "gzip"}).headers["Content-Encoding"])
            world.stop_all()


if __name__ == "__main__":
    unittest.main(verbosity=2)
