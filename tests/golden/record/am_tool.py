# SPDX-License-Identifier: Apache-2.0
"""amtool against a mock: its requests, output and exit status."""
import json
import shlex
from urllib.parse import parse_qsl

from am_matchers import OPS, for_api
from rig import Mock, lines, replaced, run, text, topic

ID = "c1a70000-0000-4000-8000-000000000001"
TIMES = {"startsAt": "2091-02-03T04:05:06.000Z", "endsAt": "2091-02-04T04:05:06.000Z", "updatedAt": "2021-02-03T04:05:07.000Z"}
SILENCE = {"id": ID, "matchers": [for_api(f"m{i}", op, "hot") for i, op in enumerate(OPS)], "createdBy": "potter",
           "comment": "glaze firing", "status": {"state": "pending"}, **TIMES}
EXPIRED = {**SILENCE, "id": ID[:-1] + "2", "createdBy": "helper", "endsAt": TIMES["updatedAt"], "status": {"state": "expired"}}
ALERT = {"labels": {"alertname": "KilnHot", "hall": "north"}, "annotations": {"summary": "1300 °C"}, "fingerprint": "0a", **TIMES,
         "generatorURL": "http://rules.example", "receivers": [{"name": "team"}],
         "status": {"state": "active", "silencedBy": [], "inhibitedBy": [], "mutedBy": []}}
CONFIG = {"route": {"receiver": "team", "routes": [
    {"receiver": "north", "matchers": ["hall=north"], "continue": True, "routes": [{"match_re": {"shift": "n.*"}}]},
    {"matchers": ["job!=wheel"]}]}, "receivers": [{"name": "team"}, {"name": "north"}]}
STATUS = {"cluster": {"name": "one", "status": "ready", "peers": [{"name": "one", "address": "127.0.0.1:1"}]},
          "config": {"original": text(CONFIG)}, "uptime": TIMES["updatedAt"],
          "versionInfo": {key: key for key in "branch buildDate buildUser goVersion revision version".split()}}
CANNED = [{"method": method, "path": path, "status": 200, "body": text(body)} for method, path, body in [
    ("GET", "/alerts", [ALERT]), ("POST", "/alerts", ""), ("GET", "/silences", [SILENCE, EXPIRED]), ("GET", "/status", STATUS),
    ("POST", "/silences", {"silenceID": ID}), ("GET", ID, SILENCE), ("DELETE", ID, "")]]
FILES = {"am.yml": text(CONFIG), "bad.yml": "route: {}", "silences.json": text([SILENCE]), "data.json": '{"status":"<odd>"}',
         "kiln.tmpl": '{{ define "kiln" }}{{ .Status }}{{ end }}', "http.yml": "basic_auth: {username: potter, password: clay}"}
ADD = "silence add -a potter --start=2091-01-01T00:00:00Z"
COMMANDS = [f"{command} -o {form}" for command in ("alert", "silence", "cluster show") for form in ("simple", "extended", "json")]
COMMANDS += lines(f"""
    alert query KilnHot hall=~n.*
    alert query -s
    alert query -i -r team
    alert query -a -u --date.format=Jan-2
    alert --http.config.file=@http.yml
    alert add KilnHot hall=north --annotation=why=hot --generator-url=http://rules.example
    alert add a=b --start=2091-01-01T00:00:00Z --end=2091-01-02T00:00:00Z
    alert add a=~b
    alert add a=b --start=noon
    silence query --expired
    silence query -q KilnHot
    silence query --within=1h
    silence query --created-by=helper
    silence query --id={ID}
    {ADD} -c why KilnHot a!=b c=~d e!~f
    {ADD} -c why -d 2d a=b
    {ADD} -c why --end=2091-03-01T00:00:00Z a=b
    {ADD} -c why --end=2090-03-01T00:00:00Z a=b
    {ADD} -c why -d 0s a=b
    {ADD} -c why
    {ADD} a=b
    {ADD} --no-require-comment a=b
    silence expire {ID}
    silence expire
    silence update {ID} -d 3h -c longer
    silence update {ID} --start=2091-01-01T00:00:00Z --end=2091-01-05T00:00:00Z
    silence import @silences.json
    silence import -f @silences.json
    config show
    config routes show
    config routes test --config.file=@am.yml hall=north
    config routes test --tree hall=north shift=night
    config routes test --verify.receivers=north job=wheel
    check-config @am.yml
    check-config @bad.yml
    template render --template.glob=@kiln.tmpl --template.data=@data.json --template.text='{{{{ template "kiln" . }}}}'
    template render --template.glob=@kiln.tmpl --template.data=@data.json --template.type=html --template.text={{{{.Status}}}}""")


def respond(request):
    return next((200, c["body"]) for c in CANNED if c["method"] == request.method and request.path.endswith(c["path"]))


def case(command):
    args, files = shlex.split(command), {name: content for name, content in FILES.items() if f"@{name}" in command}
    with Mock(respond) as mock:
        result = run(
            "amtool", "--no-version-check", f"--alertmanager.url={mock.url}", *replaced(args, {"@": "././"}), files=files
        )
    requests = [{"method": r.method, "path": r.path, "query": sorted(parse_qsl(r.raw_query, True)),
                 "authorization": r.headers.get("Authorization"), **({"json": json.loads(r.body)} if r.body else {})}
                for r in mock.requests]
    output = (
        {"stdout_json": json.loads(result.stdout)} if "json" in args else {"stdout": result.stdout.replace("././", "${dir}/")}
    )
    return {"args": replaced(args, {"@": "${dir}/"}), "files": files, "requests": requests, "exit": result.returncode, **output,
            "error": result.stderr.partition("error: ")[2].strip()}


@topic("am-amtool", "amtool")
def commands(_):
    return {"canned": CANNED, "cases": map(case, COMMANDS)}
