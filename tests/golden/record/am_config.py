# SPDX-License-Identifier: Apache-2.0
"""Configurations: whether they load, the error if not, and how /api/v2/status prints them. No alert is posted."""
import re

import yaml

from integrations import EMAIL, FROM_FILE, OPTIONAL, REQUIRED, own
from rig import MINIMAL, MODES, Alertmanager, Exited, Mock, lines, only, replaced, text, topic, without

TLS = {"server_name": "kiln.example", "insecure_skip_verify": True, "min_version": "TLS12", "max_version": "TLS13"}
SECRETS = """smtp_auth_password smtp_auth_secret slack_api_url opsgenie_api_key wechat_api_secret victorops_api_key
    telegram_bot_token rocketchat_token rocketchat_token_id mattermost_webhook_url""".split()
PLAIN = """jira_api_url slack_app_url pagerduty_url opsgenie_api_url wechat_api_url victorops_api_url telegram_api_url
    webex_api_url rocketchat_api_url smtp_from smtp_hello smtp_auth_username smtp_auth_identity wechat_api_corp_id""".split()
TOP = """
    route: null
    route: {}
    route: {receiver: nobody}
    route: {receiver: team, continue: true}
    route: {receiver: team, matchers: [a=b]}
    route: {receiver: team, match: {a: b}}
    route: {receiver: team, mute_time_intervals: [night]}
    route: {receiver: team, active_time_intervals: [night]}
    receivers: [{name: team}, {name: team}]
    receivers: [{name: team}, {}]
    receivers: [{name: team, labels: {hall: north}}]
    receivers: [{name: team, pigeon_configs: []}]
    kilns: 3
    tracing: {endpoint: 'traces.example:1', client_type: http, sampling_fraction: 0.25, insecure: true, timeout: 3s}
    tracing: {endpoint: 'traces.example:1', compression: gzip, headers: {X-A: {values: [b]}}, tls_config: {server_name: a}}
    tracing: {endpoint: 'traces.example:1', client_type: pigeon}
    tracing: {endpoint: 'traces.example:1', compression: clay}
    tracing: {insecure: true}
    templates: [/nowhere/*.tmpl]
    global: {resolve_timeout: soon}
    global: {slack_app_token: a}
    {global: {opsgenie_api_url: '${url}/no-slash'}, receivers: [{name: team, opsgenie_configs: [{api_key: k}]}]}
    global: {slack_app_token: a, slack_app_token_file: /b}
    global: {slack_app_token: a, slack_api_url: '${url}/'}
    time_intervals: [{name: a}, {name: a}]
    time_intervals: [{time_intervals: []}]
    mute_time_intervals: [{time_intervals: []}]
    {time_intervals: [{name: a}], mute_time_intervals: [{name: a}]}
    time_intervals: [{name: a, time_intervals: [{times: [{start_time: '06:30', end_time: '24:00'}], location: Asia/Tokyo}]}]
    time_intervals: [{name: a, time_intervals: [{weekdays: ['Monday:friday', sunday], days_of_month: ['2:-3']}]}]
    mute_time_intervals: [{name: a, time_intervals: [{months: ['march:may', '11'], years: ['2031:2033']}]}]
    inhibit_rules: [{name: n, source_matchers: [a=b], target_matchers: ['c=~"d|e"'], equal: [f, g]}]
    inhibit_rules: [{source_match: {a: b}, source_match_re: {c: d+}, target_match: {e: f}, target_match_re: {g: h+}}]
    inhibit_rules: [{source_match: {0a: b}}]
    inhibit_rules: [{target_match: {0a: b}}]
    inhibit_rules: [{target_match_re: {a: (}}]
    inhibit_rules: [{equal: ['']}]"""
ROUTES = """
    {group_by: [a, b], group_wait: 0s, group_interval: 90s, repeat_interval: 36h, continue: true}
    {match: {a: b}, match_re: {c: d.*}, matchers: ['{z!=y, e!~"f"}']}
    group_by: ['...']
    group_by: []
    group_by: ['...', a]
    group_by: [a, a]
    group_by: [größe]
    matchers: ['größe=1']
    group_interval: 0s
    repeat_interval: 0s
    receiver: nobody
    match: {a-b: c}
    match_re: {a: '['}
    mute_time_intervals: [night]
    active_time_intervals: [night]"""
HTTP = """
    {basic_auth: {username: u, password: p}, follow_redirects: false, enable_http2: false}
    basic_auth: {username_file: /u, password_file: /p}
    basic_auth: {username: u, username_file: /u}
    basic_auth: {password: p, password_file: /p}
    authorization: {type: Key, credentials_file: /c}
    authorization: {type: basic}
    authorization: {credentials: c, credentials_file: /c}
    bearer_token_file: /t
    {bearer_token: t, bearer_token_file: /t}
    {bearer_token: t, basic_auth: {username: u}}
    {bearer_token: t, authorization: {credentials: c}}
    {basic_auth: {username: u}, authorization: {credentials: c}}
    oauth2: {client_id: i, client_secret: s, token_url: '${url}/', scopes: [a, b], endpoint_params: {c: d}}
    oauth2: {client_id: i, client_secret: s, client_secret_file: /s, token_url: '${url}/'}
    oauth2: {client_id: i, token_url: '${url}/', iss: a, audience: b, claims: {c: d}, client_certificate_key_id: e}
    oauth2: {client_id: i, token_url: '${url}/', client_certificate_key_file: /k, signature_algorithm: RS384, grant_type: g}
    oauth2: {client_id: i, token_url: '${url}/', client_certificate_key: k, client_secret_ref: r}
    {basic_auth: {username_ref: u, password_ref: p}, tls_config: {ca_ref: a, cert_ref: c, key_ref: k}}
    authorization: {credentials_ref: r}
    oauth2: {client_id: i}
    oauth2: {token_url: '${url}/'}
    {proxy_url: '${url}', no_proxy: a.example, proxy_connect_header: {A: [b]}}
    {proxy_url: '${url}', proxy_from_environment: true}
    no_proxy: a.example
    proxy_connect_header: {A: [b]}
    http_headers: {X-A: {values: [v], secrets: [s], files: [/f]}}
    http_headers: {Host: {values: [v]}}
    tls_config: {ca_file: /a, cert_file: /c, key_file: /k}
    tls_config: {ca: a, cert: c, key: k}
    tls_config: {ca: a, ca_file: /a}
    tls_config: {cert_file: /c}
    tls_config: {key_file: /k}
    tls_config: {min_version: TLS9}"""
SETTINGS = """
    email: {headers: {subject: a, SUBJECT: b}}
    email: {threading: {enabled: true, thread_by_date: hourly}}
    email: {threading: {enabled: true, thread_by_date: daily}, headers: {references: a}}
    email: {threading: {enabled: true, thread_by_date: daily}, force_implicit_tls: true, auth_secret: s, auth_password: p}
    jira: {api_type: mainframe}
    mattermost: {fields: [{title: a}]}
    opsgenie: {responders: [{type: team}]}
    opsgenie: {responders: [{name: a, type: guild}]}
    pagerduty: {service_key: a, service_key_file: /a}
    pushover: {html: true, monospace: true}
    slack: {fields: [{title: a}]}
    slack: {fields: [{value: a}]}
    slack: {actions: [{text: a}]}
    slack: {actions: [{type: a}]}
    slack: {actions: [{type: a, text: b}]}
    slack: {actions: [{type: a, text: b, name: c, confirm: {title: d}}]}
    slack: {app_token: a}
    slack: {update_message: true}
    sns: {phone_number: '+15550100'}
    sns: {sigv4: {access_key: a}}
    sns: {use_aws_http_client: true, topic_arn: '', target_arn: t}
    sns: {sigv4: {access_key: a, secret_key: b, profile: c, role_arn: d, external_id: e, use_fips_sts_endpoint: true}}
    sns: {sigv4: {access_key: a, secret_key: b, service_name: c}}
    slack: {api_url: null, app_token_file: /t, app_url: '${url}/app'}
    jira: {summary: {template: a, enable_update: false}}
    email: {auth_password_file: /p, auth_secret_file: /s}
    telegram: {parse_mode: TeX}
    victorops: {custom_fields: {entity_id: a}}
    wechat: {message_type: song}"""


def receiver(name, settings):
    return {"receivers": [{"name": "team", f"{name}_configs": [settings]}]}


def routes():
    return [{"route": {"receiver": "team", "routes": [yaml.safe_load(line)]}} for line in lines(ROUTES)]


def changes():
    yield from map(yaml.safe_load, lines(TOP))
    yield from routes()
    yield from ({"global": {"http_config": yaml.safe_load(line)}} for line in lines(HTTP))
    yield from ({"global": {key: "${url}/", f"{key}_file": "/f"}} for key in SECRETS)
    needed = {**REQUIRED, "email": EMAIL}
    for name, required in needed.items():
        yield receiver(name, required)
        yield receiver(name, {**required, **OPTIONAL.get(name, own("hello html text auth_username auth_identity"))})
        yield from (receiver(name, without(required, key)) for key in required)
        yield from (receiver(name, {**required, f"{key}_file": "/f"}) for key in FROM_FILE.get(name, "").split())
    for line in lines(SETTINGS):
        (name, settings), = yaml.safe_load(line).items()
        yield receiver(name, {**needed[name], **settings})
    heirs = {f"{name}_configs": [only(needed[name], "to", "project", "issue_type", "routing_key", "chat_id")]
             for name in "email jira mattermost opsgenie pagerduty rocketchat slack telegram victorops wechat".split()}
    shared = {
        **{key: f"${{url}}/{key}/" for key in PLAIN},
        "resolve_timeout": "7m",
        "smtp_smarthost": "${smtp}",
        "smtp_require_tls": False,
        "smtp_force_implicit_tls": True,
        "smtp_tls_config": TLS,
        "http_config": {"tls_config": TLS},
    }
    files = {f"{key}_file": f"/{key}" for key in SECRETS}
    readable = {"rocketchat_token_file": "/dev/null", "rocketchat_token_id_file": "/dev/./null"}
    for secrets in {key: "${url}/" for key in SECRETS}, files, {**files, **readable}:
        yield {"global": {**shared, **secrets}, "receivers": [{"name": "team", **heirs}]}


@topic("am-config")
def configs(_):
    for mode, inputs in ("fallback", changes()), ("classic", routes()[6:8]):
        with Mock() as collector, Alertmanager(flags=MODES[mode]) as am:
            def load(config):  # traces are the only thing that is sent
                result = am.load(config.replace("traces.example:1", collector.address))
                return replaced(result, {collector.address: "traces.example:1"})

            for change in inputs:
                config = text(replaced({**MINIMAL, **change}, {"${url}": "http://kiln.example", "${smtp}": "kiln.example:25"}))
                printed, error = load(config)
                if error:
                    yield {"mode": mode, "text": config, "verdict": "bad", "error": error}
                else:  # the defaults of `global` need not stand in every case
                    yield {"mode": mode, "text": config, "verdict": "good", "print_is_rejected": bool(load(printed)[1]),
                           "printed_end": printed if "global" in change else printed[printed.index("\nroute:"):]}


def global_values(key, values):
    """Yields each value, how it is printed, and its error."""
    with Alertmanager() as am:
        for value in values:
            printed, error = am.load({**MINIMAL, "global": {key: value}})
            yield value, printed and yaml.safe_load(printed)["global"].get(key, ""), error


@topic("am-url")
def urls(_):
    values = [
        "http://kiln.example",
        "HTTPS://Kiln.example:8/a b?c=d#e",
        "http://[::1]:9/%7e",
        "kiln.example",
        "ftp://kiln.example",
        "http:///path",
        "http://kiln.example/%zz",
        "http://kiln example",
        "://",
        "http://kiln.example:port",
    ]
    for value, printed, error in global_values("pagerduty_url", values):
        yield {"type": "url", "format": "yaml", "in": f'"{value}"', **({"error": error} if error else {"out": printed})}


@topic("am-hostport")
def hostports(_):
    values = ["kiln.example:587", "kiln:smtp", ":25", "[::1]:465", "kiln", "kiln:", "a:b:c", "[::1"]
    for value, printed, error in global_values("smtp_smarthost", values):
        host, _, port = (printed or "").rpartition(":")
        yield {
            "in": f'"{value}"',
            **({"error": True} if error else {"host": host.strip("[]"), "port": port, "json": f'"{printed}"'}),
        }


@topic("durations")
def durations(rng):
    units = "y w d h m s ms".split()
    values = ["0", "7", "-1s", "1.5h", "3s2m", "1h1h", "4us", "s", "1 m", "1H", "293y", "292y", "14d", "365d", "86400000ms"]
    values += ["".join(f"{rng.randrange(130)}{unit}" for unit in units if rng.random() < 0.4) for _ in range(25)]
    for value, printed, error in global_values("resolve_timeout", values):
        yield {"kind": "prometheus", "in": value, **({"error": error} if error else {"printed": printed})}


@topic("am-misc")
def flags_and_limits(rng):
    for value in "classic-mode", "receiver-name-in-metrics,utf8-strict-mode", "classic-mode,utf8-strict-mode", "kilns":
        try:
            with Alertmanager(flags=[f"--enable-feature={value}"]):
                yield {"kind": "features", "value": value}
        except Exited as log:
            yield {"kind": "features", "value": value, "error": re.search('"err":"(.*?)"', str(log))[1]}
    for capacity in 1, 3:
        with Alertmanager(flags=[f"--alerts.per-alertname-limit={capacity}"]) as am:
            steps = []
            for key in rng.choices("abcde", k=8):
                am.post("alerts", [{"labels": {"alertname": "n", "key": key}}])
                held = [alert["labels"]["key"] for alert in am.get("/api/v2/alerts")]
                steps.append({"key": key, "expires_in_s": 300, "ok": key in held})
            yield {"kind": "bucket", "capacity": capacity, "steps": steps, "left": held}
