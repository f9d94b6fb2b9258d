# SPDX-License-Identifier: Apache-2.0
"""A running server reads a file that is empty, half written or late: see docs/internals/storage.md."""

import base64
import http.client
import json
import pathlib
import ssl
import time
import unittest

import certificates
import json_server
from harness import World, alert, am_config, free_port, holds, request, wait_for

CACHE_SECONDS = 2.5  # longer than a server keeps a secret without reading its file


def half(text):
    return text[:len(text) // 2]


def private_key(name):
    return pathlib.Path(certificates.key_file(name)).read_text()


class Party:
    """A datasource with one series, a notifier and a webhook. A POST of alerts needs `authorization`, if that is set."""

    def __init__(self, test, authorization=None, tls=None):
        self.authorization, self.accepted, self.refused = authorization, [], 0
        self.address = json_server.serve(test, self.respond, tls=tls)

    def respond(self, url, headers, body):
        if url.path.endswith("/query"):
            return 200, {"status": "success", "data": {"resultType": "vector", "result": [
                {"metric": {"host": "a"}, "value": [time.time(), "1"]}]}}
        if self.authorization and headers["Authorization"] != self.authorization:
            self.refused += 1
            return 401, {}
        if body:
            self.accepted.append(json.loads(body))
        return 200, []


class Case(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())

    def expect_post(self, party):
        before = len(party.accepted)
        wait_for("a post", lambda: len(party.accepted) > before, alive=self.world.running)

    def mutual_tls(self):
        """Returns a party that requires a client certificate, and the texts of a client's files by their keys."""
        tls = certificates.context((certificates.GOOD,), verify_mode=ssl.CERT_REQUIRED)
        tls.load_verify_locations(cadata=certificates.ROOT.pem)
        return Party(self, tls=tls), {
            "ca_file": certificates.ROOT.pem, "cert_file": certificates.GOOD.pem, "key_file": private_key("leaf")}

    def tls_config(self, texts):
        return {"server_name": certificates.HOST, **{name: self.world.write(name, text) for name, text in texts.items()}}


class Alertmanager(Case):
    def start(self, *flags, kind="webhook", more=None, group_interval="1h", **integration):
        self.config = {"route": {"receiver": "team", "group_by": ["..."], "group_wait": "0s", "group_interval": group_interval},
                       "receivers": [{"name": "team", kind + "_configs": [integration]}], **(more or {})}
        self.am = self.world.alertmanager("am", json.dumps(self.config), cluster=False, flags=flags).start()

    def page(self, party):
        before = len(party.accepted)
        self.am.post_alerts([alert(f"A{before}")])
        wait_for("a page", lambda: len(party.accepted) > before, alive=[self.am])

    def await_reload(self, is_successful):
        wait_for("the reload", lambda: self.am.metric("alertmanager_config_last_reload_successful") == is_successful,
                 alive=[self.am])

    def test_an_emptied_or_cut_configuration_is_not_loaded(self):
        party = Party(self)
        self.world.write("part.yml", "receivers: [{name: other}]")
        self.start("--config.auto-reload-interval=1s",
                   url=f"http://{party.address}", more={"include": ["part.yml"]})
        for name, text in (("am.yml", json.dumps(self.config)), ("part.yml", "receivers: [{name: other}]")):
            for unfinished in ("", half(text)):
                self.world.write(name, unfinished)
                self.await_reload(False)
                self.page(party)
                self.world.write(name, text)
                self.await_reload(True)

    def test_an_emptied_template_still_pages(self):
        party = Party(self)
        self.world.write("a.tmpl", '{{ define "own" }}text{{ end }}')
        self.start(kind="discord", webhook_url=f"http://{party.address}", message='{{ template "own" . }}',
                   more={"templates": ["a.tmpl"]})
        for text in ('{{ define "own" }}te', ""):
            self.world.write("a.tmpl", text)
            request("POST", self.am.address, "/-/reload")
            self.page(party)

    def test_an_emptied_token_keeps_its_content(self):
        party = Party(self, "Bearer one")
        self.start(url=f"http://{party.address}", http_config={"bearer_token_file": self.world.write("token", "one")})
        self.page(party)
        self.world.write("token", "\n")
        holds("no refusal", lambda: self.page(party) or not party.refused, CACHE_SECONDS)

    def test_a_page_that_is_refused_for_an_empty_token_is_retried(self):
        party = Party(self, "Bearer one")
        self.start(url=f"http://{party.address}", http_config={"bearer_token_file": self.world.write("token", "")})
        self.am.post_alerts([alert("A")])
        wait_for("the refusal", lambda: party.refused, alive=[self.am])
        self.world.write("token", "one")
        wait_for("the page", lambda: party.accepted, alive=[self.am])

    def test_a_page_waits_for_a_late_token(self):
        party = Party(self, "Bearer one")
        self.start(url=f"http://{party.address}", http_config={"bearer_token_file": "token"})
        self.am.post_alerts([alert("A")])
        wait_for("the failure", lambda: self.am.metric("alertmanager_notification_requests_failed_total"), alive=[self.am])
        self.world.write("token", "one")
        wait_for("the page", lambda: party.accepted, alive=[self.am])

    def test_a_page_is_retried_while_its_url_file_is_empty(self):
        party = Party(self)
        self.start(url_file=self.world.write("url", ""), group_interval="1h")
        self.am.post_alerts([alert("A")])
        wait_for("the failure", lambda: self.am.metric("alertmanager_notification_requests_failed_total"), alive=[self.am])
        self.world.write("url", f"http://{party.address}")
        wait_for("the page", lambda: party.accepted, alive=[self.am])

    def test_a_password_that_was_always_empty_is_sent(self):
        party = Party(self, "Basic " + base64.b64encode(b"me:").decode())
        self.start(url=f"http://{party.address}",
                   http_config={"basic_auth": {"username": "me", "password_file": self.world.write("password", "")}})
        self.page(party)

    def test_client_certificates_outlast_their_files(self):
        party, texts = self.mutual_tls()
        self.start(url=f"https://{party.address}", http_config={"tls_config": self.tls_config(texts)})
        self.page(party)
        for cut in (half, lambda text: ""):
            self.tls_config({name: cut(text) for name, text in texts.items()})
            holds("pages", lambda: self.page(party) or True, CACHE_SECONDS)

    def test_gossip_keys_outlast_their_file(self):
        key = base64.b64encode(bytes(range(32))).decode()
        flags = ["--cluster.encryption-key-file=" + self.world.write("keys", key)]
        first = self.world.alertmanager("a", am_config("http://127.0.0.1:1/"), flags=flags).start()
        for text in ("", half(key)):
            self.world.write("keys", text)
            self.assertEqual(request("POST", first.address, "/-/reload").status, 500)
        flags = ["--cluster.encryption-key-file=" + self.world.write("other-keys", key)]
        second = self.world.alertmanager("b", am_config("http://127.0.0.1:1/"), peers=[first], flags=flags).start()
        wait_for("the join", lambda: len(first.members()) == 2, alive=[first, second])

    def test_gossip_certificates_outlast_their_files(self):
        def start_peer(name, peers=()):
            files = {key: self.world.write(f"{name}.{key}", text) for key, text in texts.items()}
            pair = {"cert_file": files["cert"], "key_file": files["key"]}
            config = self.world.write(f"{name}.tls", json.dumps({
                "tls_server_config": {**pair, "client_ca_file": files["ca"], "client_auth_type": "RequireAndVerifyClientCert"},
                "tls_client_config": {**pair, "ca_file": files["ca"], "server_name": certificates.HOST}}))
            return self.world.alertmanager(name, am_config("http://127.0.0.1:1/"), peers=peers,
                                           flags=[f"--cluster.tls-config={config}"]).start()

        texts = {"ca": certificates.ROOT.pem, "cert": certificates.GOOD.pem, "key": private_key("leaf")}
        first = start_peer("a")
        self.world.write("a.tls", "")
        for members, cut in ((2, half), (3, lambda text: "")):
            for key, text in texts.items():
                self.world.write(f"a.{key}", cut(text))
            start_peer(f"peer{members}", [first])
            wait_for("the join", lambda: len(first.members()) == members, alive=self.world.running)


class Vmalert(Case):
    RULES = "groups:\n- name: g\n  interval: 200ms\n  rules:\n  - {alert: A, expr: up}\n"

    def setUp(self):
        super().setUp()
        self.party = Party(self)

    def start(self, *flags, rules=RULES):
        if not any(flag.startswith(("-notifier.config", "-notifier.url")) for flag in flags):
            flags += (f"-notifier.url=http://{self.party.address}",)
        self.vmalert = self.world.vmalert("v", rules, self.party.address, [], flags=flags).start()

    def notifiers(self, config):
        return "-notifier.config=" + self.world.write("notifiers.yml", config if isinstance(config, str) else json.dumps(config))

    def reload(self, is_successful):
        self.vmalert.get("/-/reload")
        wait_for("the reload", lambda: self.vmalert.metric("vmalert_config_last_reload_successful") == is_successful,
                 alive=[self.vmalert])

    def rule_names(self):
        return sorted(r["name"] for g in self.vmalert.get("/api/v1/rules").json()["data"]["groups"] for r in g["rules"])

    def has_notifier(self):
        return self.party.address in self.vmalert.get("/api/v1/notifiers").text

    def expect_posts_to_go_on(self, party):
        holds("posts", lambda: self.expect_post(party) or True, CACHE_SECONDS)

    def status_for(self, password, path="/api/v1/rules"):
        return self.vmalert.get(path, headers={"Authorization": "Basic " + base64.b64encode(b"me:" + password).decode()}).status

    def test_an_emptied_password_or_key_stays_required(self):
        self.start("-httpAuth.username=me", "-httpAuth.password=file://" + self.world.write("password", "secret"),
                   "-flagsAuthKey=file://" + self.world.write("key", "key"))
        self.world.write("password", "")  # before its first use
        self.world.write("key", "")
        holds("the passwords", lambda: (self.status_for(b""), self.status_for(b"secret"), self.vmalert.get("/flags").status,
                                        self.vmalert.get("/flags?authKey=key").status) == (401, 200, 401, 200), CACHE_SECONDS)
        self.world.write("password", "new")
        wait_for("the new password", lambda: self.status_for(b"new") == 200, alive=[self.vmalert])

    def test_a_late_password_is_never_empty(self):
        self.start("-httpAuth.username=me", f"-httpAuth.password=file://{self.world.folder}/password")
        self.world.write("password", "")
        holds("the refusal", lambda: self.status_for(b"") == 403, CACHE_SECONDS)
        self.world.write("password", "late")
        wait_for("the password", lambda: self.status_for(b"late") == 200, alive=[self.vmalert])

    def test_a_password_or_key_that_is_empty_at_the_start_admits_nobody(self):
        self.start("-httpAuth.username=me", "-httpAuth.password=file://" + self.world.write("password", "\n"),
                   "-flagsAuthKey=file://" + self.world.write("key", ""))
        holds("the refusal", lambda: self.status_for(b"") == 403, CACHE_SECONDS)
        self.expect_post(self.party)
        for flag in "-httpAuth.password", "-flagsAuthKey":
            self.assertEqual(self.vmalert.log().count(flag + " is empty, so requests are rejected"), 1)
        self.world.write("password", "mended")
        wait_for("the password", lambda: self.status_for(b"mended") == 200, alive=[self.vmalert])
        self.assertEqual([self.status_for(b""), self.status_for(b"mended", "/flags?authKey=")], [401, 401])

    def test_rules_of_an_unfinished_file_return_without_a_signal(self):
        first = self.RULES.replace("name: g", "name: h").replace("alert: A", "alert: B")
        whole = first + "  - {alert: C, expr: up}\n"
        self.start("-rule=" + self.world.write("more.yml", whole))
        wait_for("the alerts", lambda: self.vmalert.metric("vmalert_alerts_firing") == 3, alive=[self.vmalert])
        for text, left in (("", ["A"]), (first, ["A", "B"])):
            self.world.write("more.yml", text)
            self.reload(True)
            wait_for("the removal", lambda: self.rule_names() == left, alive=[self.vmalert])
            self.world.write("more.yml", whole)
            wait_for("the rules", lambda: self.rule_names() == ["A", "B", "C"], alive=[self.vmalert])
        self.expect_post(self.party)
        starts = {(a["labels"]["alertname"], a["startsAt"]) for post in self.party.accepted for a in post}
        self.assertEqual(len(starts), 3, starts)

    def test_only_returning_rules_are_loaded_without_a_signal(self):
        self.start(rules=self.RULES + "  - {alert: B, expr: up}\n")
        self.world.write("v.rules.yml", self.RULES)
        self.reload(True)
        wait_for("the removal", lambda: self.rule_names() == ["A"], alive=[self.vmalert])
        without_a = self.RULES.replace("alert: A", "alert: Draft") + "  - {alert: B, expr: up}\n"
        for text in (without_a, self.RULES + "  - {alert: Draft, expr: up}\n", "groups: ["):
            self.world.write("v.rules.yml", text)
            holds("the loaded rules", lambda: self.rule_names() == ["A"]
                  and self.vmalert.metric("vmalert_config_last_reload_successful") == 1, 6)

    def test_an_emptied_template_changes_no_label(self):
        self.start("-rule.templates=" + self.world.write("a.tmpl", '{{ define "own" }}db{{ end }}'),
                   rules=self.RULES.replace("up}", """up, labels: {team: '{{ template "own" . }}'}}"""))
        for text in ("", '{{ define "own" }}d'):
            self.world.write("a.tmpl", text)
            self.reload(False)
            self.expect_posts_to_go_on(self.party)
        self.assertEqual({a["labels"]["team"] for post in self.party.accepted for a in post}, {"db"})

    def test_an_unfinished_notifier_config_keeps_the_notifiers(self):
        whole = f"scheme: http\nstatic_configs:\n- targets:\n  - {self.party.address}\n"
        self.start(self.notifiers(whole))
        for lines in range(4):
            self.notifiers("".join(whole.splitlines(keepends=True)[:lines]))
            self.reload(False)
            self.expect_post(self.party)
            self.notifiers(whole)
            self.reload(True)

    def test_a_notifier_config_can_remove_all_notifiers(self):
        whole = {"static_configs": [{"targets": [self.party.address]}]}
        self.start(self.notifiers(whole))
        for config in ("{}", "static_configs: []", "file_sd_configs: []", "static_configs:\n- targets: []"):
            wait_for("the notifier", self.has_notifier, alive=[self.vmalert])
            self.notifiers(config)
            self.reload(True)
            wait_for("the removal", lambda: not self.has_notifier(), alive=[self.vmalert])
            self.notifiers(whole)
            self.reload(True)

    def test_the_periodic_check_loads_a_notifier_config_whose_ca_is_late(self):
        party, texts = self.mutual_tls()
        self.start(self.notifiers({"static_configs": [{"targets": [self.party.address]}]}), "-configCheckInterval=200ms")
        tls = self.tls_config({**texts, "ca_file": ""})
        self.notifiers({"static_configs": [{"targets": [f"https://{party.address}"], "tls_config": tls}]})
        self.reload(False)
        self.expect_post(self.party)
        self.tls_config(texts)
        self.expect_post(party)

    def test_an_unfinished_target_file_keeps_the_last_notifiers(self):
        whole = f"- targets:\n  - {self.party.address}\n"
        self.world.write("a.targets", whole)
        self.start(self.notifiers({"file_sd_configs": [{"files": ["*.targets"]}]}), "-promscrape.fileSDCheckInterval=100ms")
        self.expect_post(self.party)
        for text in ("", "- targets:\n", '[{"targets": ["'):
            self.world.write("a.targets", text)
            holds("the notifier", self.has_notifier, CACHE_SECONDS)
        for name, text in (("a.targets", "[]"), ("b.targets", "- targets: ['127.0.0.1:1']")):
            self.world.write("a.targets", whole)
            wait_for("the notifier", self.has_notifier, alive=[self.vmalert])
            self.world.write("a.targets", "- targets:\n")
            self.world.write(name, text)
            wait_for("the removal", lambda: not self.has_notifier(), alive=[self.vmalert])

    def test_a_notifier_keeps_its_token_and_certificates(self):
        party, texts = self.mutual_tls()
        party.authorization = "Bearer one"
        self.start(self.notifiers({"static_configs": [{"targets": [f"https://{party.address}"],
                                                       "tls_config": self.tls_config(texts),
                                                       "bearer_token_file": self.world.write("token", "one")}]}))
        self.expect_post(party)
        self.world.write("token", "")
        for cut in (half, lambda text: ""):
            self.tls_config({name: cut(text) for name, text in texts.items()})
            self.expect_posts_to_go_on(party)
        party.authorization = "Bearer two"
        self.world.write("token", "two")
        self.expect_posts_to_go_on(party)

    def test_the_server_keeps_its_certificate_until_the_new_pair_is_complete(self):
        port, new = free_port(), certificates.leaf(name="new", key="new")
        self.start(f"-httpListenAddr=127.0.0.1:{port}", "-tls=false,true",
                   "-tlsCertFile=" + self.world.write("cert", certificates.GOOD.pem),
                   "-tlsKeyFile=" + self.world.write("key", private_key("leaf")))

        def served():
            connection = http.client.HTTPSConnection("127.0.0.1", port, context=ssl._create_unverified_context())
            connection.connect()
            with connection.sock as tls:
                return tls.getpeercert(binary_form=True)

        for text in ("", half(new.pem), new.pem):
            self.world.write("cert", text)
            holds("the old certificate", lambda: served() == ssl.PEM_cert_to_DER_cert(certificates.GOOD.pem), 1.5)
        self.world.write("key", private_key("new"))
        wait_for("the new certificate", lambda: served() == ssl.PEM_cert_to_DER_cert(new.pem), alive=[self.vmalert])


if __name__ == "__main__":
    unittest.main()
