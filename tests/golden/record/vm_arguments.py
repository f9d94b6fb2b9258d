# SPDX-License-Identifier: Apache-2.0
"""Whole command lines, in the forms that Kubernetes operators and charts write."""
import json
import re
import shlex

from rig import Alertmanager, Exited, free_address, lines, topic
from vmalert import NOTIFY, group, vmalert

# "flags" declares the flags of a line that is refused, each by a value of its type.
VMALERT_FLAGS = {"external.label": [], "notifier.tlsServerName": [], "external.alert.source": "",
                 "disableAlertgroupLabel": "true"}
VMALERT_LINES = r"""
    -external.label=hall=north -external.label=shift=day
    -external.label=hall=north,shift=day --external.label kiln=a
    '-external.label="hall=north,west",shift=day' -disableAlertgroupLabel
    -notifier.tlsServerName=,b.example, --disableAlertgroupLabel=true
    -notifier.tlsServerName=a.example -notifier.tlsServerName= -notifier.tlsServerName=c.example
    '-external.alert.source=view?q={"expr":{{ .Expr|jsonEscape|queryEscape }},"to":"now"}'
    -external.alert.source=first -external.alert.source second
    -external.alert.source -disableAlertgroupLabel
    -disableAlertgroupLabel=1 -external.alert.source==
    -disableAlertgroupLabel=yes
    -no-disableAlertgroupLabel
    ---external.alert.source=a
    -external.alert.source
    -External.Label=a=b"""
ALERTMANAGER_LINES = """
    --cluster.peer-name=kiln-0
    --cluster.peer-name kiln-0
    --cluster.peer-name=a=b,c
    '--cluster.peer-name="a b"'
    --cluster.peer-name=--a
    --cluster.peer-name --a
    --cluster.peer-name=a --cluster.peer-name=b
    -cluster.peer-name=a
    --cluster.peer-name
    --cluster.peer-nam=a"""


def parsed_by_vmalert(argv):
    """/flags prints a list with commas, and quotes the items that have one."""
    with vmalert([group()], [NOTIFY, *argv]) as (server, _):
        printed = {name: json.loads(value) for name, value in re.findall(r"(?m)^-(.*?)=(.*)", server.get("/flags"))}
    return {name: value if VMALERT_FLAGS[name] != [] else
            [json.loads(item) if item[:1] == '"' else item for item in re.findall(r'("(?:[^"\\]|\\.)*"|[^,]*),', value + ",")]
            for name, value in printed.items() if name in VMALERT_FLAGS}


def parsed_by_alertmanager(argv):
    with Alertmanager(flags=argv, cluster=free_address()) as am:
        return {"cluster.peer-name": am.get("/api/v2/status")["cluster"]["name"]}


def command_lines(kind, block, parse, flags):
    for argv in map(shlex.split, lines(block)):
        try:
            yield {"kind": kind, "argv": argv, "parsed": parse(argv)}
        except Exited:
            yield {"kind": kind, "argv": argv, "flags": flags, "error": True}


@topic("operator-args", "vmalert alertmanager")
def arguments(_):
    yield from command_lines("VMAlert", VMALERT_LINES, parsed_by_vmalert, VMALERT_FLAGS)
    yield from command_lines("VMAlertmanager", ALERTMANAGER_LINES, parsed_by_alertmanager, {"cluster.peer-name": ""})
