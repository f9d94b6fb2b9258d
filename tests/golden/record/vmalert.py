# SPDX-License-Identifier: Apache-2.0
"""Upstream's vmalert with a mock as its datasource, notifier and remote storage."""
import contextlib
import json
import struct

from rig import Mock, Server, replaced, wait_for
from wire import decode, unsnappy

WRITE_REQUEST = {1: ("series", [{1: ("labels", [{1: ("name", str), 2: ("value", str)}]),
                                 2: ("samples", [{1: ("value", bytes), 2: ("timestamp", int)}])}])}
TOKEN = {"access_token": "test-oauth2-token", "token_type": "Bearer"}  # as test_vm_promauth.c
STALE = "020000000000f07f"
ALERT = {"alert": "KilnHot", "expr": "heat"}
NOTIFY = "-notifier.url=${url}"
WRITE = ["-remoteWrite.url=${url}", "-remoteWrite.flushInterval=100ms", "-remoteWrite.concurrency=1"]


def success(kind, result):
    return {"status": "success", "data": {"resultType": kind, "result": result}}


def vector(series, at=1):
    return 200, success("vector", [{"metric": s["labels"], "value": [at, str(s.get("value", 1))]} for s in series])


def group(*rules, **keys):
    return {"name": "kilns", "rules": list(rules or [ALERT]), **keys}


class Backend(Mock):
    def __init__(self, on_query):
        self.on_query, self.queries, self.posts, self.writes = on_query, [], [], []
        super().__init__(self.route)

    def route(self, request):
        if request.path.endswith("/write"):
            if request.headers["Content-Encoding"] != "snappy":
                return 415, "use Snappy"
            self.writes.append(unsnappy(request.body))
        elif request.path.endswith("/alerts"):
            request.alerts = json.loads(request.body)
            self.posts.append(request)
        else:
            self.queries.append(request)
            return (200, TOKEN) if request.path == "/token" else self.on_query(request)
        return 200, {}

    def samples(self):
        for series in (series for body in self.writes for series in decode(WRITE_REQUEST, body)["series"]):
            for sample in series["samples"]:
                bits = sample.get("value", {"hex": "00" * 8})["hex"]
                yield {"labels": {label["name"]: label.get("value", "") for label in series["labels"]},
                       "value": "stale" if bits == STALE else struct.unpack("<d", bytes.fromhex(bits))[0],
                       "timestamp": sample.get("timestamp", 0)}


@contextlib.contextmanager
def vmalert(groups, flags=(NOTIFY,), on_query=lambda request: vector([{"labels": {}}]), files=None):
    with Backend(on_query) as mock:
        flags = ["-rule=rules.yaml", "-datasource.url=${url}", "-group.maxStartDelay=1ms", *flags]
        flags, files = replaced([flags, {"rules.yaml": {"groups": groups}, **(files or {})}], {"${url}": mock.url, "${dir}": "."})
        with Server("vmalert", "-httpListenAddr", flags, files) as server:
            yield server, mock


def evaluated(server):
    """The groups as the API lists them, once each rule has run."""
    def ready():
        groups = server.get("/api/v1/rules")["data"]["groups"]
        return all(rule["lastEvaluation"] > "1" for g in groups for rule in g["rules"]) and groups
    return wait_for(ready)
