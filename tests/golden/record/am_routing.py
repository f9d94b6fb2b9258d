# SPDX-License-Identifier: Apache-2.0
"""Routes, groups, inhibition, time intervals, and when notifications are sent."""
import calendar
import json
import re
import time

from rig import MINIMAL, Alertmanager, Mock, in_parallel, lines, only, replaced, rfc3339, seconds, text, topic, wait_for

VALUES = {"job": ["kiln", "wheel"], "instance": ["a", "b", "ab"], "hall": ["north", 'sü"d'], "shift": ["day", "night"]}


def label_sets(rng, count):
    return [{"n": str(i), **{name: rng.choice(values) for name, values in VALUES.items() if rng.random() < 0.75}}
            for i in range(count)]


def matcher(rng):
    name, op = rng.choice(list(VALUES)), rng.choice(["=", "!=", "=~", "!~"])
    value = rng.choice(VALUES[name] + [""] + ([".+", "a|day|kiln", "n.*"] if "~" in op else []))
    return name + op + json.dumps(value, ensure_ascii=False)


def condition(rng, prefix=""):
    name = rng.choice(list(VALUES))
    return rng.choice([{f"{prefix}match": {name: rng.choice(VALUES[name])}}, {f"{prefix}match_re": {name: "[akn].*"}},
                       {f"{prefix}matchers": [matcher(rng)]}, {f"{prefix}matchers": [matcher(rng), matcher(rng)]}])


def routed_config(rng, inherits=0.0):
    names = []

    def route(depth):
        result = {**condition(rng), "continue": rng.random() < 0.5} if depth else {"group_wait": "1s"}
        if not depth or rng.random() >= inherits:
            names.append(f"r{len(names)}")
            result["receiver"] = names[-1]
        if rng.random() < 0.6:
            result["group_by"] = rng.choice([[], ["..."], rng.sample(list(VALUES), 1), rng.sample(list(VALUES), 2)])
        if depth < 2:
            result["routes"] = [route(depth + 1) for _ in range(rng.randint(0, 2) if depth else 3)]
        return result
    return {"route": route(0), "receivers": [{"name": name} for name in names]}


def after_firing(inputs, path):
    def ask(given):
        with Alertmanager(given[0]) as am:
            am.fire(given[1])
            return *given, am.get(path)
    return in_parallel(ask, inputs, 4)


def notifications(config, alerts):
    with Mock() as mock:
        receivers = [{**receiver, "webhook_configs": [{"url": mock.url}]} for receiver in config["receivers"]]
        with Alertmanager({**config, "receivers": receivers}) as am:
            am.fire(alerts)
            wait_for(lambda: len(mock.requests) == len(am.get("/api/v2/alerts/groups")))
    bodies = [json.loads(request.body) for request in mock.requests]
    return sorted(({**only(body, "receiver", "groupKey", "groupLabels"), "alerts": [alert["labels"] for alert in body["alerts"]]}
                   for body in bodies), key=text)


@topic("am-routing")
def routing(rng):
    for config, _, alerts in after_firing([(routed_config(rng, 0.3), label_sets(rng, 8)) for _ in range(15)], "/api/v2/alerts"):
        yield {"config": text(config),
               "tests": [{"labels": alert["labels"], "receivers": [r["name"] for r in alert["receivers"]]} for alert in alerts]}


@topic("am-groups")
def groups(rng):
    for config, alerts, got in after_firing(
        [(routed_config(rng), label_sets(rng, 6)) for _ in range(8)], "/api/v2/alerts/groups"
    ):
        yield {
            "config": text(config),
            "alerts": alerts,
            "groups": [
                {"receiver": g["receiver"]["name"], "labels": g["labels"], "alerts": [a["labels"] for a in g["alerts"]]}
                for g in got
            ],
        }


@topic("am-group-key")
def group_keys(rng):
    return in_parallel(lambda given: {"config": text(given[0]), "alerts": given[1], "notifications": notifications(*given)},
                       [(routed_config(rng), label_sets(rng, 5)) for _ in range(12)], 4)


@topic("am-alert-sort")
def order(rng):
    for alerts in label_sets(rng, 12), label_sets(rng, 12):
        yield {"alerts": alerts,
               "sorted": notifications({**MINIMAL, "route": {"receiver": "team", "group_wait": "1s"}}, alerts)[0]["alerts"]}


@topic("am-inhibit")
def inhibition(rng):
    def rule():
        return {**condition(rng, "source_"), **condition(rng, "target_"), "equal": rng.sample(list(VALUES), rng.randrange(3))}

    inputs = [({**MINIMAL, "inhibit_rules": [rule(), rule()]}, label_sets(rng, 6)) for _ in range(20)]
    for config, alerts, got in after_firing(inputs, "/api/v2/alerts"):
        yield {"rules": config["inhibit_rules"], "alerts": [{"labels": labels, "starts_at": 0} for labels in alerts],
               "checks": [{"labels": alert["labels"], "muted": bool(alert["status"]["inhibitedBy"])} for alert in got]}


def interval_near(rng, now):
    """Upstream judges only the present, so the bounds lie around it."""
    zone, offset = rng.choice([("UTC", 0), ("Asia/Kathmandu", 5.75), ("Pacific/Kiritimati", 14), ("Pacific/Pago_Pago", -11)])
    at = time.gmtime(now + offset * 3600)
    days = calendar.monthrange(at.tm_year, at.tm_mon)[1]

    def span(value, low, high, name=str):
        return [":".join(map(name, sorted(min(max(value + rng.randint(-1, 1), low), high) for _ in "ab")))]

    start = min(max(at.tm_hour * 60 + at.tm_min + rng.randint(-2, 1), 0), 1438)
    fields = {
        "times": [{"start_time": "%02d:%02d" % divmod(start, 60), "end_time": "%02d:%02d" % divmod(start + 2, 60)}],
        "weekdays": span((at.tm_wday + 1) % 7, 0, 6, lambda day: calendar.day_name[(day - 1) % 7]),
        "days_of_month": rng.choice([span(at.tm_mday, 1, 31), span(at.tm_mday - days - 1, -31, -1)]),
        "months": span(at.tm_mon, 1, 12, rng.choice([str, calendar.month_name.__getitem__])), "years": span(at.tm_year, 0, 9999)}
    return [{"location": zone, **only(fields, *rng.sample(list(fields), rng.randint(1, 2)))}]


def muted_routes(rng, kinds, per_route):
    wait_for(lambda: time.time() % 60 < 45)
    now = time.time()
    named = [{f"t{i}-{k}": interval_near(rng, now) for k in range(per_route)} for i in range(len(kinds))]
    routes = [{"receiver": f"r{i}", "continue": True, f"{kind}_time_intervals": list(named[i])} for i, kind in enumerate(kinds)]
    with Alertmanager({"route": {"receiver": "r0", "group_wait": "0s", "routes": routes},
                       "receivers": [{"name": route["receiver"]} for route in routes],
                       "time_intervals": [{"name": k, "time_intervals": v} for some in named for k, v in some.items()]}) as am:
        am.fire([{"a": "b"}])
        time.sleep(2)
        muted = {g["receiver"]["name"]: g["alerts"][0]["status"]["mutedBy"] for g in am.get("/api/v2/alerts/groups")}
    assert time.time() // 60 == now // 60
    return [{"kind": kind, "intervals": {k: text(v) for k, v in named[i].items()}, "names": list(named[i]), "now": rfc3339(now),
             "muted_by": muted[f"r{i}"]} for i, kind in enumerate(kinds)]


@topic("am-timeinterval-mutes")
def mutes(rng):
    return muted_routes(rng, ["mute", "active"] * 6, 2)


@topic("am-timeinterval")
def intervals(rng):
    for case in muted_routes(rng, ["mute"] * 100, 1):
        yield {"intervals": case["intervals"].popitem()[1], "contains" if case["muted_by"] else "excludes": [case["now"]]}
    odd = [{"times": [{"start_time": start, "end_time": end}]}
           for start, end in [("9:00", "10:00"), ("10:00", "10:00"), ("10:00", "24:01"), ("10:60", "11:00"), ("", "11:00")]]
    odd += [{"days_of_month": [days]} for days in "0 32 -32 5:3 -2:4 -1:-3 1:32 1:2:3 x".split()]
    odd += [{"weekdays": ["payday"]}, {"months": ["may:march"]}, {"years": ["2031:2030"]}, {"location": "Mars/Olympus"}]
    with Alertmanager() as am:
        for interval in odd:
            _, error = am.load({**MINIMAL, "time_intervals": [{"name": "a", "time_intervals": [interval]}]})
            yield {"intervals": text([interval]), **({"error": error} if error else {})}


# One word for each second: +a fires the alert a, and -a resolves it. A capital letter is in another group; s inhibits a.
STORIES = """
    +a
    +a +b . -a . -b
    +a -a . . +a
    +a +A +b -A . -a
    +s +a . -s
    +a +a . +a +b"""


def timeline(story, send_resolved):
    config = {"route": {"receiver": "team", "group_by": ["g"], "group_wait": "500ms", "group_interval": "2s",
                        "repeat_interval": "5s"},
              "receivers": [{"name": "team", "webhook_configs": [{"url": "${hook}", "send_resolved": send_resolved}]}],
              "inhibit_rules": [{"source_matchers": ["n=s"], "target_matchers": ["n=a"]}]}
    actions = []
    with Mock() as mock, Alertmanager(replaced(config, {"${hook}": mock.url})) as am:
        start = time.time() + 2
        for at, word in enumerate(story.split()):
            if word != ".":
                time.sleep(start + at - time.time())
                labels, ends = {"n": word[1], "g": str(word[1].isupper())}, word[0] == "-"
                am.post("alerts", [{"labels": labels, **({"endsAt": rfc3339(start + at)} if ends else {})}])
                actions.append({"op": "push", "at": at, "alerts": [{"labels": labels, **({"ends": at} if ends else {})}]})
        time.sleep(start + 8.9 - time.time())  # RECORDED_S of the runner
    seen = []
    for request in mock.requests:
        body = json.loads(request.body)
        seen.append({"at": round(request.at - start, 1), "groupKey": body["groupKey"], "alerts": [
            {"labels": a["labels"], "starts": round(seconds(a["startsAt"]) - start, 1),
             **({"ends": round(seconds(a["endsAt"]) - start, 1)} if a["status"] == "resolved" else {})} for a in body["alerts"]]})
    return {"config": text(config), "actions": actions, "tolerance_s": 0.4, "notifications": {"hook": seen}}


@topic("am-timeline")
def timelines(_):
    return in_parallel(lambda given: timeline(*given), [(story, on) for story in lines(STORIES) for on in (True, False)], 6)


@topic("am-route-ids")
def route_ids(rng):
    """A trace has the id of each route that gets an alert. Each level tests labels of its own, so every route gets one."""
    def tree(depth):
        a, b = f"a{depth}", f"b{depth}"
        forms = [{"match": {b: "x", a: "x"}}, {"match_re": {a: "x|y"}}, {"matchers": [f'{a}=~"x|/"', f'{b}!="ü\\""']},
                 {"matchers": [f"{a}=x"], "match": {b: "x"}}]
        return [{**rng.choice(forms), "continue": True, "routes": tree(depth + 1)} for _ in range(rng.randint(1, 3))
                ] if depth < 3 else []

    def seen():
        return {value[:size[0]].decode() for request in mock.requests
                for size, value in re.findall(rb"(?s)\x11alerting\.route\.id\x12.\n(.)(?=(.{1,127}))", request.body)}

    for _ in range(6):
        config = {**MINIMAL, "route": {"receiver": "team", "routes": tree(0)}}
        with Mock() as mock:
            tracing = {"client_type": "http", "endpoint": mock.address, "insecure": True, "sampling_fraction": 1}
            with Alertmanager({**config, "tracing": tracing}) as am:
                am.fire({"n": "1", **{f"{name}{i}": "x" for name in "ab" for i in range(depth)}} for depth in range(4))
                wait_for(lambda: len(seen()) == text(config).count('"routes"'))
        yield {"config": text(config), "ids": sorted(seen())}
