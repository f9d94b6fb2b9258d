# SPDX-License-Identifier: Apache-2.0
"""As much of Kubernetes' API as discovery meets: lists in pages, watches, selectors, tokens, refusals."""

import json
import re
import threading
import urllib.parse

import mock_http

SLICES = "discovery.k8s.io/v1"
KINDS = {"pods": "Pod", "services": "Service", "endpoints": "Endpoints", "endpointslices": "EndpointSlice",
         "nodes": "Node", "namespaces": "Namespace"}


def version_of(plural):
    return SLICES if plural == "endpointslices" else "v1"


def resources(version):
    return {"kind": "APIResourceList", "groupVersion": version, "resources": [
        {"name": plural, "singularName": kind.lower(), "kind": kind, "verbs": ["list", "watch"],
         "namespaced": plural not in ("nodes", "namespaces")}
        for plural, kind in KINDS.items() if version_of(plural) == version]}


DOCUMENTS = {
    "/api": {"kind": "APIVersions", "versions": ["v1"]},
    "/apis": {"kind": "APIGroupList", "groups": [{
        "name": "discovery.k8s.io", "versions": [{"groupVersion": SLICES, "version": "v1"}],
        "preferredVersion": {"groupVersion": SLICES, "version": "v1"}}]},
    "/api/v1": resources("v1"),
    "/apis/" + SLICES: resources(SLICES),
}


def pod(name, labels, ports, namespace="monitoring", ready=True):
    """One on this machine. ports: {name: number, or "host:number"}."""
    declared = [{"name": k, "containerPort": int(str(v).rpartition(":")[2]), "protocol": "TCP"} for k, v in ports.items()]
    return {"metadata": {"name": name, "namespace": namespace, "labels": labels},
            "spec": {"containers": [{"name": "reloader"}, {"name": "main", "ports": declared}]},
            "status": {"phase": "Running", "podIP": "127.0.0.1", "conditions": [{"type": "Ready", "status": str(ready)}]}}


def status(code, message):
    return {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "message": message}


def field(thing, path):
    for key in path.split("."):
        thing = (thing or {}).get(key)
    return thing


def selects(selector, value_of):
    terms = re.findall(r"([^,!=]+)(!?)==?([^,]*)", selector)
    return all((value_of(key) == value) != bool(negated) for key, negated, value in terms)


class Handler(mock_http.Handler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self, document):
        self.respond(document.get("code", 200), json.dumps(document), {"Content-Type": "application/json"})

    def do_GET(self):
        api, url = self.server, urllib.parse.urlsplit(self.path)
        self.query = dict(urllib.parse.parse_qsl(url.query))
        if api.token and self.headers.get("Authorization") != "Bearer " + api.token:
            return self.answer(status(401, "Unauthorized"))
        match = re.fullmatch(rf"/apis?/(v1|{SLICES})(?:/namespaces/([^/]+))?/(\w+)", url.path)
        if not match or match[3] not in KINDS or version_of(match[3]) != match[1]:
            return self.answer(DOCUMENTS.get(url.path, status(404, "not found")))
        self.namespace, self.plural = match[2], match[3]
        verb = "watch" if "watch" in self.query else "list"
        api.asked.append((verb, self.plural))
        if (verb, self.plural) in api.forbidden:
            return self.answer(status(403, f"{self.plural} is forbidden"))
        return self.watch() if verb == "watch" else self.answer(self.page())

    def wants(self, plural, thing):
        return (thing is not None and plural == self.plural and self.namespace in (None, field(thing, "metadata.namespace"))
                and selects(self.query.get("labelSelector", ""), (field(thing, "metadata.labels") or {}).get)
                and selects(self.query.get("fieldSelector", ""), lambda path: field(thing, path)))

    def page(self):
        api = self.server
        with api.changed:
            if "continue" in self.query:
                version, items = api.rests[int(self.query["continue"])]
            else:
                version, items = len(api.history), [o for key, o in sorted(api.objects.items()) if self.wants(key[0], o)]
            count = min(int(self.query["limit"]), api.page_max) if "limit" in self.query else len(items)
            metadata = {"resourceVersion": str(version)}
            if items[count:]:
                metadata["continue"] = str(len(api.rests))
                api.rests.append((version, items[count:]))
        return {"kind": KINDS[self.plural] + "List", "apiVersion": version_of(self.plural), "metadata": metadata,
                "items": items[:count]}

    def send_event(self, kind, thing):
        data = json.dumps({"type": kind, "object": thing}).encode() + b"\n"
        chunk = b"%x\r\n%s\r\n" % (len(data), data)
        with self.server.changed:
            cut = self.server.cuts.pop() if self.server.cuts else None
        self.wfile.write(chunk[:cut])
        if cut is not None:
            raise ConnectionAbortedError

    def watch(self):
        api, at = self.server, int(self.query["resourceVersion"])
        epoch = api.epoch
        self.respond(200, headers={"Content-Type": "application/json", "Transfer-Encoding": "chunked"}, sends_length=False)
        if at < api.oldest:
            self.send_event("ERROR", status(410, "too old resource version"))
        while at >= api.oldest:
            with api.changed:
                api.changed.wait_for(lambda: len(api.history) > at or api.epoch != epoch)
                if api.epoch != epoch:
                    break
                news = api.history[at:]
            for plural, old, new in news:
                at += 1
                if self.wants(plural, new):
                    self.send_event("MODIFIED" if self.wants(plural, old) else "ADDED", new)
                elif self.wants(plural, old):
                    self.send_event("DELETED", {**old, "metadata": {**old["metadata"], "resourceVersion": str(at)}})
            if "allowWatchBookmarks" in self.query:
                self.send_event("BOOKMARK", {"kind": KINDS[self.plural], "metadata": {"resourceVersion": str(at)}})
        self.wfile.write(b"0\r\n\r\n")


class Api(mock_http.Server):
    """Closed with its world. tls: a server's SSLContext."""

    def __init__(self, world, tls=None):
        super().__init__(Handler, backlog=256, tls=tls, ignores_errors=True)
        self.world, self.port = world, self.server_address[1]
        self.changed = threading.Condition()
        self.objects, self.history = {}, [(None, None, None)]  # a version is a length of the history
        self.rests, self.oldest, self.epoch = [], 0, 0
        self.token, self.page_max = None, 2
        self.asked, self.forbidden = [], set()  # of (verb, plural)
        self.cuts = []  # the next events end their connections after so many bytes
        world.sinks.append(self)

    def close(self):
        self.shutdown()
        self.end_watches()
        self.server_close()

    def put(self, plural, thing):
        with self.changed:
            metadata = {**thing["metadata"], "resourceVersion": str(len(self.history) + 1)}
            thing = {"kind": KINDS[plural], "apiVersion": version_of(plural), **thing, "metadata": metadata}
            key = (plural, metadata.get("namespace", ""), metadata["name"])
            self.history.append((plural, self.objects.get(key), thing))
            self.objects[key] = thing
            self.changed.notify_all()

    def delete(self, plural, namespace, name):
        with self.changed:
            self.history.append((plural, self.objects.pop((plural, namespace, name), None), None))
            self.changed.notify_all()

    def end_watches(self, compact=False):
        """compact: and none can go on where it was."""
        with self.changed:
            if compact:
                self.history.append((None, None, None))
                self.oldest = len(self.history)
            self.epoch += 1
            self.changed.notify_all()

    def kubeconfig(self, cluster=None, user=None):
        return self.world.write("kubeconfig", json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "here",
            "contexts": [{"name": "here", "context": {"cluster": "mock", "user": "me", "namespace": "monitoring"}}],
            "clusters": [{"name": "mock", "cluster": {"server": self.url, **(cluster or {})}}],
            "users": [{"name": "me", "user": user or {}}]}))

    def admit(self, process, **kubeconfig):
        """Makes this the cluster of a process that has not started yet."""
        process.argv = ["env", "KUBECONFIG=" + self.kubeconfig(**kubeconfig), *process.argv]
        return process


def notifiers(vmalert):
    return [t for kind in vmalert.get("/api/v1/notifiers").json()["data"]["notifiers"] for t in kind["targets"]]
