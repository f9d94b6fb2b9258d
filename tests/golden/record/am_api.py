# SPDX-License-Identifier: Apache-2.0
"""The HTTP API: alerts, silences and their filters."""
import itertools
import json
import re
import time
from urllib.parse import urlencode

from am_matchers import OPS, for_api, silence
from am_routing import label_sets, matcher, routed_config
from rig import MINIMAL, MODES, Alertmanager, in_parallel, replaced, rfc3339, seconds, text, topic, without

ALERT = {"labels": {"alertname": "KilnHot"}}
HOT = {"name": "alertname", "op": "=", "value": "KilnHot"}
SILENCE = silence([HOT], startsAt="$now", endsAt="$now+3600")
UNKNOWN = "0badc0de-0000-4000-8000-000000000000"
CONFIG = {"route": {"receiver": "team", "group_by": ["alertname"]},
          "receivers": [{"name": "team", "labels": {"hall": "north"}}, {"name": "spare"}],
          "inhibit_rules": [{"source_matchers": ["alertname=Fire"], "target_matchers": ["alertname=KilnHot"]}]}


def with_times(body, now):
    return re.sub(r"\$now([+-]\d+)?", lambda m: rfc3339(now + int(m[1] or 0)), text(body))


def conversation(requests):
    """Times in responses become offsets from $now, and the ids of silences ${s0}, ${s1} and so on."""
    steps, ids = [], {}
    with Alertmanager(CONFIG) as am:
        now = time.time()
        for request in requests:
            line, *body = [request] if isinstance(request, str) else request
            method, path = line.replace(" ", " /api/v2/").split()
            step = {"method": method, "path": path}
            if body:
                step["body"] = {"$raw": body[0]} if isinstance(body[0], str) else body[0]
            step["status"], got = am.ask(*replaced([method, path, *(with_times(b, now) for b in body)], ids))
            if isinstance(got, dict) and "silenceID" in got and got["silenceID"] not in ids.values():
                step["save"] = {f"s{len(ids)}": "silenceID"}
                ids[f"${{s{len(ids)}}}"] = got["silenceID"]
            elif got != "":
                got = json.dumps(replaced(got, {value: name for name, value in ids.items()}))
                step["json"] = json.loads(
                    re.sub(r"20\d\d-[-\d]+T[\d:.]+Z", lambda m: "$now%+d" % round(seconds(m[0]) - now, -1), got)
                )
            steps.append(step)
            time.sleep(0.1)
    return {"config": text(CONFIG), "steps": steps}


def conversations():
    for change in [
        {},
        {"startsAt": "$now-600"},
        {"endsAt": "$now+900"},
        {"endsAt": "$now-60"},
        {"endsAt": "noon"},
        {"startsAt": "$now+90", "endsAt": "$now+60"},
        {"labels": {}},
        {"labels": {"a": "", "b": "c"}},
        {"labels": {"a": 1}},
        {"annotations": {"why": "<é>"}, "generatorURL": "http://rules.example/1"},
        {"generatorURL": "no url"},
        {"annotations": {"": "a"}},
        {"labels": None},
    ]:
        yield [("POST alerts", [{**ALERT, **change}, {"labels": {"alertname": "Other"}}]), "GET alerts"]
    yield [(f"POST {what}", body) for what in ("alerts", "silences") for body in ("", "[", "{}", "[]", "7")]
    yield [("POST alerts", [{**ALERT, "startsAt": "$now-600"}]), ("POST alerts", [{**ALERT, "annotations": {"a": "b"}}]),
           "GET alerts/groups", ("POST alerts", [{**ALERT, "endsAt": "$now-30"}]), "GET alerts", "GET alerts/groups"]
    yield [("POST alerts", [ALERT]), ("POST silences", SILENCE), "GET alerts", "DELETE silence/${s0}", "DELETE silence/${s0}",
           ("POST alerts", [{"labels": {"alertname": "Fire"}}]), "GET alerts", "GET silence/${s0}"]
    yield [("POST silences", without(SILENCE, key)) for key in SILENCE]
    yield [("POST silences", {**SILENCE, **change}) for change in [
        {"matchers": []}, {"matchers": [{"name": "a"}]}, {"id": UNKNOWN}, {"endsAt": "$now"},
        {"startsAt": "$now-90", "endsAt": "$now-60"}]]
    for starts, change in itertools.product(
        ["$now", "$now+600"],
        [
            {"startsAt": "$now+900", "annotations": {"ticket": "7"}},
            {"matchers": [for_api("a", "=~", "b+"), for_api("c", "!=", "")]},
        ],
    ):
        first = {**SILENCE, "startsAt": starts}
        yield [("POST silences", first), ("POST silences", {**first, "id": "${s0}", **change}), "GET silences"]
    yield [*(("POST silences", {**SILENCE, "startsAt": f"$now+{starts}", "endsAt": f"$now+{ends}"})
             for starts, ends in [(600, 700), (0, 900), (300, 800), (0, 500), (0, 100)]), "DELETE silence/${s4}", "GET silences"]
    yield ["GET receivers", "GET receivers?receiver_matchers=hall%3Dnorth", "GET receivers?receiver_matchers=%3D"]
    yield [f"GET silence/{UNKNOWN}", f"DELETE silence/{UNKNOWN}", "GET silence/7", "GET kilns", "PUT status"]
    yield [
        f"GET {path}?{query}" for path in ("alerts", "alerts/groups") for query in ("filter=%3D", "receiver=(", "active=maybe")
    ]


@topic("am-api")
def api(_):
    return in_parallel(conversation, conversations(), 4)


@topic("am-api-filter")
def filters(rng):
    def names(alerts):
        return [alert["labels"]["n"] for alert in alerts]

    for _ in range(4):
        config = {**routed_config(rng), "inhibit_rules": [{"source_matchers": ["job=kiln"], "target_matchers": ["job=wheel"]}]}
        alerts, silenced, queries = label_sets(rng, 10), {**SILENCE, "matchers": [for_api("shift", "=", "day")]}, []
        with Alertmanager(config) as am:
            am.post("silences", with_times(silenced, time.time()))
            am.fire(alerts)
            for path in ["alerts"] * 14 + ["alerts/groups"] * 6:
                choices = [("filter", matcher(rng)), ("filter", matcher(rng)), ("receiver", rng.choice(["r", "r1", "r[2-5]"]))]
                choices += [(state, "false") for state in ("active", "silenced", "inhibited")]
                target = f"/api/v2/{path}?{urlencode(rng.sample(choices, rng.randint(1, 2)))}"
                got = am.ask("GET", target)[1]
                queries.append({"path": target, "n": names(got)} if path == "alerts" else {"path": target, "groups": [
                    {"labels": g["labels"], "receiver": g["receiver"]["name"], "n": names(g["alerts"])} for g in got]})
        yield {"config": text(config), "alerts": [{"labels": a} for a in alerts], "silences": [silenced], "queries": queries}


@topic("am-alert-merge")
def merges(_):
    spans = itertools.combinations([-400, -300, -200, 200, 300], 2)
    with Alertmanager() as am:
        now = int(time.time())
        for i, (old, new) in enumerate(itertools.permutations(spans, 2)):
            if new[1] > 0 and any(old[0] < at < old[1] for at in new):  # others are not merged, or not listed
                for starts, ends in old, new:
                    am.post(
                        "alerts", [{"labels": {"n": str(i)}, "startsAt": rfc3339(now + starts), "endsAt": rfc3339(now + ends)}]
                    )
                got, = am.get("/api/v2/alerts", filter=f"n={i}")
                yield {
                    "a": {"starts_at": old[0], "ends_at": old[1], "updated_at": -1},
                    "b": {"starts_at": new[0], "ends_at": new[1], "updated_at": 0},
                    "result": {
                        "starts_at": seconds(got["startsAt"]) - now,
                        "ends_at": seconds(got["endsAt"]) - now,
                        "updated_at": 0,
                    },
                }


@topic("am-silence-rules")
def silence_rules(_):
    for mode in "classic", "utf8":
        with Alertmanager(flags=MODES[mode]) as am:
            am.fire([{"kiln": "hot"}])
            for op, (name, value) in itertools.product(OPS, [("kiln", "hot"), ("kiln", ""), ("hall", ".*"), ("größe", "(")]):
                given = {"matchers": [{"name": name, "op": op, "value": value}], "starts_at": 0, "ends_at": 3600}
                status, got = am.ask("POST", "/api/v2/silences", silence(given["matchers"]))
                error = "" if status == 200 else got.removeprefix("invalid silence: ")
                yield {"kind": "validate", "mode": mode, "silence": given, "error": error}
                if not error and mode == "utf8":
                    yield {"kind": "matches", "silence": given, "labels": {"kiln": "hot"},
                           "result": got["silenceID"] in am.get("/api/v2/alerts")[0]["status"]["silencedBy"]}


def lifecycle(operations, limit=0):
    """One operation a second. An operation is the number of a silence to expire, or (number or None, start, end, value)."""
    steps, ids = [], []
    with Alertmanager(MINIMAL, ["--data.retention=1h", f"--silences.max-silences={limit}"]) as am:
        start = int(time.time()) + 2
        for at, operation in enumerate(operations):
            time.sleep(start + at - time.time())
            if isinstance(operation, int):
                step = {"op": "expire", "id": f"$s{operation}"}
                status, got = am.ask("DELETE", f"/api/v2/silence/{ids[operation]}")
            else:
                old, starts, ends, value = operation
                given = {"matchers": [{**HOT, "value": value}], "starts_at": starts, "ends_at": ends, "comment": f"at {at}"}
                step = {"op": "set", "silence": {**given, "id": "" if old is None else f"$s{old}"}}
                status, got = am.ask("POST", "/api/v2/silences", silence(
                    given["matchers"], id="" if old is None else ids[old], comment=given["comment"],
                    startsAt=rfc3339(start + starts), endsAt=rfc3339(start + ends)))
                if status == 200 and got["silenceID"] not in ids:
                    step.update({"as": f"s{len(ids)}", "new": True})
                    ids.append(got["silenceID"])
            state = {f"s{ids.index(s['id'])}": {
                "matchers": [{**HOT, "value": s["matchers"][0]["value"]}], "comment": s["comment"],
                **{f"{key}_at": int(seconds(s[f"{key}At"])) - start for key in ("starts", "ends", "updated")},
                "expires_at": int(seconds(s["endsAt"])) - start + 3600} for s in am.get("/api/v2/silences")}
            steps.append({"at": at, **step, "error": "" if status == 200 else got, "state": state})
    return {"retention_s": 3600, "limits": {"max_silences": limit}, "steps": steps}


@topic("am-silence-lifecycle")
def lifecycles(_):
    return in_parallel(
        lambda given: lifecycle(*given),
        [
            [[(None, -50, 60, "a"), (0, 0, 90, "a"), (0, 0, 90, "b"), 1, 1]],
            [[(None, 30, 60, "a"), (0, 40, 70, "a"), (0, -5, 70, "a")]],
            [[(None, 30, 60, "a"), 0, (0, 30, 60, "a")]],
            [[(None, 0, 60, "a"), (0, 20, 60, "a")]],
            [[(None, 0, 60, "a"), (None, 0, 60, "b"), (0, 0, 80, "a"), (0, 0, 80, "c")], 1],
        ],
    )
