# SPDX-License-Identifier: Apache-2.0
"""The metric families that the two servers register with every feature enabled (families.c)."""
import fnmatch
import json
import re

import certificates
from flags_page import listing
from harness import World, free_port
from kubernetes_api import Api
from sources import implied_type

RULES = json.dumps({"groups": [{"name": "g", "rules": [{"alert": "A", "expr": "up"}, {"record": "r", "expr": "up"}]}]})
# {pattern: description}. The families that match share a row, since their names say how they differ.
SHARED_ROWS = {
    "tocsin_acknowledgements_.*": "Alerts whose acknowledgement was made, or undone, by requests to this peer.",
    "tocsin_datasource_quer.*": "Queries. Pending ones are queued or in flight.",
    "tocsin_remotewrite_disk(_limit)?_bytes": "Size of the target's queue. At the limit, its oldest samples are dropped.",
    "tocsin_remotewrite_(dropped|pending|sent)_rows.*": "Samples for the target. They count as sent once it accepts them.",
    "tocsin_trouble.*": "Current health problems, and when each began.",
}
# The end of a help text that the family's name or labels say already.
SAID_BY_NAME = re.compile(r", (in (Unix )?seconds|in bytes|by (state|status|outcome|reason|integration( and reason)?))(?=\.?$)")


def alertmanager(world: World, nowhere: str):
    config = {"route": {"receiver": "r"}, "receivers": [{"name": "r"}], "tracing": {"endpoint": nowhere},
              "event_recorder": {"file_outputs": [{"name": "f", "path": "events"}]}}
    tls = {"tls_server_config": {"cert": certificates.leaf().pem, "key_file": certificates.key_file("leaf")}}
    return world.alertmanager("alertmanager", json.dumps(config), flags=[
        "--enable-feature=event-recorder", "--cluster.tls-config=" + world.write("tls.yml", json.dumps(tls))])


def vmalert(world: World, nowhere: str):
    notifiers = {"static_configs": [{"targets": [nowhere]}], "consul_sd_configs": [{"server": nowhere}]}
    return Api(world).admit(world.vmalert("vmalert", RULES, nowhere, [], flags=[
        "-notifier.config=" + world.write("notifiers.yml", json.dumps(notifiers)), "-cluster.selector=app=vmalert",
        f"-remoteWrite.url=http://{nowhere}", "-remoteWrite.tmpDataPath=queues", "-storageDataPath=state",
        "-datasource.config=" + world.write("datasources.yml", "datasources: []"),
        "-rule.skipInvalidFiles", f"-tracing.endpoint={nowhere}"]))


def families() -> dict:
    """{program: {name: (type, labels, help)}}"""
    found = {}
    with World() as world:
        nowhere = f"127.0.0.1:{free_port()}"
        for process in (alertmanager(world, nowhere), vmalert(world, nowhere)):
            process.argv[process.argv.index(world.program(process.name))] = world.program("reference_" + process.name)
            process.start().get("/metrics")  # the first scrape registers some families
            process.stop()
            rows = re.findall(r"^family\t(.*)\t(.*)\t(.*)\t(.*)", process.log(), re.MULTILINE)
            found[process.name] = {name: tuple(rest) for name, *rest in rows}
    return found


def label_names(labels: str) -> list:
    return sorted(label.partition("=")[0] for label in labels.split(",") if label)


def all_metrics(found: dict) -> set:
    """The lines of interface.txt."""
    return {" ".join(["metric", name, kind.replace("histogram (vmrange)", "vmrange histogram"), *label_names(labels)])
            for its in found.values() for name, (kind, labels, _) in its.items()}


def signature(name: str, kind: str, labels: str) -> str:
    """The name, its labels, and its type unless the name implies it."""
    names = ", ".join(label_names(labels))
    return f"`{name}`" + (f" {{{names}}}" if names else "") + ("" if kind == implied_type(name) else f" ({kind})")


def table(found: dict) -> str:
    """Families with one description share a row."""
    rows = {}
    for name, (kind, labels, text) in sorted(found.items()):
        shared = (description for pattern, description in SHARED_ROWS.items() if re.fullmatch(pattern, name))
        text = next(shared, SAID_BY_NAME.sub("", text))
        assert text, f"{name} has no help text; add it to SHARED_ROWS"
        rows.setdefault(re.sub(r"([|<*])", r"\\\1", text.removesuffix(".")), []).append(signature(name, kind, labels))
    lines = (f"| {', '.join(its)} | {text}. |" for text, its in rows.items())
    return "\n".join(["| Metric | Description |", "| --- | --- |", *lines])


def section(found: dict, program: str, only_named: list) -> str:
    """The families of "alertmanager", "vmalert" or "both". Upstream's, and those that match `only_named`, get no row."""
    shared = found["alertmanager"].keys() & found["vmalert"].keys()
    its = {name: family for name, family in found["vmalert" if program == "both" else program].items()
           if (name in shared) == (program == "both")}
    own = {name for name in its if name.startswith("tocsin_")}
    named = {name for pattern in only_named for name in fnmatch.filter(own, pattern)}
    lists = {"For debugging": named, "As upstream": {name for name in its.keys() - own if name.startswith(program + "_")}}
    return "\n\n".join([table({name: its[name] for name in own - named}),
                        *(f"{title}: {listing(sorted(names))}." for title, names in lists.items() if names)])
