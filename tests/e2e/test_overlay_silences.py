# SPDX-License-Identifier: Apache-2.0
"""The overlay's silences in real servers: they are configuration, and look like any other silence."""

import json
import os
import shutil
import time
import unittest
import uuid

from harness import holds, metrics, request, rfc3339, wait_for
from on_call import FLAGS, OnCall, hosts

DAY = 86400


def entry(name, **fields):
    return {"name": name, "matchers": [f"host={name}"], "comment": "planned", **fields}


def weekly(name, **fields):
    """It mutes today and tomorrow."""
    days = [time.strftime("%A", time.gmtime(time.time() + i * DAY)).lower() for i in range(2)]
    return entry(name, time_intervals=[{"weekdays": days}], **fields)


class OverlaySilences(OnCall):
    def setUp(self):
        super().setUp()
        self.path = os.path.join(self.world.folder, "overlay.yml")
        self.flag = f"--config.overlay-file={self.path}"

    def save(self, *entries, text=None):
        os.replace(self.world.write("next.yml", text or json.dumps({"silences": entries})), self.path)

    def await_names(self, am, *names):
        wait_for(f"the silences {names}", lambda: tuple(s["overlay"]["name"] for s in am.get("/api/v2/silences").json()) == names)

    def problems(self, am):
        return "".join(p["error"] for p in am.get("/api/v2/troubles").json())

    def test_they_outlast_all_disks_and_end_with_their_entries(self):
        self.save(weekly("db"), entry("web"))
        peers = []
        for name in "abc":
            peers.append(self.world.alertmanager(name, self.config(repeat="1h"), peers, flags=[*FLAGS, self.flag]))
        peers[0].introduce(peers[1:])

        def start_empty(am):
            shutil.rmtree(am.data, ignore_errors=True)
            self.fire(am.start(), "db", "web", name="Slow")

        for am in peers:
            start_empty(am)
        listed = self.settle(peers)[0].get("/api/v2/silences").json()
        for am in peers:
            am.stop()
            start_empty(am)
            self.settle(peers)
        for am in peers:
            am.kill()
        for am in peers:
            start_empty(am)
        self.assertEqual([am.get("/api/v2/silences").json() for am in self.settle(peers)], [listed] * 3)
        holds("no notification", lambda: not self.sink.messages, 2)
        self.save(weekly("db", ends_at=rfc3339(6)), entry("web"))
        self.sink.wait(1, alive=peers)
        self.save()
        self.sink.wait(2, alive=peers)
        holds("one page for each", lambda: [sorted(hosts(m)) for m in self.sink.messages] == [["db"], ["db", "web"]], 3)

    def test_the_api_lists_them_last_and_refuses_changes(self):
        self.save(entry("db", ends_at=rfc3339(600)))
        am = self.single(flags=[self.flag, "--silences.max-silences=1"])
        stored = self.silence(am, "web")
        self.fire(am, "db")
        first, own = am.get("/api/v2/silences").json()
        self.assertEqual((first["id"], own["createdBy"], uuid.UUID(own["id"]).version), (stored, "tocsin-overlay", 4))
        self.assertEqual(am.get(f"/api/v2/silence/{own['id']}").json(), own)
        self.assertEqual(am.alerts()[0]["status"]["silencedBy"], [own["id"]])
        wait_for("the history", lambda: [e["id"] for e in self.events(am, kind="muted")] == [own["id"]])
        for reply in (request("DELETE", am.address, f"/api/v2/silence/{own['id']}"),
                      request("POST", am.address, "/api/v2/silences", {**own, "endsAt": rfc3339(-1)})):
            self.assertEqual(reply.status, 400)
            self.assertIn(self.path, reply.text)
        am.stop()
        am.argv.remove(self.flag)
        self.assertEqual([s["id"] for s in am.start().get("/api/v2/silences").json()], [stored])

    def test_mistakes_are_contained(self):
        self.save(entry("first"))
        am = self.single(flags=[self.flag])
        self.save(text="[")
        self.assertEqual(request("POST", am.address, "/-/reload").status, 200)
        self.await_names(am, "first")
        self.save(entry("second"), entry("second"))
        self.await_names(am, "second")
        self.assertIn("the same name", self.problems(am))
        self.world.write("a.yml", "route: [")
        self.save(entry("third"), entry("second", ends_at="soon"))
        self.await_names(am, "third")
        self.assertIn("ends_at", self.problems(am))
        self.save(entry("second"), entry("second"))
        self.await_names(am, "second")

    def test_check_config_fails_an_invalid_entry_but_not_one_that_is_over(self):
        argv = [self.world.program("amtool"), "check-config", self.flag, self.world.write("a.yml", self.config())]
        for end, expected, words in (("2020-01-31", 0, "is over"), ("31.01.2020", 1, "year, month and day")):
            self.save(entry("db", ends_at=end))
            code, output = self.world.run(f"amtool-{expected}", [*argv, "--fail-on-warnings"])
            self.assertEqual(code, expected, output)
            self.assertIn(words, output)

    def test_a_metric_names_the_long_silences_that_end_soon(self):
        soon = rfc3339(600)
        ending = [f"h{i}" for i in range(21)]
        self.save(*(entry(name, ends_at=rfc3339(900 + 5 * i)) for i, name in enumerate(ending)),
                  entry("quiet", ends_at=soon), entry("short", starts_at=rfc3339(-DAY), ends_at=soon),
                  entry("recurs", time_intervals=[{"months": ["1:12"]}], ends_at=soon), entry("covered", ends_at=soon),
                  entry("later", matchers=["host=covered"], ends_at=rfc3339(2 * DAY)))
        am = self.single(flags=[self.flag])
        self.fire(am, *ending, "short", "recurs", "covered")
        self.assertEqual(sum(name.startswith("tocsin_silence_ending_alerts") for name in metrics(am.address)), 20)
        self.assertTrue(all(f'name="{name}"}} 1' in am.get("/metrics").text for name in ending[:20]))


if __name__ == "__main__":
    unittest.main()
