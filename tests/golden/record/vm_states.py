# SPDX-License-Identifier: Apache-2.0
"""What rules make of a sequence of query results: alerts, notifications and written series, live and in a replay."""
import collections
import itertools
import time

from rig import only, replaced, rfc3339, run, seconds, topic, wait_for, without
from vmalert import ALERT, NOTIFY, WRITE, WRITE_REQUEST, Backend, evaluated, group, success, vector, vmalert
from wire import decode

REPLAY_START = 1765440000


def results(rng, *patterns):
    """A pattern has a character for each evaluation: x if its series is in the result."""
    return [[{"labels": {"__name__": "heat", "kiln": f"k{i}"}, "value": rng.randrange(-4, 40) / 4}
             for i, mark in enumerate(column) if mark == "x"] for column in zip(*patterns)]


def pattern(rng, length):
    return "".join(rng.choices("xx.", k=length))


def evaluate(rules, sequences, flags=()):
    """Evaluates each rule on whole seconds, and yields its steps and the posts of its alerts."""
    times = collections.defaultdict(list)

    def on_query(request):
        i = int(request.query["query"][1:])
        times[i].append(int(seconds(request.query["time"])))
        return vector(sequences[i][len(times[i]) - 1], times[i][-1]) if len(times[i]) <= len(sequences[i]) else (503, "over")

    groups = [group({**rule, "expr": f"q{i}"}, name=f"g{i}", interval="1s", eval_offset="0s") for i, rule in enumerate(rules)]
    with vmalert(groups, [NOTIFY, *WRITE, *flags], on_query) as (_, mock):
        wait_for(lambda: all(len(times[i]) > len(sequence) + 1 for i, sequence in enumerate(sequences)))
    for i, rule in enumerate(rules):
        name = rule.get("alert") or rule["record"]
        samples = [s for s in mock.samples() if name in s["labels"].values()]
        steps = [{"ts": ts, "data": data, "series": [s for s in samples if s["timestamp"] // 1000 == ts]}
                 for ts, data in zip(times[i], sequences[i])]
        yield steps, [(int(post.at), alert) for post in mock.posts for alert in post.alerts if name in alert["labels"].values()]


@topic("vm-alerting-random", "vmalert")
def alerting(rng):
    inputs = [(0, 2, ["x.xxx.x....x"]), (2, 2, ["xxx..xx....x"]), (2, 0, ["xx.xxxx..xxx"]), (0, 0, ["xx..x.x....."])]
    inputs += [(wait, keep, [pattern(rng, 10), pattern(rng, 10)]) for wait, keep in itertools.product([0, 1, 3], [0, 1])]
    rules = [{"alert": f"A{i}", "for": f"{wait}s", "keep_firing_for": f"{keep}s"} for i, (wait, keep, _) in enumerate(inputs)]
    for i, (steps, sent) in enumerate(evaluate(rules, [results(rng, *patterns) for *_, patterns in inputs])):
        for step in steps:
            step.update(now=step["ts"], sent=[
                {"labels": a["labels"], "start": int(seconds(a["startsAt"])), "end": int(seconds(a["endsAt"]))}
                for at, a in sent if at == step["ts"]])
        yield {"rule": {"alert": f"A{i}", "group": f"g{i}", "for_s": inputs[i][0], "keep_firing_for_s": inputs[i][1]},
               "interval_s": 1, "resolve_s": 4, "steps": steps}


@topic("vm-recording-random", "vmalert")
def recording(rng):
    rules = [
        {"record": f"kiln:r{i}", "labels": labels}
        for i, labels in enumerate([{}, {"hall": "north"}, {"kiln": "k0"}, {"hall": ""}])
    ]
    sequences = [results(rng, pattern(rng, 6), pattern(rng, 6)) for _ in rules]
    return [{"rule": rule, "steps": steps} for rule, (steps, _) in zip(rules, evaluate(rules, sequences))]


def once(rule, data, **keys):
    with vmalert([group(rule, **keys)], [NOTIFY, *WRITE], lambda request: vector(data)) as (server, mock):
        return evaluated(server)[0]["rules"][0], mock


@topic("vm-alerting-states", "vmalert")
def alerts(rng):
    data, = results(rng, "x", "x")
    annotations = {"text": "{{ $labels }} {{ $value }} {{ $expr }}"}
    for labels in (
        {},
        {"kiln": "k0"},
        {"copy": "{{ $labels.kiln }}-{{ $value }}"},
        {"alertname": "Other"},
        {"gone": "{{ $labels.no }}"},
    ):
        rule = {**ALERT, "labels": labels, "annotations": annotations}
        yield {"kind": "template", "rule": {**rule, "group": "kilns"}, "data": data,
               "alerts": [only(alert, "labels", "annotations") for alert in once(rule, data)[0]["alerts"]]}
    for limit, series in (1, data), (2, data), (0, data[:1] * 2):
        yield {"kind": "limit", "rule": {**ALERT, "group": "kilns"}, "limit": limit, "steps": [series],
               "error": once(ALERT, series, limit=limit)[0]["lastError"]}
    for labels in {}, {"hall": 'no"rth'}, {"copy": "{{ $labels.kiln }}"}:
        rule = {**ALERT, "labels": labels, "for": "1h"}
        with vmalert([group(rule)], [NOTIFY, "-remoteRead.url=${url}", "-remoteRead.lookback=90m"]) as (_, mock):
            yield {"kind": "restore", "rule": {**rule, "for_s": 3600}, "group": "kilns", "lookback_s": 5400, "active": [],
                   "query": wait_for(lambda: mock.queries[1:])[0].query["query"]}


@topic("vm-recording", "vmalert")
def recording_errors(rng):
    rule, (data,) = {"record": "kiln:heat", "expr": "heat"}, results(rng, "x", "x", "x")
    for limit in 0, 2, 3:
        yield {"kind": "limit", "series_count": 3, "limit": limit, "error": once(rule, data, limit=limit)[0]["lastError"]}
    twins = [{"labels": {"__name__": name}, "value": 1} for name in "ab"]
    yield {"kind": "duplicate", "rule": rule, "data": twins, "error": bool(once(rule, twins)[0]["lastError"])}
    for filters in "crack", "_time:7m crack", '"_time:7m"', "crack AND (_time:1h)", "* | filter _time:2m", "kiln_time:5":
        query = f"{filters} | stats count() n"
        yield {"kind": "time_filter", "type": "vlogs", "q": query,
               "result": "start" in once({**rule, "expr": query}, [], type="vlogs")[1].queries[0].query}


@topic("vm-write-request", "vmalert")
def write_requests(_):
    for at, values in (1800000000, [1.5, "-Inf", 1e300]), (1, [0, "-0", "NaN"]):
        data = [{"labels": {"kiln": "é" * 70 * i + "k"}, "value": value} for i, value in enumerate(values)]
        with vmalert([group({"record": "r", "expr": "heat"})], WRITE, lambda request: vector(data, at)) as (_, mock):
            body = wait_for(lambda: mock.writes)[0]
        yield {"bytes": body.hex(), "series": [
            {"labels": [list(label.values()) for label in series["labels"]],
             "samples": [{"bits": bytes.fromhex(s.get("value", {"hex": "00"})["hex"])[::-1].hex(), "timestamp": s["timestamp"]}
                         for s in series["samples"]]} for series in decode(WRITE_REQUEST, body)["series"]]}


def replay(rng, rule, length, points):
    ranges = []

    def on_query(request):
        start, end = (int(seconds(request.query[key])) for key in ("start", "end"))
        times = [at for at in range(start, end, 60) if rng.random() < 0.8] or [start]
        ranges.append(
            {"start": start, "end": end, "data": [{"labels": {"kiln": "k"}, "timestamps": times, "values": [1] * len(times)}]}
        )
        return 200, success("matrix", [{"metric": {"kiln": "k"}, "values": [[at, "1"] for at in times]}])

    with Backend(on_query) as mock:
        result = run(
            "vmalert",
            "-rule=rules.yaml",
            f"-datasource.url={mock.url}",
            *replaced(WRITE, {"${url}": mock.url}),
            f"-replay.timeFrom={rfc3339(REPLAY_START)}",
            f"-replay.timeTo={rfc3339(REPLAY_START + length)}",
            f"-replay.maxDatapointsPerQuery={points}",
            "-replay.rulesDelay=0",
            files={"rules.yaml": {"groups": [group(rule)]}},
        )
        assert result.returncode == 0, result.stderr
    return ranges, list(mock.samples())


@topic("vm-replay", "vmalert")
def replay_ranges(rng):
    for rule, (length, points) in itertools.product([ALERT, {"record": "r", "expr": "heat"}], [(600, 5), (610, 4), (45, 9)]):
        ranges, samples = replay(rng, rule, length, points)
        yield {
            "from": rfc3339(REPLAY_START),
            "to": rfc3339(REPLAY_START + length),
            "max_datapoints": points,
            "rule_concurrency": 1,
            "groups": [{"interval_ns": 60 * 10**9, "rules": [rule]}],
            "total": len(samples),
            "ranges": {"heat": {f"{rfc3339(r['start'])[11:19]}+{rfc3339(r['end'])[11:19]}": r["data"] for r in ranges}},
        }


@topic("vm-replay-random", "vmalert")
def replay_states(rng):
    for wait in 0, 60, 90, 120, 180, 300:
        ranges, samples = replay(rng, {**ALERT, "for": f"{wait}s"}, 1200, 5)
        found = {(s["labels"]["__name__"], s["timestamp"] // 1000): s for s in samples}
        for piece in ranges:
            piece["states"] = [
                {
                    "labels": without(found["ALERTS_FOR_STATE", at]["labels"], "__name__"),
                    "timestamp": at,
                    "state": found["ALERTS", at]["labels"]["alertstate"],
                    "active_at": found["ALERTS_FOR_STATE", at]["value"],
                }
                for at in piece["data"][0]["timestamps"]
            ]
        yield {"rule": {**ALERT, "group": "kilns", "for_s": wait, "interval_s": 60}, "ranges": ranges}


@topic("vm-group-timing", "vmalert")
def timing(_):
    for keys in [
        {"interval": interval, **delay, "eval_alignment": aligned}
        for interval, aligned in [(7, True), (3600, True), (7, False)]
        for delay in ({}, {"eval_delay": 0}, {"eval_delay": 95})
    ] + [{"interval": 5, "eval_offset": offset} for offset in (0, 2)]:
        durations = without(keys, "eval_alignment")
        case = {**only(keys, "eval_alignment"), **{f"{key}_s": value for key, value in durations.items()}}
        time.sleep(-time.time() % 1)  # queries have whole seconds
        with vmalert([group(**{**keys, **{key: f"{value}s" for key, value in durations.items()}})]) as (_, mock):
            started, query = time.time(), wait_for(lambda: mock.queries)[0]
        yield {"kind": "request_time", **case, "at": rfc3339(int(query.at)), "time": query.query["time"]}
        if "eval_offset" in keys:
            yield {"kind": "start", **case, "at": rfc3339(started), "first": rfc3339(int(query.at))}
    for resend, limit in itertools.product([0, 100], [0, 150, 900]):
        with vmalert([group()], [NOTIFY, f"-rule.resendDelay={resend}s", f"-rule.maxResolveDuration={limit}s"]) as (_, mock):
            post = wait_for(lambda: mock.posts)[0]
        yield {"kind": "resolve_duration", "group_interval_s": 60, "resend_delay_s": resend, "max_duration_s": limit,
               "result_s": round(seconds(post.alerts[0]["endsAt"]) - post.at)}
