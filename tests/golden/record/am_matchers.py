# SPDX-License-Identifier: Apache-2.0
"""Matchers and label sets."""
import json
import re
import time
from urllib.parse import quote

import yaml

from rig import MINIMAL, MODES, Alertmanager, lines, rfc3339, text, topic

OPS = ["=", "!=", "=~", "!~"]
QUOTED = r'"(?:[^"\\]|\\.)*"'


def for_api(name, op, value):
    return {"name": name, "value": value, "isRegex": "~" in op, "isEqual": "!" not in op}


def silence(matchers, starts=0, ends=3600, **more):
    return {"matchers": [for_api(**m) for m in matchers], "startsAt": rfc3339(time.time() + starts),
            "endsAt": rfc3339(time.time() + ends), "createdBy": "potter", "comment": "firing", **more}


def as_printed(am, source):
    printed, error = am.load({**MINIMAL, "route": {"receiver": "team", "routes": [{"matchers": [source]}]}})
    return printed and yaml.safe_load(printed)["route"]["routes"][0].get("matchers", []), error


def parts_of(printed):
    name, op, value = re.fullmatch(f"({QUOTED}|[^=!]*)(=~|!~|!=|=)({QUOTED})", printed).groups()
    return {"name": json.loads(name) if name[:1] == '"' else name, "op": op, "value": json.loads(value, strict=False)}


def random_text(rng):
    names = ["kiln"] * 6 + ["_k9", "a:b", "9k", "größe", '"two words"', "a.b"]
    values = [
        "hot",
        '"hot"',
        "",
        '""',
        "a b",
        '"a,b"',
        r'"a\"b"',
        r"a\nb",
        r'"a\nb"',
        r'"\\d"',
        r'"\d"',
        "é+",
        "'x'",
        "(",
        r'"\u00e9"',
    ]
    items = [rng.choice(["", " "]).join(map(rng.choice, (names, OPS, values))) for _ in range(rng.choice([1, 1, 2]))]
    result = rng.choice(["%s", "%s", "{%s}", "{ %s, }", " %s,"]) % ",".join(items)
    at = rng.randint(0, len(result))
    return result[:at] + rng.choice('{}",=!~\\') + result[at:] if rng.random() < 0.3 else result


@topic("am-matcher-parse")
def parsing(rng):
    for mode, flags in MODES.items():
        with Alertmanager(flags=flags) as am:
            for i, source in enumerate(["{}", ",", "kiln", "{a=b}", "a=b,c=d"] + [random_text(rng) for _ in range(90)]):
                printed, error = as_printed(am, source)
                yield {"mode": mode, "api": "matchers", "input": source,
                       **({"error": error} if error else {"unordered": True, "expect": list(map(parts_of, printed))})}
                status, error = am.ask("GET", "/api/v2/silences?filter=" + quote(source))
                if status == 400 and i < 20:
                    yield {"mode": mode, "api": "matcher", "input": source, "error": error}


def lexed(am, source):
    """The error for text after "{}" quotes its first token with the columns. Blanking that token shows the next."""
    tokens, at = [], 2
    while error := as_printed(am, "{}" + " " * (at - 2) + source[at:])[1]:
        error = error.removesuffix(": expected end of input")
        start, end, value = re.fullmatch(r"(?s)(\d+):(\d+): (.*)", error).groups()
        if value != source[int(start):int(end)]:
            return {"tokens": tokens, "error": error}
        at = int(end)
        tokens.append({"value": value, "column": [int(start), at]})
    return {"tokens": tokens}


@topic("am-matcher-lexer")
def tokens(rng):
    odd = ["", "a!", "a!b", "a==~~", "!=!~=", "窯\u00a0🔥\u2003é\tb", '"a\\\\"b', '"a\\"', '"a\nb""c"', "a`b", "$%&/()[]<>;:"]
    with Alertmanager(flags=MODES["utf8"]) as am:
        for source in odd + [random_text(rng) for _ in range(40)]:
            yield {"input": "  " + source, **lexed(am, "  " + source)}


@topic("am-matcher-string")
def printing(rng):
    with Alertmanager() as am:
        for name in "kiln", "größe", "two words", "a=b":
            for op, value in zip(OPS, rng.sample(["", 'a"b', "a\nb\tc", "\\dé"], 4)):
                printed, _ = as_printed(am, json.dumps(name) + op + json.dumps(value))
                yield {"kind": "string", "name": name, "op": op, "value": value, "text": printed[0]}
        for op in OPS:
            matcher = {"name": "kiln", "op": op, "value": "<hot>"}
            posted = am.post("silences", silence([matcher, {"name": "a", "op": "=", "value": "b"}]))
            yield {"kind": "json", **matcher, "text": text(am.get("/api/v2/silence/" + posted["silenceID"])["matchers"][0])}


@topic("am-matcher-eval")
def evaluation(_):
    patterns = " ".join(lines(r"""
        kiln kil kiln|wheel kiln.* .*ln .*il.* .* .+ . (?s).+ (?i)KILN (?i)É ^kiln$ kiln| kiln-\d+ [^k]+ \w{4} \pL+ a.b a\.b
        \Qa.b\E [[:upper:]]+ (kiln)? kiln\b.* (?m)kiln$\n^hot \S+\s\S+ (?P<x>wh)e{1,2}l""")).split()
    matchers = [("=~", p) for p in patterns] + [(op, p) for op in OPS for p in ("", "a.b", ".+")]
    values = ["", "kiln", "KILN", "kiln-12", "wheel", "kiln\nhot", "é", "a.b", "axb"]
    routes = [
        {"receiver": f"r{i}", "continue": True, "matchers": ["v" + op + json.dumps(p)]} for i, (op, p) in enumerate(matchers)
    ]
    with Alertmanager(
        {"route": {"receiver": "r0", "routes": routes}, "receivers": [{"name": r["receiver"]} for r in routes]}
    ) as am:
        am.fire({"a": "b", "v": value} for value in values)
        for i, (op, pattern) in enumerate(matchers):
            got = [alert["labels"].get("v", "") for alert in am.get("/api/v2/alerts", receiver=f"r{i}")]
            yield {"op": op, "value": pattern, "matches": got, "not": [value for value in values if value not in got]}


@topic("am-api-match")
def filters(_):
    labels, silenced = {"kiln": "hot"}, [{"name": "kiln", "op": "=~", "value": "h.*"}]
    with Alertmanager() as am:
        am.fire([labels])
        am.post("silences", silence(silenced))
        for op in OPS:
            for name, value in ("kiln", "hot"), ("kiln", "h.*"), ("kiln", ""), ("hall", ""), ("hall", ".*"):
                matcher, source = {"name": name, "op": op, "value": value}, f'{name}{op}"{value}"'
                yield {
                    "kind": "labels",
                    "matcher": matcher,
                    "labels": labels,
                    "expect": bool(am.get("/api/v2/alerts", filter=source)),
                }
                yield {"kind": "silence", "filter": [matcher], "silence": silenced,
                       "expect": bool(am.get("/api/v2/silences", filter=source))}


@topic("am-label-name")
def names(_):
    for mode in "classic", "utf8":
        with Alertmanager(flags=MODES[mode]) as am:
            for name in "", "kiln", "_", "K9", "9k", "a:b", "a-b", "größe", " ":
                yield {"mode": mode, "name": name, "valid": am.ask("POST", "/api/v2/alerts", [{"labels": {name: "v"}}])[0] == 200}


@topic("am-fingerprint")
def fingerprints(rng):
    def word():
        return "".join(rng.choices("abAB_0 é窯\0\n", k=rng.randint(1, 6)))

    with Alertmanager() as am:
        am.fire({word(): word() for _ in range(rng.randint(1, 6))} for _ in range(25))
        return [{"labels": alert["labels"], "fingerprint": alert["fingerprint"]} for alert in am.get("/api/v2/alerts")]
