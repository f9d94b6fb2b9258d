# SPDX-License-Identifier: Apache-2.0
"""Prints docs/metrics.md: what /metrics of both programs say about themselves.

    TOCSIN_BIN=$PWD/build/release/bin python3 -B tests/e2e/metrics_page.py > docs/metrics.md
"""
import glob
import json
import os
import re

from harness import World, alert, request, wait_for
from kubernetes_api import Api

ROOT = os.path.join(os.path.dirname(__file__), "..", "..")
HEAD = """\
# Metrics

Made from the running programs by `tests/e2e/metrics_page.py`. Names, types and labels stay ([upgrading.md](upgrading.md)).
vmalert writes types and meanings, too, with `-metrics.exposeMetadata`. [docker/monitoring](../docker/monitoring) has alerts made
of them, and a dashboard. [Events](events.md) and [traces](traces.md) have metrics of their own while they are on.
"""
CONFIG = """\
route: {{receiver: fails, group_by: [alertname], group_wait: 0s, routes: [{{receiver: cut, matchers: [alertname=Cut]}}]}}
receivers:
- name: fails
  webhook_configs: [{{url: 'http://127.0.0.1:1/'}}]
- name: cut
  slack_configs: [{{api_url: '{url}', channel: c, title: '{{{{ template "missing" . }}}}'}}]
"""
TOO_LARGE = {name: '{{ printf "%999999d" 1 }}' for name in "abcdefghijklmnop"}  # for a budget of 32 MiB
RULES = json.dumps({"groups": [
    {"name": "g", "interval": "1s", "rules": [{"alert": "A", "expr": "vector(1)"}, {"record": "r", "expr": "vector(1)"},
                                              {"alert": "TooLarge", "expr": "vector(1)", "annotations": TOO_LARGE}]}]})


def families(address):
    """{name: (type, labels, meaning)}"""
    found = {}
    for line in request("GET", address, "/metrics").text.splitlines():
        if match := re.match(r"# (HELP|TYPE) (\S+) (.*)", line):
            found.setdefault(match[2], ["", set(), ""])[{"TYPE": 0, "HELP": 2}[match[1]]] = match[3]
        elif match := re.match(r"([^{ ]+)(?:\{(.*)\})? ", line):
            name = match[1] if match[1] in found else re.sub(r"_(bucket|sum|count)$", "", match[1])
            if name in found:
                found[name][1] |= set(re.findall(r'(\w+)="', match[2] or "")) - {"le", "vmrange", "quantile"}
    return found


def meanings():
    """From the sources: vmalert's lines have none, as upstream's."""
    found = {}
    for path in (*glob.glob(f"{ROOT}/vmalert/**/*.c", recursive=True), *glob.glob(f"{ROOT}/base/*/*.c")):
        with open(path, encoding="utf-8") as f:
            for name, text in re.findall(r'"(\w+)",\s*((?:"[^"]*"\s*)+)', f.read()):
                found[name] = "".join(re.findall(r'"([^"]*)"', text))
    return found


def table(found, wanted):
    texts = meanings()
    print("\n| metric | type | labels | meaning |\n| --- | --- | --- | --- |")
    for name, (kind, labels, meaning) in sorted(found.items()):
        if wanted(name):
            cell = (meaning or texts.get(name, "")).replace("|", "\\|")
            print(f"| `{name}` | {kind} | {', '.join(sorted(labels))} | {cell} |")


def running():
    """{program: families} of both, in a moment in which each metric has something to tell."""
    with World() as world:
        sink = world.sink()
        am = world.alertmanager("am", CONFIG.format(url=sink.url("x")), flags=["--cluster.settle-timeout=0s"]).start()
        world.alertmanager("peer", CONFIG.format(url=sink.url("x")), [am]).start()
        database = world.victoria_metrics().start()
        vmalert = world.vmalert("vmalert", RULES, database.address, [am.address], flags=[
            "-remoteWrite.tmpDataPath=queues", "-cluster.selector=app=vmalert",
            "-storageDataPath=state", "-rule.skipInvalidFiles", "-rule=" + world.write("invalid.yml", "["),
            "-memory.allowedBytes=32MiB", "-metrics.exposeMetadata", f"-remoteWrite.url=http://{database.address}"])
        Api(world).admit(vmalert).start()
        am.post_alerts([alert("Cut"), alert("Fails")])
        for name in ("tocsin_trouble_since_timestamp_seconds", "tocsin_notification_template_failures_total",
                     "tocsin_cluster_replication_lag_bytes", "alertmanager_cluster_pings_seconds"):
            wait_for(name, lambda name=name: name in families(am.address), alive=[am])
        wait_for("an evaluation", lambda: vmalert.metric("tocsin_rule_memory_exceeded") > 0, alive=[vmalert])
        found = {"alertmanager": families(am.address), "vmalert": families(vmalert.address)}
        world.stop_all()
        return found


def main():
    found = running()
    print(HEAD, end="")
    for program, its in found.items():
        print(f"\n## {program}")
        table(its, lambda name: not name.startswith(("process_", "flag")))
    print("\n## The process, in both")
    table(found["vmalert"] | found["alertmanager"], lambda name: name.startswith("process_"))


if __name__ == "__main__":
    main()
