# SPDX-License-Identifier: Apache-2.0
"""The parts of MetricsQL's functions. Each query is so simple that its result is that of one part."""
import itertools
import json
import re

from rig import text, topic
from vm_server import DATA_START, server, store

# The functions with their names in test_metricsql_rollup.c.
WINDOW_FUNCTIONS = dict(pair.split(":") for pair in """
    avg_over_time:Avg changes:Changes changes_prometheus:ChangesPrometheus count_over_time:Count delta:Delta
    delta_prometheus:DeltaPrometheus deriv_fast:DerivFast deriv:DerivSlow distinct_over_time:Distinct first_over_time:First
    idelta:Idelta ideriv:Ideriv increase_pure:IncreasePure integrate:Integrate lag:Lag last_over_time:Last lifetime:Lifetime
    max_over_time:Max min_over_time:Min mode_over_time:ModeOverTime rate_over_sum:RateOverSum resets:Resets
    scrape_interval:ScrapeInterval stddev_over_time:Stddev stdvar_over_time:Stdvar sum_over_time:Sum
    zscore_over_time:ZScoreOverTime""".split())
CALLS = [f"{kind}_{op}_over_time(@, 14)" for kind in ("count", "share", "sum") for op in ("eq", "gt", "le")] + [
    "count_ne_over_time(@, 14)", "duration_over_time(@, 11)", "hoeffding_bound_lower(0.8, @)", "hoeffding_bound_upper(0.8, @)",
    "holt_winters(@, 0.3, 0.6)", "predict_linear(@, 45)", "quantile_over_time(0.35, @)", "quantile_over_time(1.5, @)",
    "outlier_iqr_over_time(@)", "rate_prometheus(@)", "increase(@)", "irate(@)", "geomean_over_time(@)", "mad_over_time(@)"]


def result(vm, query, **when):
    return vm.get("/api/v1/query_range" if when else "/api/v1/query", query=query, **when)["data"]["result"]


def union(series):
    """A query for these pairs of labels and an expression."""
    return "union(%s)" % ", ".join(f"label_set({value}, {text([*itertools.chain(*labels.items())])[1:-1]})"
                                   for labels, value in series)


@topic("metricsql-rollup", "victoria-metrics")
def rollups(rng):
    """Every query spans all samples of its series, so the function gets the same samples as in the runner."""
    start = DATA_START * 1000

    def samples(values, pauses):
        return {"values": values, "timestamps": [start + at for at in itertools.accumulate(rng.choices(pauses, k=len(values)))]}

    series = {"one": samples([14], [7000]), "even": samples([3, 14, 14, 9.5, 20, 2, 14, 300], [10000]),
              "uneven": samples(rng.choices([1, 6, 14, 14.5, 40], k=9), [1500, 9000, 12000, 26000]),
              "rising": samples(sorted(rng.choices(range(900, 930), k=8)), [4000, 5000, 5000, 45000])}
    with server() as vm:
        store(vm, [{"metric": {"__name__": name}, **given} for name, given in series.items()])
        for call, name in itertools.product(CALLS, ["one", "even", "uneven"]):
            got = result(vm, call.replace("@", f"{name}[4m]"), start=DATA_START + 240, end=DATA_START + 240, step=60)
            yield {"test": "RollupNewRollupFuncSuccess", "funcName": call.partition("(")[0], "samples": series[name],
                   **dict(zip("ab", re.findall(r"[\d.]+", call))), "at": start + 240000, "window": 240000,
                   "realNextValue": "NaN", "vExpected": got[0]["values"][0][1] if got else "NaN"}
        for (function, known_as), name in itertools.product(WINDOW_FUNCTIONS.items(), series):
            if function != "increase_pure" or name in ("one", "rising"):  # the runner does not remove counter resets
                window, step = rng.choice([8, 25, 70]), rng.choice([20, 30, 48])
                got = result(vm, f"{function}({name}[{window}s])", start=DATA_START, end=DATA_START + 240, step=step)
                points = dict(got[0]["values"] if got else [])
                yield {"kind": "window", "func": "rollup" + known_as, "samples": series[name], "start": start,
                       "end": start + 240000, "step": step * 1000, "window": window * 1000, "max_points": 100,
                       "values": [points.get(DATA_START + at, "NaN") for at in range(0, 241, step)]}
        for function in "rate", "holt_winters", "predict_linear", "quantile_over_time":
            if "error" in vm.get("/api/v1/query", query=function + "()"):
                yield {"test": "RollupNewRollupFuncError", "funcName": function}


def buckets(vm, rng):
    for ranges in ["2...4", "0...2 2...4", "1...2 8...16", "-4...-2 -2...0 0...3", "4...+Inf 1...4", "-Inf...1", "1...3 2...5",
                   "1.5e1...2.5e1", "7", "a...b 1...2"] * 2:
        given = [({"__name__": "heat", "vmrange": span}, rng.choice([0, 1, 2.5, 6])) for span in ranges.split()]
        got = result(vm, f"sort_by_label(prometheus_buckets({union(given)}), 'absent')")  # keeps the function's own order
        yield {"test": "VmrangeBucketsToLE", "buckets": "\n".join(f'heat{{vmrange="{s["vmrange"]}"}} {n} 1' for s, n in given),
               "bucketsExpected": "\n".join(f'heat{{le="{s["metric"]["le"]}"}} {s["value"][1]} 1' for s in got)}
    for _ in range(10):  # histogram_share() at a bucket's bound is its repaired count, divided by the last one
        counts = rng.choices([1, 3, 4, 9, 20, "NaN"], k=4) + [rng.choice([2, 25])]
        query = union(({"le": le}, count) for le, count in zip(["1", "2", "3", "4", "+Inf"], counts))
        yield {"test": "FixBrokenBuckets", "values": counts, "is_share": True,
               "expectedResult": [result(vm, f"histogram_share({le}, {query})")[0]["value"][1] for le in (1, 2, 3, 4, "Inf")]}


def orders(vm, rng):
    words = "k9 k10 k09 k9a k 9 10 -3 -20 +4 1.5 1.25 1. .5 1e3 1.2.10 1.2.9 k-2 k-11 - é2".split()
    for a, b in (rng.sample(words[at:at + 4], 2) for at in range(len(words) - 1) for _ in "ab"):
        got = result(vm, f"sort_by_label_numeric({union([({'v': b}, 1), ({'v': a}, 1)])}, 'v')")
        yield {"test": "NumericLess", "a": a, "b": b, "want": got[0]["metric"]["v"] == a}
    for _ in range(8):
        values = rng.choices([-2, 0, 0.5, 7, 7, "Inf", "NaN", "NaN"], k=5)
        # The first of two points keeps a series in the result, and the last one decides its place.
        query = union(({"n": str(i)}, f"(1 if time() == {DATA_START}) default {value}") for i, value in enumerate(values))
        yield {"test": "SortWithNaNs", "a": values, **{
            key: [dict(s["values"]).get(DATA_START + 1, "NaN")
                  for s in result(vm, f"{function}({query})", start=DATA_START, end=DATA_START + 1, step=1)]
            for key, function in [("ascExpected", "sort"), ("descExpected", "sort_desc")]}}


@topic("metricsql-transform", "victoria-metrics")
def transforms(rng):
    with server("-search.maxPointsPerTimeseries=12") as vm:
        yield from buckets(vm, rng)
        yield from orders(vm, rng)
        for count in range(1, 9):
            values = rng.choices([-1, 2, 2.5, 8], k=count)
            got = result(vm, f"mode({union(({'n': str(i)}, value) for i, value in enumerate(values))})")
            yield {"test": "ModeNoNaNs", "prevValue": "NaN", "a": values, "expectedResult": got[0]["value"][1]}
        for count in 1, 2, 2, 3, 3, 4:  # the trace shows the filters that the left operand adds to the right one
            given = [{"hall": rng.choice(["north", "n.w"]), "kiln": str(i), **rng.choice([{}, {"shift": "day"}])}
                     for i in range(count)]
            trace = text(vm.get("/api/v1/query", query=union((labels, 1) for labels in given) + " * heat", trace=1)["trace"])
            filters = json.loads('"%s"' % re.search(r"query=heat({.*?}), ", trace)[1])
            yield {"test": "GetCommonLabelFilters", "lfsExpected": filters,
                   "metrics": "\n".join("m{%s} 1" % ",".join(f'{k}="{v}"' for k, v in labels.items()) for labels in given)}
        for end in (DATA_START + span for span in (0, 110, 119, 120)):
            got = vm.get("/api/v1/query_range", query="1", start=DATA_START, end=end, step=10)
            assert "data" in got or "too many points" in got["error"]
            yield {"test": "ValidateMaxPointsPerSeries" + ("Success" if "data" in got else "Failure"), "start": DATA_START * 1000,
                   "end": end * 1000, "step": 10000, "maxPoints": 12}
