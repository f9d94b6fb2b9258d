# SPDX-License-Identifier: Apache-2.0
"""Silences and the notification log, in files and between peers."""
import itertools
import json
import time

from am_matchers import OPS, silence
from ml_gossip import Peer, state_of
from rig import CASES, Alertmanager, Mock, rfc3339, topic, wait_for
from wire import decode, delimited, encode, records

TIME = {1: ("seconds", int), 2: ("nanos", int)}
MATCHER = {1: ("type", int), 2: ("name", str), 3: ("pattern", str)}
SILENCE = {1: ("id", str), 2: ("matchers", [MATCHER]), 3: ("starts_at", TIME), 4: ("ends_at", TIME), 5: ("updated_at", TIME),
           8: ("created_by", str), 9: ("comment", str), 10: ("annotations", [{1: ("key", str), 2: ("value", str)}]),
           11: ("matcher_sets", [{1: ("matchers", [MATCHER])}])}
ENTRY = {1: ("group_key", str), 2: ("receiver", {1: ("group_name", str), 2: ("integration", str), 3: ("idx", int)}),
         5: ("timestamp", TIME), 6: ("firing_alerts", [int]), 7: ("resolved_alerts", [int])}
STORES = {"nflog": {1: ("entry", ENTRY), 2: ("expires_at", TIME)}, "silences": {1: ("silence", SILENCE), 2: ("expires_at", TIME)}}
FULL_STATE = {1: ("parts", [{1: ("key", str), 2: ("data", bytes)}])}
FIRING, RESOLVED = [1, 2, 3], [4, 5, 6]


def post_numbered(am):
    now = rfc3339(time.time() - 0.01)
    am.post("alerts", [{"labels": {"n": str(n)}, **({"endsAt": now} if n in RESOLVED else {})} for n in FIRING + RESOLVED])


def state_files(program="alertmanager"):
    with Mock() as mock, Alertmanager({"route": {"receiver": "töpfer", "group_wait": "1s"}, "receivers": [
            {"name": "töpfer", "webhook_configs": [{"url": mock.url}] * 2}]}, program=program) as am:
        post_numbered(am)
        am.post("silences", silence([{"name": "kiln", "op": op, "value": f"é{i}"} for i, op in enumerate(OPS)]))
        am.post("silences", silence([{"name": "a", "op": "=", "value": "b"}], 600, annotations={"ticket": "7"}))
        wait_for(lambda: am.metric("alertmanager_notifications_total") == 2)
        time.sleep(1)
        states = {s["id"]: s["status"]["state"] for s in am.get("/api/v2/silences")}
        am.stop()
        return {store: (am.folder / store).read_bytes() for store in STORES}, states


def old_file(store):
    files, states = state_files("alertmanager-0.25")
    (CASES / f"{store}-0.25.bin").write_bytes(files[store])
    return [{"message_hex": data.hex(), "decoded": decode(STORES[store], data)} for data in records(files[store])], states


@topic("nflog-0.25", "alertmanager-0.25")
def old_log(_):
    return {"entries": old_file("nflog")[0]}


@topic("silences-0.25", "alertmanager-0.25")
def old_silences(_):
    found, states = old_file("silences")
    for record in found:
        record.update(state=states[record["decoded"]["silence"]["id"]], at=int(time.time()))
        for matcher in record["decoded"]["silence"]["matchers"]:
            matcher["type"] = ["EQUAL", "REGEXP", "NOT_EQUAL", "NOT_REGEXP"][matcher.get("type", 0)]
    return {"silences": found}


@topic("am-proto")
def messages(_):
    files, _ = state_files()
    for store, name in ("nflog", "nflogpb.MeshEntry"), ("silences", "silencepb.MeshSilence"):
        for data in records(files[store]):
            yield {"message": name, "bytes": data.hex(), "value": decode(STORES[store], data)}
    for data in map(delimited, records(files["silences"])):
        with Alertmanager(files={"silences": data}) as am:
            am.stop()
            yield {"state": "silences", "bytes": data.hex(), "written": (am.folder / "silences").read_bytes().hex()}
    with Peer(files=files) as peer:
        data = state_of(peer.exchange())[2]
        yield {"message": "clusterpb.FullState", "bytes": data.hex(), "value": decode(FULL_STATE, data)}


def stored(store, key, at, expires, receiver="r", **entry):
    at, expires = {"seconds": at}, {"seconds": expires}
    return delimited(
        encode(
            STORES[store],
            {
                "entry": {
                    "group_key": key,
                    "receiver": {"group_name": receiver, "integration": "webhook"},
                    "timestamp": at,
                    **entry,
                },
                "silence": {
                    "id": key,
                    "matchers": [{"name": "a", "pattern": "b"}],
                    "starts_at": at,
                    "ends_at": expires,
                    "updated_at": at,
                },
                "expires_at": expires,
            },
        )
    )


@topic("am-state-merge")
def merges(_):
    now = int(time.time())
    receive = {f"k{i}": {"timestamp": at, "expires_at": expires}
               for i, (_, at, expires) in enumerate(itertools.product("ab", [-301, -300, -299], [-100, 500, 900]))}
    have = {f"k{i}": {"timestamp": -300, "expires_at": 700} for i in range(9)}
    for store, schema in STORES.items():
        old, new = (b"".join(stored(store, key, now + e["timestamp"], now + e["expires_at"]) for key, e in entries.items())
                    for entries in (have, receive))
        with Peer(files={store: old}) as peer:
            peer.exchange(state=encode(FULL_STATE, {"parts": [{"key": store[:3], "data": {"hex": new.hex()}}]}))
            part, = (p for p in decode(FULL_STATE, state_of(peer.exchange())[2])["parts"] if p["key"] == store[:3])
        key, at = ("group_key", "timestamp") if store == "nflog" else ("id", "updated_at")
        got = [decode(schema, data).values() for data in records(bytes.fromhex(part["data"]["hex"]))]
        yield {"store": store, "have": have, "receive": receive,
               "result": {e[key]: {"timestamp": e[at]["seconds"] - now, "expires_at": end["seconds"] - now} for e, end in got}}


@topic("am-dedup")
def decisions(rng):
    """Each case is a route to some of the numbered alerts, and an entry for it in the log that the server starts with."""
    def some(numbers):
        return [n for n in numbers if rng.random() < 0.6]

    entry = decode(STORES["nflog"], next(records(state_files()[0]["nflog"])))["entry"]
    hashes = dict(zip(FIRING + RESOLVED, entry["firing_alerts"] + entry["resolved_alerts"]))
    cases, routes, receivers, log, now = {}, [], [], b"", int(time.time())
    with Mock() as mock:
        for name in map("r{}".format, range(50)):
            present, told = some([1, 2, 4, 5]) or [1], some([1, 2, 3, 4])
            entry = {"firing": told, "resolved": some([5]), "timestamp": rng.choice([-60, -900])} if rng.random() < 0.9 else None
            case = cases[name] = {
                "entry": entry,
                "firing": [n for n in present if n in FIRING],
                "repeat_s": 600,
                "reason": "none",
                "resolved": [n for n in present if n in RESOLVED],
                "send_resolved": rng.random() < 0.6,
            }
            matcher = 'n=~"%s"' % "|".join(map(str, present))
            routes.append({"receiver": name, "continue": True, "matchers": [matcher]})
            receivers.append({"name": name, "webhook_configs": [{"url": mock.url, "send_resolved": case["send_resolved"]}]})
            if entry:
                log += stored("nflog", "{}/{%s}:{}" % matcher, now + entry["timestamp"], now + 900, name,
                              **{f"{state}_alerts": [hashes[n] for n in entry[state]] for state in ("firing", "resolved")})
        route = {"receiver": "rest", "group_wait": "2s", "repeat_interval": "10m", "routes": routes}
        with Alertmanager({"route": route, "receivers": [*receivers, {"name": "rest"}]}, files={"nflog": log}) as am:
            post_numbered(am)
            time.sleep(6)
    for body in (json.loads(request.body) for request in mock.requests):
        cases[body["receiver"]]["reason"] = body["notification_reason"]
    return cases.values()
