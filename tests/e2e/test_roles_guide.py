# SPDX-License-Identifier: Apache-2.0
"""The security guide's example of roles, with a real nginx and a real vmalert, and the web UI as each person sees it."""

import os
import shlex
import unittest

import browser
from guide_text import examples, replaced
from harness import Process, alert, am_config, free_port, request, wait_for
from roles import HASH, Roles, login, person, silence

HEADING = "An example with a login proxy"
NGINX = "/usr/sbin/nginx"
RULES = "groups: [{name: g, interval: 1s, rules: [{alert: Slow, expr: vector(1), labels: {team: db}}]}]"


class Guide(Roles):
    def start_alertmanager(self):
        web, access = examples("security.md", HEADING, "yaml")
        self.world.write("web.yml", web.replace("HASH", HASH))
        self.world.write("access.yml", access)
        self.world.write("gossip.keys", "A" * 43 + "=\n")
        check, server = map(shlex.split, examples("security.md", HEADING, "sh")[0].replace("\\\n", "").splitlines())
        self.assertEqual(self.world.run("check", [self.world.program(check[0]), *check[1:]])[0], 0)
        flags = [flag for flag in server[1:] if not flag.startswith("--config.file")]
        self.am = self.world.alertmanager("am", am_config(self.sink.url("team")), flags=[*flags, "--cluster.settle-timeout=1s"])
        Process.start(self.am)

    def start_nginx(self):
        address = f"127.0.0.1:{free_port()}"
        people = self.world.write("people.htpasswd", "".join(f"{name}:{HASH}\n" for name in ("ana", "bob", "eve")))
        site = replaced(examples("security.md", HEADING, "nginx")[0], {
            "8080": address, "127.0.0.1:9093": self.am.address, "/etc/nginx/people.htpasswd": people,
            "Basic NGINX_LOGIN": login("nginx")["Authorization"]})
        folders = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        config = self.world.write("nginx.conf", "daemon off; master_process off; pid nginx.pid; events {}\n"
                                                f"http {{ access_log off; {folders}\n{site} }}")
        nginx = Process(self.world, "nginx", [NGINX, "-e", "stderr", "-p", self.world.folder, "-c", config], ours=False).start()
        wait_for("the proxy", lambda: request("GET", address, "/-/ready", headers=login("eve")).status == 200,
                 alive=[nginx, self.am])
        return address

    @unittest.skipUnless(os.path.exists(NGINX), "nginx is not installed")
    def test_each_does_its_job_with_the_least_role(self):
        self.start_alertmanager()
        proxy = self.start_nginx()
        self.world.vmalert("vmalert", RULES, self.world.victoria_metrics().start().address, [self.am.address],
                           ["-notifier.basicAuth.username=vmalert", "-notifier.basicAuth.password=secret"]).start()
        self.sink.wait(1, name="Slow")

        def silences(name, team, address=proxy):
            forged = {"X-Forwarded-User": "ana", "X-Forwarded-Groups": "dba"}
            return request("POST", address, "/api/v2/silences", silence(("team", "=", team)),
                           {**login(name), **forged}).status == 200

        self.assertEqual(len(request("GET", proxy, "/api/v2/alerts", headers=login("eve")).json()), 1)
        self.assertEqual([silences(name, "db") for name in ("eve", "bob", "ana")], [False, True, True])
        self.assertEqual([silences(name, "web") for name in ("eve", "bob", "ana")], [False, False, True])
        self.assertEqual([silences(name, "web", self.am.address) for name in ("ana", "vmalert", "karma")], [False, False, True])
        authors = sorted(s["createdBy"] for s in request("GET", proxy, "/api/v2/silences", headers=login("eve")).json())
        self.assertEqual(authors, ["ana", "ana", "bob", "claimed"])


@unittest.skipUnless(browser.is_installed(), "chromium is not installed")
class WebUi(Roles):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(browser.Browser())

    def setUp(self):
        super().setUp()
        self.start()
        self.call(login("sender"), "POST", "/api/v2/alerts",
                  [alert("SlowQuery", 3600, team="db"), alert("SiteDown", 3600, team="web")])
        for team in ("db", "web"):
            self.create(login("admin"), ("team", "=", team), ("host", "=", "a"), comment=f"work of {team}")

    def open(self, caller):
        page = self.browser.open("about:blank")
        self.addCleanup(page.close)
        self.addCleanup(lambda: self.assertEqual(page.problems(), []))
        page.call("Network.enable")
        page.call("Network.setExtraHTTPHeaders", {"headers": caller})
        # A shared worker would not send these headers. Without one, the page polls by itself.
        page.call("Page.addScriptToEvaluateOnNewDocument", {"source": "delete window.SharedWorker"})
        page.go(f"http://{self.am.address}/")
        return page

    def offers(self, page, card, text):
        page.wait_text(card)
        return page.evaluate(f"""[...document.querySelectorAll('.card')].filter((c) => c.innerText.includes('{card}'))
            .some((c) => [...c.querySelectorAll('button, a')].some((b) => b.textContent.startsWith('{text}')))""")

    def test_a_viewer_is_offered_no_change(self):
        page = self.open(person("eve", "staff"))
        page.wait("document.querySelector('header .login')?.textContent === 'eve viewer'")
        self.assertEqual([self.offers(page, "SlowQuery", text) for text in ("Silence", "Acknowledge", "Why")],
                         [False, False, True])
        self.assertNotIn("New silence", page.text("header"))
        page.click("Silences", "nav")
        self.assertFalse(self.offers(page, "work of db", "Expire"))

    def test_a_team_silences_only_its_own_alerts(self):
        page = self.open(person("bob", "staff,dba"))
        page.wait_text("responder", "header")
        self.assertEqual([self.offers(page, card, "Silence") for card in ("SlowQuery", "SiteDown")], [True, False])
        self.assertTrue(self.offers(page, "SiteDown", "Acknowledge"))
        page.check_barriers()
        page.click("Silences", "nav")
        self.assertEqual([self.offers(page, card, "Expire") for card in ("work of db", "work of web")], [True, False])
        page.click("New silence", "header")
        page.wait_text('Your silences must have team="db"')
        self.assertEqual(page.evaluate("[creator.value, creator.readOnly]"), ["bob", True])
        page.click("Create silence")
        page.wait_text("Saved by")
        created = self.stored(page.evaluate("location.hash").rpartition("/")[2])
        self.assertEqual((created["createdBy"], [(m["name"], m["value"]) for m in created["matchers"]]),
                         ("bob", [("team", "db")]))

    def test_a_link_to_another_teams_alerts_cannot_be_saved(self):
        page = self.open(person("bob", "dba"))
        page.evaluate("location.hash = '#/silences/new?filter=' + encodeURIComponent('{team=\"web\"}')")
        page.wait_text("1 alert will be silenced")
        self.assertTrue(page.evaluate("document.querySelector('button.primary').disabled"))
        self.assertIn('Your silences must have team="db"', page.text("p.error"))

    def test_a_member_of_two_teams_chooses_one(self):
        self.call(login("sender"), "POST", "/api/v2/alerts", [alert("Slow", 3600, team="web", site="a")])
        page = self.open(person("cy", "dba,web"))
        page.evaluate("location.hash = '#/silences/new?filter=' + encodeURIComponent('{alertname=\"Slow\"}')")
        page.wait_text("No alert matches now")
        page.click('site="a" and team="web"')
        page.wait_text("1 alert will be silenced")

    def test_a_missing_role_is_not_called_an_expired_login(self):
        page = self.open(person("guest"))
        page.wait_text('The server says that the user "guest" lacks the role viewer.')
        self.assertNotRegex(page.text("body"), "expired|Offline")


if __name__ == "__main__":
    unittest.main()
