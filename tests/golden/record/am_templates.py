# SPDX-License-Identifier: Apache-2.0
"""The template functions and data of both programs. tests/unit/base/text/recorded has the language itself."""
from rig import in_parallel, lines, run, topic
from vmalert import ALERT, NOTIFY, evaluated, group, vector, vmalert

LABELS = {"alertname": "KilnHot", "hall": "<north> é", "a": "1"}
DATA = {"receiver": "team/ä", "status": "firing", "externalURL": "http://am.example", "groupLabels": {"a": "1"},
        "commonLabels": LABELS, "commonAnnotations": {}, "alerts": [
            {"status": status, "labels": {"severity": "warning"}, "annotations": {"why": "a&b"}, "fingerprint": "0a",
             "startsAt": "2021-07-08T09:10:11.5Z", "endsAt": "2021-07-08T12:00:00+02:00", "generatorURL": "http://rules.example"}
            for status in ("firing", "resolved")]}
TEXTS = ['""', '"éa o\'neil_x-RAY 3rd"', r'" <a b=\"c\">&/?+%41\\\r\n"']
NUMBERS = "0 1 -0.00042 59.5 999.99 1024 -3725 90061.25 1.7e9 3e27".split() + ['"12.5"', '"NaN"', '"warm"']
BOTH = lines(r"""
    match "^k.l" "kiln"
    match "x" "kiln"
    match "(" "kiln"
    reReplaceAll "(?P<a>k)(i*)" "${2}$a$$" "kiln kk"
    reReplaceAll "x*" "-" "éax"
    gt now.Year 2000""")
ALERTMANAGER = BOTH + [
    f"{name} {value}" for name in "toUpper toLower title trimSpace urlUnescape toJson".split() for value in TEXTS
]
ALERTMANAGER += [f"humanizeDuration {number}" for number in NUMBERS if number != "3e27"] + lines("""
    urlUnescape "%zz"
    stringSlice "a" "b" | join "+"
    append (list 1 "a") 2.5 nil | toJson
    dict "b" 1 "a" (list) | toJson
    dict "a"
    dict 1 2
    .CommonLabels.SortedPairs
    .CommonLabels.SortedPairs.Values
    (.CommonLabels.Remove .GroupLabels.Names).Names
    .CommonLabels.absent
    .CommonLabels
    .Absent
    .Alerts.Resolved | toJson
    .Alerts.Firing
    (index .Alerts 0).StartsAt | date "Mon 2 Jan 06 3:04:05.00PM MST"
    (index .Alerts 0).StartsAt | tz "Australia/Adelaide"
    (index .Alerts 0).StartsAt | tz "Mars/Olympus"
    (index .Alerts 0).EndsAt.Sub (index .Alerts 0).StartsAt
    gt (since (index .Alerts 0).StartsAt).Hours 24.0
    template "__subject" .
    template "__alertmanagerURL" .
    template "jira.default.priority" .
    template "pagerduty.default.instances" .Alerts""")
HTML = [
    "{{ .CommonLabels.hall }} {{ .CommonLabels.hall | safeHtml }}",
    '<a href="{{ "tel:1" }}"><a href="{{ safeUrl "tel:1" }}">',
    '<a href="/?q={{ .CommonLabels.hall }}" onclick="f({{ .GroupLabels }})">',
]
VMALERT = BOTH[:-1] + [f"{name} {value}" for value in TEXTS for name in """
    title toUpper toLower crlfEscape quotesEscape jsonEscape htmlEscape pathEscape queryEscape safeHtml""".split()]
VMALERT += [f"{name} {number}" for name in "humanize humanize1024 humanizePercentage".split() for number in NUMBERS]
VMALERT += [
    f"{name} {number}" for name in "humanizeDuration humanizeTimestamp toTime".split() for number in NUMBERS if number != "3e27"
]
VMALERT += [
    f'{name} "{host}"' for name in ("stripPort", "stripDomain") for host in "a.b.example:80 a.b 192.0.2.1:80 [::1]:80".split()
]
VMALERT += [f'{name} "{duration}"' for name in ("parseDuration", "parseDurationTime") for duration in ("1d1.5h", "90", "soon")]
VMALERT += "$value $labels.hall $labels.absent $expr $externalLabels $externalURL $alertID $groupID $activeAt $for $type".split()
VMALERT += "$isPartial .Value .Labels.hall .Interval externalURL pathPrefix".split() + lines("""
    formatTime "2006-002 15h" 1.7e9
    now | printf "%T"
    args 1 "b"
    query "two" | first | value
    query "two" | sortByLabel "kiln" | first | label "kiln"
    query "two" | first | strvalue
    query "none" | first""")
RESULTS = {"heat": [{"labels": {"hall": "north"}, "value": 1234567.5}], "none": [],
           "two": [{"labels": {"kiln": "b", "__name__": "two"}, "value": 2}, {"labels": {"kiln": "a"}, "value": 3}]}


def rendered(engine, template):
    result = run("amtool", "template", "render", "--template.glob=none", "--template.data=data", f"--template.type={engine}",
                 f"--template.text={template}", files={"data": DATA, "none": ""})
    case = {"functions": "alertmanager", "engine": engine, "template": template}
    if " ." in template:
        case.update(data_type="alertmanager", data=DATA)
    if result.returncode:
        return {**case, "error": True, "error_text": result.stderr.partition("error: ")[2].strip()}
    return {**case, "expect": result.stdout}


@topic("templates", "amtool")
def notification_templates(_):
    inputs = [("text", "{{ %s }}" % action) for action in ALERTMANAGER] + [("html", template) for template in HTML]
    return in_parallel(lambda given: rendered(*given), inputs, 2)


@topic("vm-templates", "vmalert")
def rule_templates(_):
    templates, url = ["[{{ %s }}]" % action for action in VMALERT], "http://rules.example/sub"
    flags = [NOTIFY, "-rule.validateTemplates=false", f"-external.url={url}", "-external.label=site=shed"]
    rules = [{**ALERT, "alert": f"A{i}", "for": "90s", "annotations": {"a": template}} for i, template in enumerate(templates)]
    with vmalert([group(*rules)], flags, lambda request: vector(RESULTS[request.query["query"]])) as (server, _):
        alerts = [rule["alerts"][0] for rule in evaluated(server)[0]["rules"]]
    for template, alert in zip(templates, alerts):
        case, got = {"functions": "vmalert", "template": template, "data": {"external_url": url}}, alert["annotations"]["a"]
        if template.startswith(("[{{ $", "[{{ .", "[{{ query ")):
            case["data"].update({**RESULTS["heat"][0], "expr": "heat", "for": "90s", "interval": "1m", "type": "prometheus",
                                 "external_labels": {"site": "shed"}, "alert_id": alert["id"], "group_id": alert["group_id"],
                                 "active_at": alert["activeAt"], "query": RESULTS})
        yield {**case, **({"expect": got} if got.startswith("[") else {"error": True})}
