# SPDX-License-Identifier: Apache-2.0
"""The metric families that the two servers register with every feature enabled (families.c)."""
import json
import re

import certificates
from harness import World, free_port
from kubernetes_api import Api

RULES = json.dumps({"groups": [{"name": "g", "rules": [{"alert": "A", "expr": "up"}, {"record": "r", "expr": "up"}]}]})
# Descriptions of the families that have no help text.
WITHOUT_HELP = {"process_" + name: text for name, text in {
    "cpu_cores_available": "CPUs that the process may use.",
    "cpu_seconds_system_total": "CPU time in the kernel.",
    "cpu_seconds_user_total": "CPU time in user mode.",
    "io_read_bytes_total": "Bytes read by system calls.",
    "io_read_syscalls_total": "System calls that read.",
    "io_storage_read_bytes_total": "Bytes read from storage.",
    "io_storage_written_bytes_total": "Bytes written to storage.",
    "io_write_syscalls_total": "System calls that wrote.",
    "io_written_bytes_total": "Bytes written by system calls.",
    "major_pagefaults_total": "Page faults that read from storage.",
    "memory_limit_bytes": "Memory that the process may use.",
    "minor_pagefaults_total": "Page faults that were served from memory.",
    "num_threads": "Threads of the process.",
    **{f"pressure_{resource.lower().replace('/', '')}_{state}_seconds_total":
       f"Time in which {tasks} tasks of the cgroup waited for {resource}."
       for resource in ("CPU", "I/O", "memory") for state, tasks in (("waiting", "some"), ("stalled", "all"))},
    "resident_memory_anon_bytes": "Resident anonymous memory.",
    "resident_memory_file_bytes": "Resident memory of mapped files.",
    "resident_memory_peak_bytes": "Peak of the resident memory.",
    "resident_memory_shared_bytes": "Resident shared memory.",
    "virtual_memory_peak_bytes": "Peak of the virtual memory.",
}.items()}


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


def table(found: dict) -> str:
    rows = ["| Metric | Type | Labels | Description |", "| --- | --- | --- | --- |"]
    for name, (kind, labels, text) in sorted(found.items()):
        names = ", ".join(sorted(label.partition("=")[0] for label in labels.split(",")))
        rows.append(f"| `{name}` | {kind} | {names} | " + re.sub(r"([|<*])", r"\\\1", text or WITHOUT_HELP[name]) + " |")
    return "\n".join(rows)


def sections() -> dict:
    """{"alertmanager", "vmalert" or "both": its table}"""
    found = families()
    shared = found["alertmanager"].keys() & found["vmalert"].keys()
    both = {name: found["alertmanager"][name] for name in shared if found["alertmanager"][name][:2] == found["vmalert"][name][:2]}
    own = {program: {name: its[name] for name in its.keys() - both.keys()} for program, its in found.items()}
    return {name: table(its) for name, its in (own | {"both": both}).items()}
