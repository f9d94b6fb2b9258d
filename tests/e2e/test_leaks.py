# SPDX-License-Identifier: Apache-2.0
"""With default settings, nothing leaks through files, the printed configuration, hidden URLs or redirects."""

import json
import os
import pathlib
import stat
import unittest

import raw_http
from harness import Process, World, alert, am_config, free_port, request, wait_for

MARKER = "Zq7marker"
BLACKHOLES = ["-notifier.blackhole", "-remoteWrite.blackhole"]
RULES = json.dumps({"groups": [{"name": "g", "interval": "1s", "rules": [{"alert": "A", "expr": "up"},
                                                                         {"record": "r", "expr": "up"}]}]})
SERIES = json.dumps({"status": "success", "data": {"resultType": "vector", "result": [
    {"metric": {"job": "a"}, "value": [1, "1"]}]}})


class Case(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def serve(self, respond=lambda _: raw_http.response(200, SERIES), tls=None):
        return self.enterContext(raw_http.Server(respond, tls))


def modes(directory):
    return {path.name: stat.S_IMODE(path.stat().st_mode) for path in pathlib.Path(directory).rglob("*") if path.is_file()}


def open_to_all(directory):
    for path in pathlib.Path(directory).rglob("*"):
        if path.is_file():
            path.chmod(0o664)


class Files(Case):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))

    def test_alertmanager_shares_only_silences_and_the_notification_log(self):
        sink = self.world.sink()
        am = self.world.alertmanager("am", am_config(sink.url("am")), cluster=False).start()
        am.post_alerts([alert("A")])
        sink.wait(1, alive=[am])
        am.stop()
        self.assertLessEqual({"silences", "nflog", "alerts.state", "ledger.state", "history.db"}, set(modes(am.data)))
        for name, mode in modes(am.data).items():
            self.assertEqual(mode, 0o644 if name.startswith(("silences", "nflog")) else 0o640, name)

        copies = ["alerts.state.corrupt.1", "history.db.corrupt"]
        for name in [*copies, "events.jsonl"]:
            pathlib.Path(am.data, name).touch()
        open_to_all(am.data)
        am.start()
        found = modes(am.data)
        self.assertEqual([found[name] for name in copies], [0o660, 0o660])
        for name, mode in found.items():
            self.assertEqual(mode & 0o047, 0o044 if name.startswith(("silences", "nflog", "events")) else 0o040, name)

    def test_vmalert_shares_neither_its_state_nor_its_queues(self):
        data = os.path.join(self.world.folder, "data")
        v = self.world.vmalert("v", RULES, self.serve().address, [self.serve().address], flags=[
            f"-storageDataPath={data}/state", f"-remoteWrite.tmpDataPath={data}/queue", "-remoteWrite.flushInterval=100ms",
            f"-remoteWrite.url=http://127.0.0.1:{free_port()}"]).start()
        wait_for("both kinds of files", lambda: modes(data + "/state") and modes(data + "/queue"), alive=[v])
        v.stop()
        self.assertEqual(set(modes(data).values()), {0o640})
        open_to_all(data)
        v.argv[-1] += "/another"  # The first queue is no longer used.
        v.start()
        self.assertEqual({mode & 0o047 for mode in modes(data).values()}, {0o040})


class Configuration(Case):
    def test_credentials_are_masked_and_routes_are_not(self):
        url = f"http://127.0.0.1:{free_port()}"
        free = {"API Key": MARKER, "plain": "shown"}
        config = {
            "route": {"receiver": "team", "routes": [
                {"receiver": "keys", "match": {"key": "a"}, "match_re": {"token": "b.*"}, "matchers": ["auth=c"],
                 "labels": {"pass": "label"}}]},
            "inhibit_rules": [{"source_match": {"key": "source"}, "target_match": {"key": "target"}}],
            "receivers": [{"name": "keys", "labels": {"key": "receiver"}}, {
                "name": "team",
                "webhook_configs": [
                    {"url": url, "payload": json.dumps({"token": MARKER})},
                    {"url": url, "payload": {"list": [{"auth": {"user": MARKER, "pin": 7654321}}], **free}, "http_config": {
                        "http_headers": {"X-Api-Key": {"values": [MARKER], "files": [self.world.write("key-file", "k")]},
                                         "Cookie": {"values": [MARKER]}, "X-Tenant": {"values": ["tenant"]}},
                        "oauth2": {"client_id": "a", "client_secret": "b", "token_url": url, "endpoint_params": free}}}],
                "pagerduty_configs": [{"url": url, "routing_key": "k", "details": free}],
                "opsgenie_configs": [{"api_url": url, "api_key": "k", "details": free}]}]}
        am = self.world.alertmanager("am", json.dumps(config), cluster=False).start()
        printed = am.status()["config"]["original"]
        self.assertNotIn(MARKER, printed)
        self.assertNotIn("7654321", printed)
        self.assertEqual(printed.count("plain: shown"), 4)
        for text in ["key-file", "- tenant", "pass: label", "key: source", "key: target", "key: receiver"]:
            self.assertIn(text, printed)
        amtool = [self.world.program("amtool"), f"--alertmanager.url=http://{am.address}", "config"]
        self.assertEqual(self.world.run("routes", [*amtool, "routes", "test", "key=a", "token=bb", "auth=c"]), (0, "keys\n"))


class HiddenUrls(Case):
    def setUp(self):
        super().setUp()
        self.rules = self.world.write("rules.yml", RULES)  # Written again, it would be empty for a vmalert that is starting.

    def vmalert(self, *flags):
        self.address = f"127.0.0.1:{free_port()}"
        return Process(self.world, f"v{free_port()}", [
            self.world.program("vmalert"), f"-rule={self.rules}", f"-httpListenAddr={self.address}", *flags], ours=True)

    def outputs(self, v):
        paths = ["/metrics", "/flags", "/api/v1/rules", "/api/v1/notifiers?check=true"]
        texts = [request("GET", self.address, path).text for path in paths]
        rule = json.loads(texts[2])["data"]["groups"][0]["rules"][0]
        texts.append(request("GET", self.address, f"/api/v1/rule?group_id={rule['group_id']}&rule_id={rule['id']}").text)
        return "\n".join([v.log(), *texts[:2], *(str(json.loads(text)) for text in texts[2:])])

    def test_no_output_has_a_path_or_query_although_the_server_quotes_them(self):
        def quote(r):
            is_query = r.target.startswith(f"/{MARKER}-good/")
            return raw_http.response(200, SERIES) if is_query else raw_http.response(400, f"unsupported path {r.target}")

        for address, text in [(self.serve(quote).address, "unsupported path"), (f"127.0.0.1:{free_port()}", "refused")]:
            base = f"http://{address}/{MARKER}"
            good = f"http://{self.serve(quote).address}/{MARKER}-good?z={MARKER}"
            with self.subTest(text):
                v = self.vmalert(f"-datasource.url={good}", f"-remoteRead.url={base}-read?z={MARKER}&a=b",
                                 f"-notifier.url={base}-one", f"-notifier.url={base}-two?{MARKER}",
                                 f"-remoteWrite.url={base}-write?z={MARKER}", "-remoteWrite.flushInterval=100ms",
                                 f"-pushmetrics.url={base}-push?z={MARKER}", "-pushmetrics.interval=1s").start()
                shown = [f"http://{address}/<secret>{end}" for end in ["/api/v2/alerts", "/api/v1/write?<secret>", "?<secret>"]]
                wait_for("an error of each client", lambda: all(url in v.log() for url in shown), alive=[v])
                outputs = self.outputs(v)
                self.assertNotIn(MARKER, outputs)
                self.assertIn(f'addr="http://{address}/<secret>?<secret>#2"', outputs)
                self.assertIn("/<secret>/api/v1/query?query=up", outputs)

                v = self.vmalert(f"-datasource.url={base}?z={MARKER}", *BLACKHOLES).start()
                wait_for("an error of a query", lambda: text in v.log(), alive=[v])
                self.assertNotIn(MARKER, self.outputs(v))

    def test_urls_of_credentials(self):
        base = f"http://127.0.0.1:{free_port()}"
        v = self.vmalert(f"-datasource.url={base}", f"-datasource.bearerTokenFile={base}/{MARKER}", *BLACKHOLES).start()
        w = self.vmalert(f"-datasource.url={base}", f"-datasource.oauth2.tokenUrl={base}/{MARKER}", *BLACKHOLES,
                         "-datasource.oauth2.clientID=a", "-datasource.oauth2.clientSecret=b").start()
        x = self.vmalert(f"-datasource.url={base}", "-httpAuth.username=a", f"-httpAuth.password={base}/{MARKER}",
                         *BLACKHOLES).start()
        for process in [v, w, x]:
            wait_for("an error with the URL", lambda: base + "/<secret>" in process.log(), alive=[process])
            self.assertNotIn(MARKER, process.log())

    def test_show_url_shows_it(self):
        url = f"http://127.0.0.1:{free_port()}/{MARKER}"
        v = self.vmalert(f"-datasource.url={url}", "-datasource.showURL", *BLACKHOLES).start()
        wait_for("the URL in an error", lambda: url + "/api/v1/query" in v.log(), alive=[v])

    def test_a_malformed_url_is_not_quoted(self):
        good = f"http://127.0.0.1:{free_port()}"
        for name in ["datasource", "notifier", "remoteRead", "remoteWrite", "pushmetrics"]:
            for bad in [f"{good}/{MARKER}%zz", f"http://127.0.0.1:x/{MARKER}", f"http://a:{MARKER}/b@127.0.0.1/{MARKER}"]:
                urls = {"datasource": good, "notifier": good, "remoteWrite": good, name: bad}
                v = self.vmalert(*(f"-{flag}.url={url}" for flag, url in urls.items())).start()
                self.assertNotEqual(v.wait_exit(), 0)
                self.assertIn("<secret>", v.log())
                self.assertNotIn(MARKER, v.log())


class Redirects(Case):
    def test_credentials_do_not_follow_from_https_to_http(self):
        def redirect(r):
            if r.target == "/token":
                return raw_http.response(200, json.dumps({"access_token": MARKER}), Content_Type="application/json")
            return raw_http.response(307, Location=f"http://{plain.address}{r.target}")

        plain = self.serve(lambda r: raw_http.response(401 if r.target == "/basic" else 200))
        secure = self.serve(redirect, raw_http.self_signed(self.world.folder))
        base, tls = f"https://{secure.address}", {"tls_config": {"insecure_skip_verify": True}}

        def hook(path, base=base, payload=None, **http):
            return {"url": base + path, "http_config": {**tls, **http}, **({"payload": payload} if payload else {})}

        def oauth2(path):
            return {"client_id": "a", "client_secret": MARKER, "token_url": base + path, **tls,
                    "endpoint_params": {"password": MARKER}}

        followed = [hook("/basic", basic_auth={"username": "a", "password": MARKER}),
                    hook("/bearer", authorization={"credentials": MARKER}),
                    hook("/header", http_headers={"X-Own": {"values": [MARKER]}}),
                    hook("/oauth2", oauth2=oauth2("/token")),
                    hook("/userinfo", base=f"https://a:{MARKER}@{secure.address}"),
                    hook("/text", payload={"text": "a", "author": "b", "dedup_key": "c", "runbook_url": "d"})]
        refused = [hook("/payload", payload={"token": MARKER}), hook(f"/query?token={MARKER}"),
                   hook("/never", oauth2=oauth2("/moved-token"))]
        pagerduty = {"url": base + "/pagerduty", "routing_key": MARKER, "http_config": tls}
        receiver = {"name": "team", "webhook_configs": followed + refused, "pagerduty_configs": [pagerduty]}
        config = {"route": {"receiver": "team", "group_wait": "0s"}, "receivers": [receiver]}
        am = self.world.alertmanager("am", json.dumps(config), cluster=False).start()
        am.post_alerts([alert("A")])

        def targets(server):
            return {r.target.partition("?")[0] for r in server.requests}

        expected = {"/basic", "/bearer", "/header", "/oauth2", "/userinfo", "/text"}
        wait_for("the redirected requests", lambda: targets(plain) >= expected, alive=[am])
        for name in ["webhook[6]", "webhook[7]", "webhook[8]", "pagerduty[0]"]:
            wait_for(f"the refusal of {name}", lambda: any(name in line and "without TLS" in line
                                                           for line in am.log().splitlines()), alive=[am])
        wait_for("the cause of the 401", lambda: "401 after a redirect from https to http" in am.log(), alive=[am])
        self.assertEqual(targets(plain), expected)
        for r in plain.requests:
            self.assertNotIn("authorization", r.headers)
            self.assertNotIn(MARKER, repr(r))


if __name__ == "__main__":
    unittest.main()
