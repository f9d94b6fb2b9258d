# SPDX-License-Identifier: Apache-2.0
"""Pages of other sites cannot frame the web UIs, trigger a reload or a live lint, or reach loopback by DNS rebinding."""

import unittest
from unittest import mock

import browser
import mock_http
from harness import World, am_config, free_port, request, wait_for
from private_network import Nodes

RULES = "groups: [{name: g, interval: 1h, rules: [{alert: A, expr: up}]}]"
CSP = "Content-Security-Policy"
OWN = "frame-ancestors 'self'"
FIREFOX = {"User-Agent": "Mozilla/5.0 (X11; Linux x86_64) Firefox/128.0", "Accept-Language": "en"}
RELOADED = "api config reload was called"
REJECTED = "only from the web UI"
REBOUND = "does not know this host name"


class EmptyPage(mock_http.Handler):
    def do_GET(self):
        self.respond(200, b"<body>another site", {"Content-Type": "text/html"}, sends_length=False)


class OtherSites(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.source = f"127.0.0.1:{self.enterContext(Nodes('127.0.0.1')).port}"

    def alertmanager(self, name, *flags):
        return self.world.alertmanager(name, am_config("http://127.0.0.1:1/"), cluster=False, flags=flags).start()

    def vmalert(self, name, *flags):
        return self.world.vmalert(name, RULES, self.source, [], flags=["-notifier.blackhole", *flags]).start()

    def lint_path(self, v):
        rule = v.get("/api/v1/rules").json()["data"]["groups"][0]["rules"][0]
        return f"/vmalert/api/v1/lint/live?group_id={rule['group_id']}&rule_id={rule['id']}"

    def test_the_flags_name_who_may_frame_the_pages(self):
        sites = ["https://a.example.org", "https://*.example.com"]
        am = self.alertmanager("am", *[f"--web.frame-ancestors={site}" for site in sites])
        v = self.vmalert("v", "-http.frameAncestors=" + ",".join(sites))
        for server, path in ((am, "/"), (am, "/manual/"), (v, "/vmalert/groups"), (v, "/vmalert/manual/")):
            self.assertEqual(server.get(path).headers.get_all(CSP), [" ".join([OWN, *sites])], path)
        for server, flag in ((am, "--web.frame-ancestors"), (v, "-http.frameAncestors")):
            server.stop()
            code, output = self.world.run(server.name + "-bad", [*server.argv, flag + "=a; script-src *"])
            self.assertNotEqual(code, 0)
            self.assertRegex(output, flag + ": .* is not a site")

    def test_a_configured_frame_policy_replaces_the_default(self):
        for i, (name, flag, value, policies) in enumerate((
                ("X-Frame-Options", "frameOptions", "deny", []),
                (CSP, "csp", "Frame-Ancestors *", ["Frame-Ancestors *"]),
                (CSP, "csp", "img-src *", [OWN, "img-src *"]))):
            web = self.world.write(f"web{i}.yml", f"http_server_config: {{headers: {{{name}: '{value}'}}}}")
            for server in (self.alertmanager(f"am{i}", f"--web.config.file={web}"),
                           self.vmalert(f"v{i}", f"-http.header.{flag}={value}")):
                headers = server.get("/").headers
                self.assertEqual(sorted(headers.get_all(CSP, [])), policies)
                self.assertIn(value, headers.get_all(name))

    def test_only_requests_of_other_sites_are_rejected(self):
        am, v = self.alertmanager("am"), self.vmalert("v", "-external.url=http://ops.example.org/rules")
        routes = [(am, "POST", "/-/reload"), (v, "POST", "/-/reload"), (v, "GET", "/-/reload"),
                  (v, "POST", self.lint_path(v))]
        for server, method, path in routes:
            for status, headers in (
                    (200, {}),
                    (200, {"User-Agent": "Mozilla/5.0 (Windows NT 10.0) PowerShell/7.4"}),
                    (200, {"User-Agent": "node", "Accept-Language": "*", "Sec-Fetch-Mode": "cors"}),
                    (200, {**FIREFOX, "Sec-Fetch-Site": "none"}),
                    (200, {**FIREFOX, "Sec-Fetch-Site": "same-origin", "Origin": "https://proxy"}),
                    (200, {**FIREFOX, "Origin": f"http://{server.address}"}),
                    (200, {**FIREFOX, "Referer": f"http://{server.address}/a"}),
                    (200, {**FIREFOX, "Origin": "http://proxy", "X-Forwarded-Host": "proxy"}),
                    (200, {**FIREFOX, "Origin": "http://proxy", "X-Requested-With": "fetch"}),
                    (200 if server is v else 403, {**FIREFOX, "Origin": "http://ops.example.org"}),
                    (403, {**FIREFOX, "Sec-Fetch-Site": "cross-site", "X-Requested-With": "fetch"}),
                    (403, {**FIREFOX, "Sec-Fetch-Site": "same-site"}),
                    (403, {**FIREFOX, "Origin": "null"}),
                    (403, {**FIREFOX, "Origin": "http://127.0.0.1:1"}),
                    (403, {**FIREFOX, "Referer": f"http://other/@{server.address}"}),
                    (403, {**FIREFOX, "Accept-Language": ""}),
                    (403, FIREFOX)):
                self.assertEqual(request(method, server.address, path, headers=headers).status, status, (path, headers))
            self.assertNotIn("Access-Control-Allow-Origin", request("OPTIONS", server.address, path).headers)
        self.assertIn("Access-Control-Allow-Origin", request("OPTIONS", v.address, "/api/v1/rules").headers)

    def test_the_reload_key_is_enough(self):
        v = self.vmalert("v", "-reloadAuthKey=k")
        statuses = [request("GET", v.address, "/-/reload" + query, headers=FIREFOX).status for query in ("", "?authKey=k")]
        self.assertEqual(statuses, [401, 200])

    def test_a_browser_cannot_reach_loopback_under_a_foreign_name(self):
        am_second, v_second = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
        am = self.world.alertmanager("am", am_config("http://127.0.0.1:1/"), cluster=False,
                                     flags=["--web.listen-address=" + am_second])
        am.argv[am.argv.index(f"--web.external-url=http://{am.address}")] = "--web.external-url=http://own.example.org"
        am.start()
        v = self.vmalert("v", "-httpListenAddr=" + v_second, "-external.url=http://own.example.org")
        for address, path in ((am.address, "/api/v2/status"), (am_second, "/"), (v.address, "/api/v1/rules"), (v_second, "/")):
            port = address.split(":")[1]
            for status, host, headers in (
                    (403, f"other.example.org:{port}", FIREFOX),
                    (403, f"127.0.0.1.example.org:{port}", FIREFOX),
                    (403, f"other.example.org:{port}", {"User-Agent": "curl", "Accept-Language": "", "X-Requested-With": "fetch",
                                                        "X-Forwarded-Host": "localhost", "Authorization": "Basic dTpw"}),
                    (200, f"other.example.org:{port}", {}),  # a sender or a script
                    (200, f"app.localhost:{port}", {**FIREFOX, "Sec-Fetch-Site": "none"}),
                    (200, f"other.example.org:{port}", {"Accept-Language": "*", "Sec-Fetch-Mode": "cors"}),  # Node.js
                    (200, "proxy.example.org", FIREFOX),
                    (200, "proxy.example.org:1", FIREFOX),
                    (200, f"OWN.example.org:{port}", FIREFOX),
                    (200, f"localhost:{port}", FIREFOX),
                    (200, f"[::ffff:127.0.0.1]:{port}", FIREFOX),
                    (200, address, FIREFOX)):
                reply = request("GET", address, path, headers={**headers, "Host": host})
                self.assertEqual((reply.status, REBOUND in reply.text), (status, status == 403), (address, host, headers))
        sender = {"Host": am.address.replace("127.0.0.1", "other.example.org"), "Accept-Language": "*"}
        for status, headers in ((200, sender), (403, {**sender, "Origin": "null"})):
            self.assertEqual(request("POST", am.address, "/api/v2/alerts", [], headers).status, status)

    def test_a_server_with_a_login_may_have_any_name(self):
        am = self.alertmanager("am", "--web.open-probes", "--web.config.file=" + self.world.write(
            "web.yml", "basic_auth_users: {me: $2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW}"))
        v = self.vmalert("v", "-httpAuth.username=me", "-httpAuth.password=secret")
        for server in am, v:
            headers = {**FIREFOX, "Host": server.address.replace("127.0.0.1", "alias.example.org")}
            self.assertEqual(server.get("/", headers=headers).status, 401)
            self.assertEqual(server.get("/", headers={**headers, "Authorization": "Basic bWU6c2VjcmV0"}).status, 200)

    @unittest.skipUnless(browser.is_installed(), "chromium is not installed")
    def test_in_a_browser(self):
        site = self.enterContext(mock_http.Server(EmptyPage))
        am, v = self.alertmanager("am"), self.vmalert("v")
        framed = self.alertmanager("framed", f"--web.frame-ancestors=http://127.0.0.1:{site.server_port}")
        rules = "--host-resolver-rules=MAP plain 127.0.0.1, MAP rebound.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
        with mock.patch.object(browser, "NO_OTHER_HOSTS", rules):
            chromium = self.enterContext(browser.Browser())
        page = chromium.open(f"http://127.0.0.1:{site.server_port}/")
        page.wait_text("another site", "body")
        for server in (am, v, framed):
            page.evaluate("new Promise((onload) => document.body.append(Object.assign("
                          f"document.createElement('iframe'), {{onload, src: 'http://{server.address}/'}})))")
        loaded = [child["frame"]["url"] for child in page.call("Page.getFrameTree")["frameTree"]["childFrames"]]
        self.assertEqual([url for url in loaded if url.startswith("http")], [f"http://{framed.address}/"])

        addresses = [v.address, v.address.replace("127.0.0.1", "plain")]  # only the first gets Sec-Fetch-Site
        attempts = [("/-/reload", "{mode: 'no-cors'}"),
                    ("/-/reload", "{mode: 'no-cors', referrerPolicy: 'no-referrer', headers: {'Accept-Language': ''}}"),
                    (self.lint_path(v), "{mode: 'no-cors', method: 'POST', referrerPolicy: 'no-referrer'}"),
                    ("/-/reload", "{headers: {'X-Requested-With': 'fetch'}}")]  # its preflight fails
        for address in addresses:
            for path, options in attempts:
                page.evaluate(f"fetch('http://{address}{path}', {options}).then(() => 0, () => 0)")
        wait_for("the rejections", lambda: v.log().count(REJECTED) == 6, alive=[v])
        self.assertNotIn(RELOADED, v.log())

        for count, address in enumerate(addresses, 1):
            page.go(f"http://{address}/")
            page.click("../-/reload")
            wait_for("the reload", lambda: v.log().count(RELOADED) == count, alive=[v])
            page.wait("location.pathname === '/vmalert/groups'")

        for server in am, v:
            page.go(f"http://{server.address.replace('127.0.0.1', 'rebound.test')}/")
            page.wait_text(REBOUND, "body")


if __name__ == "__main__":
    unittest.main()
