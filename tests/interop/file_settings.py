# SPDX-License-Identifier: Apache-2.0
"""Every flag and key that names a file, each with a set-up that uses it.

The keys come from the JSON schemas and the flags from the programs' help, which are both generated from their tables.
"""

import dataclasses
import json
import pathlib
import re
import sys

import certificates

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "reference"))
import flags_page  # noqa: E402

REFERENCE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference"
FILE = "@FILE@"  # stands for the path under test
LEAF = certificates.leaf(sans=("IP:127.0.0.1",))
CA, CERT, KEY = certificates.pem_file(certificates.ROOT), certificates.pem_file(LEAF), certificates.key_file("leaf")
PAIR = {"cert_file": CERT, "key_file": KEY}
RULES = "groups: [{name: g, rules: [{alert: A, expr: y}]}]"
PLAIN = {"route": {"receiver": "r"}, "receivers": [{"name": "r"}]}


@dataclasses.dataclass
class Setting:
    program: str
    name: str
    flags: dict  # a value that is a dict is written to a file


def merged(a, b):
    """`b` wins, and its `x_file` replaces `x`. Lists have one item."""
    if isinstance(a, list) and isinstance(b, list):
        return [merged(a[0], b[0])]
    if not isinstance(a, dict):
        return b
    return {**{k: v for k, v in a.items() if k + "_file" not in b}, **{k: merged(a.get(k), v) for k, v in b.items()}}


class Settings:
    def __init__(self, address):
        """`address` is an HTTPS server with the certificate LEAF. It stands for every other party, proxies included."""
        self.address, self.url = address, f"https://{address}/"
        url, api = self.url, {"api_url": self.url}
        oauth2 = {"client_id": "id", "client_secret": "s", "token_url": url}
        self.kinds = {
            **{kind: {"webhook_url": url} for kind in ("discord", "mattermost", "msteams", "msteamsv2")},
            "webhook": {"url": url}, "slack": api, "opsgenie": {**api, "api_key": "k"},
            "email": {"to": "a@example.test", "from": "b@example.test", "smarthost": address, "auth_username": "u"},
            "incidentio": {"url": url, "alert_source_token": "t"}, "pagerduty": {"url": url, "routing_key": "k"},
            "wechat": {**api, "api_secret": "s", "corp_id": "c"}, "victorops": {**api, "api_key": "k", "routing_key": "r"},
            "pushover": {"user_key": "u", "token": "t", "http_config": {"proxy_url": url}},
            "sns": {**api, "topic_arn": "t", "sigv4": {"region": "r", "access_key": "a", "secret_key": "s"}},
            "telegram": {**api, "bot_token": "t", "chat_id": 1}, "jira": {**api, "project": "p", "issue_type": "t"},
            "webex": {**api, "room_id": "r", "http_config": {"authorization": {"credentials": "c"}}},
            "rocketchat": {**api, "token": "t", "token_id": "i"}}
        self.required = {  # what a section needs beside the file
            "basic_auth": {"username": "u", "password": "p"}, "oauth2": oauth2, "auth_oauth2": oauth2, "smtp_auth_oauth2": oauth2,
            "tls_config": {**PAIR, "ca_file": CA}, "smtp_tls_config": PAIR, "tls_client_config": PAIR,
            "tls_server_config": {**PAIR, "client_ca_file": CA, "client_auth_type": "VerifyClientCertIfGiven"},
            "tracing": {"endpoint": address}, "webhook_outputs": {"url": url},
            "kafka_outputs": {"brokers": [address], "topic": "t"},
            "static_configs": {"targets": [address]}, "http_sd_configs": {"url": url},
            "kubernetes_sd_configs": {"role": "pod", "api_server": url},
            "consul_sd_configs": {"server": url.rstrip("/"), "tls_config": {"ca_file": CA}}}

    def keys(self, definitions, table, above=()):
        """Yields the path of each key that names a file, and a document that sets it."""
        for key, row in definitions[table]["properties"].items():
            inner = re.search(r'#/definitions/(?!variable)([^"]+)', json.dumps(row))
            is_list = "array" in row.get("type", "")
            if key.endswith("_file") or key in ("files", "templates"):
                yield [key], {key: [FILE] if is_list else FILE}
            elif inner and inner[1] not in above:
                for path, value in self.keys(definitions, inner[1], (*above, table)):
                    if key.endswith("_configs") and table == "receiver":
                        value = merged(self.kinds[key.removesuffix("_configs")], value)
                    value = merged(self.required.get(key), value)
                    yield [key, *path], {key: [value] if is_list else {"X-A": value} if "additionalProperties" in row else value}

    def of_schema(self, name):
        schema = json.loads((REFERENCE / "schemas" / f"{name}.json").read_text())
        return self.keys(schema["definitions"], schema["allOf"][0]["$ref"].rpartition("/")[2])

    @staticmethod
    def flags(program):
        return [name for command, name, text in flags_page.all_flags()
                if command == program and re.match(r"(Configuration file|File)\b", text)]

    def heir(self, global_key):
        """A receiver that inherits this key."""
        kind, _, key = global_key.partition("_")
        kind = {"http": "webhook", "smtp": "email"}.get(kind, kind)
        return {"receivers": [{kind + "_configs": [{k: v for k, v in self.kinds[kind].items() if k + "_file" != key}]}]}

    def of_alertmanager(self):
        def setting(name, flags):
            return Setting("alertmanager", name, {"--config.file": PLAIN, **flags})

        yield from (setting(flag, {flag: FILE}) for flag in self.flags("alertmanager"))
        for path, document in self.of_schema("alertmanager"):
            config = merged(merged(PLAIN, document), self.heir(path[1]) if path[0] == "global" else {})
            if path[-1].endswith("app_token_file"):  # it excludes api_url
                slack = config["receivers"][0]["slack_configs"][0]
                slack["app_url"] = slack.pop("api_url")
            features = {"--enable-feature": "event-recorder"} if path[0] == "event_recorder" else {}
            yield setting(".".join(path), {"--config.file": config, **features})
        for path, document in self.of_schema("web-config"):
            yield setting("--web.config.file:" + ".".join(path), {"--web.config.file": document})
        cluster = {"tls_server_config": self.required["tls_server_config"], "tls_client_config": self.required["tls_config"]}
        for side, keys in cluster.items():
            for key in (k for k in keys if k.endswith("_file")):
                yield setting(f"--cluster.tls-config:{side}.{key}",
                              {"--cluster.tls-config": merged(cluster, {side: {key: FILE}})})

    def of_vmalert(self):
        base = {"-rule": certificates.write(RULES), "-datasource.url": self.url}
        for flag in self.flags("vmalert"):
            client = flag.partition(".")[0]
            more = {} if flag == "-notifier.config" else {"-notifier.url": self.url}
            if client.startswith("-remote"):
                more[client + ".url"] = self.url
            if "tls" in flag:
                prefix = client + "." if "." in flag else "-"
                more |= {prefix + "tlsCertFile": CERT, prefix + "tlsKeyFile": KEY, "-tls": str(prefix == "-").lower()}
            if "passwordFile" in flag:
                more[client + ".basicAuth.username"] = "u"
            if "oauth2" in flag:
                more |= {client + ".oauth2.clientID": "id", client + ".oauth2.tokenUrl": self.url}
            yield Setting("vmalert", flag, {**base, **more, flag: FILE})
        for path, document in self.of_schema("notifiers"):
            config = merged({"scheme": "https", "static_configs": [self.required["static_configs"]]}, document)
            yield Setting("vmalert", "-notifier.config:" + ".".join(path), {**base, "-notifier.config": config})

    def all(self):
        return [*self.of_alertmanager(), *self.of_vmalert()]

    def good_content(self, name):
        rows = [("(ca_|CA)[fF]ile", certificates.ROOT.pem), ("[cC]ert_?[fF]ile", LEAF.pem),
                (r"\.key_file|KeyFile", pathlib.Path(KEY).read_text()), ("url_file", self.url), ("^-rule", RULES),
                ("^--config.file", json.dumps(PLAIN)), ("^--web.config.file", "{}"), ("templates", '{{ define "a" }}a{{ end }}'),
                ("^--cluster.tls-config", json.dumps({"tls_server_config": PAIR, "tls_client_config": PAIR})),
                ("^-notifier.config", json.dumps({"static_configs": [{"targets": [self.address]}]}))]
        return next((text for pattern, text in rows if re.search(f"({pattern})$", name)), "1")

    @staticmethod
    def wrong_content(name):
        is_key = re.search(r"(\.key_file|KeyFile)$", name)
        return pathlib.Path(certificates.key_file("other")).read_text() if is_key else "{{ wrong: ["
