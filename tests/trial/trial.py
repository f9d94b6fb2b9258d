# SPDX-License-Identifier: Apache-2.0
"""Carries out a plan with real processes, and records what happens."""

import contextlib
import http.client
import itertools
import json
import os
import shutil
import signal
import threading
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any

import routes
import senders
from checker import Checker
from harness import Alertmanager, Failure, Message, Reply, World, alert, request, rfc3339, under_load, wait_for
from plan import EVALUATORS, PEERS, Plan, Round
from record import Checkpoint, Listed, Notification, Record, Span, State, latest
from routes import Alert

FLAGS = ["--cluster.peer-timeout=2s", "--cluster.settle-timeout=3s", "--cluster.reconnect-interval=2s"]
SETTLE_SECONDS = 90  # What has not happened this long after a round's last step is lost.
STALL_SECONDS = 1
TIGHT_MIB, AMPLE_MIB = 48, 1024  # The memory limit is this much above what an idle peer uses.
STORM_BATCH, STORM_BATCHES_MAX = 100, 200


class Trial:
    def __init__(self, world: World, plan: Plan, record: Record):
        self.world, self.plan, self.record = world, plan, record
        self.closing = threading.Event()
        self.clock = threading.Lock()  # A notification that is dated before a checkpoint is in the record by then.
        self.failing: str | None = None
        self.ids: dict[Any, str] = {}  # of silences and acknowledgements, by their subject
        self.sink = world.sink()
        self.sink.answers = {f"/hook/{destination}": self.receive for destination in routes.DESTINATIONS}
        record.configs.append(Span(frozenset(), 0))
        self.peers = {name: world.alertmanager(name, self.config(), flags=FLAGS) for name in PEERS}
        self.evaluators: dict[str, senders.Evaluator] = {}

    def run(self) -> None:
        """Ends early at a checkpoint that is not reached."""
        with contextlib.ExitStack() as stack:
            stack.callback(self.closing.set)
            self.start_cluster()
            self.start_senders(stack)
            self.wait_cluster()
            if all(map(self.play, self.plan.rounds)) and self.settle(escalated_before=time.time()):
                self.world.stop_all()

    # ---- the start -----------------------------------------------------------------------------

    def start_cluster(self) -> None:
        environment = self.memory_limit()
        for name, peer in self.peers.items():
            peer.introduce(self.peers.values())
            peer.argv[:0] = environment
            self.start(name)
            self.in_background(self.watch, name, lambda peer=peer: peer.get("/-/healthy"))
        self.in_background(self.watch, "the disk", self.sync_disk)

    def memory_limit(self) -> list[str]:
        """A command prefix. An idle peer is measured first, since one with sanitizers uses several times as much."""
        prefix = ["env"]
        if self.plan.is_memory_tight:  # Freed memory in AddressSanitizer's quarantine counts as used.
            prefix.append(f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:quarantine_size_mb=1")
        idle = self.world.alertmanager("idle", self.config(), cluster=False)
        idle.argv[:0] = prefix
        used = int(idle.start().metric("tocsin_memory_used_bytes"))
        idle.stop()
        return [*prefix, f"GOMEMLIMIT={used + ((TIGHT_MIB if self.plan.is_memory_tight else AMPLE_MIB) << 20)}"]

    def start_senders(self, stack: contextlib.ExitStack) -> None:
        if self.plan.sender == "script":
            for peer in self.peers.values():
                self.in_background(senders.run_script, self.record, peer, self.closing)
            return
        datasource = stack.enter_context(contextlib.closing(senders.Datasource(self.record)))
        addresses = [peer.address for peer in self.peers.values()]
        for name in EVALUATORS:
            evaluator = self.evaluators[name] = senders.Evaluator(self.world, name, self.plan.sender, datasource, addresses)
            self.start_sender(name)
            self.in_background(self.watch, name, lambda address=evaluator.address: request("GET", address, "/-/healthy"))

    def in_background(self, function: Callable[..., None], *arguments: Any) -> None:
        threading.Thread(target=function, args=arguments, daemon=True).start()

    def config(self) -> str:
        return json.dumps(routes.config(self.record.configs[-1].subject, self.sink.url("")))

    def wait_cluster(self) -> None:
        wait_for("the cluster to settle", lambda: all(peer.is_settled(len(PEERS)) for peer in self.peers.values()),
                 SETTLE_SECONDS, every=0.3, alive=self.world.running)

    # ---- observing -----------------------------------------------------------------------------

    def receive(self, message: Message) -> int:
        body, destination = message.body, message.peer
        sender = next(name for name, peer in self.peers.items() if body["externalURL"].endswith(peer.address))
        alerts = [Listed(Alert(**a["labels"]), a["status"], datetime.fromisoformat(a["startsAt"]).timestamp())
                  for a in body["alerts"]]
        is_accepted = self.failing not in ("all", destination)
        with self.clock:
            self.record.notifications.append(Notification(
                time.time(), sender, destination, message.group_key, frozenset(body["groupLabels"]),
                message.headers["Idempotency-Key"], alerts, is_accepted))
        return 200 if is_accepted else 503

    def watch(self, subject: str, probe: Callable[[], Any]) -> None:
        """Records a stall whenever the probe, or this process, is slow although the plan has not frozen the subject."""
        while not self.closing.is_set():
            began = time.time()
            time.sleep(0.25)
            with contextlib.suppress(OSError, http.client.HTTPException):
                probe()
            if not any(span.subject == subject and span.overlaps(began, time.time()) for span in self.record.interruptions):
                self.note_stall(subject, began)

    def note_stall(self, subject: str, began: float) -> None:
        if time.time() - began > STALL_SECONDS:
            self.record.stalls.append(Span(subject, began, time.time()))

    def sync_disk(self) -> None:
        with open(os.path.join(self.world.folder, "probe"), "ab", buffering=0) as file:
            file.write(b".")
            os.fsync(file.fileno())

    def states(self, peer: Alertmanager) -> dict[Alert, State]:
        return {Alert(**a["labels"]): State(a["status"]["state"] == "suppressed", "acknowledgement" in a)
                for a in peer.alerts("?filter=alertname!%3DStorm")}

    # ---- rounds --------------------------------------------------------------------------------

    def play(self, round_: Round) -> bool:
        began = time.time()
        for step in round_.steps:
            time.sleep(max(0, began + step.at - time.time()))
            self.record.steps.append((time.time(), str(step)))
            getattr(self, step.verb)(*step.arguments)
        senders.wait_evaluated(list(self.evaluators.values()))
        self.wait_cluster()
        return self.settle(escalated_before=time.time() - routes.ESCALATION_SECONDS)

    def settle(self, escalated_before: float) -> bool:
        """Records a checkpoint as soon as nothing is outstanding, or else when the time is up."""
        began = time.monotonic()
        while True:
            is_late = time.monotonic() - began > under_load(SETTLE_SECONDS)
            for process in self.world.running:
                process.check_alive()
            states = {name: self.states(peer) for name, peer in self.peers.items()}
            with self.clock:
                checkpoint = Checkpoint(time.time(), escalated_before, states)
            is_settled = not Checker(self.record).outstanding(checkpoint)
            if is_settled or is_late:
                self.record.checkpoints.append(checkpoint)
                return is_settled
            time.sleep(0.5)

    def call(self, peer: str, method: str, path: str, body: Any = None) -> Reply:
        """Retries until the peer accepts the request: it may not have the alert yet."""
        def accepted() -> Reply:
            reply = request(method, self.peers[peer].address, path, body)
            if reply.status != 200:
                raise http.client.HTTPException(f"{reply.status} {reply.text}")
            return reply
        return wait_for(f"{peer} to accept {method} {path}", accepted, SETTLE_SECONDS, every=0.3, alive=self.world.running)

    # ---- steps: alerts and people --------------------------------------------------------------

    def fire(self, subject: Alert) -> None:
        self.record.episodes.append(Span(subject, time.time()))

    def resolve(self, subject: Alert) -> None:
        for span in self.record.episodes + self.record.acknowledgements:
            if span.subject == subject:
                span.end = min(span.end, time.time())

    def silence(self, matcher: str, peer: str) -> None:
        name, _, value = matcher.partition("=")
        self.record.silences.append(Span(matcher, time.time()))
        self.ids[matcher] = self.call(peer, "POST", "/api/v2/silences", {
            "matchers": [{"name": name, "value": value, "isRegex": False}], "startsAt": rfc3339(), "endsAt": rfc3339(86400),
            "createdBy": "trial", "comment": "maintenance"}).json()["silenceID"]

    def expire(self, matcher: str, peer: str) -> None:
        latest(self.record.silences, matcher).end = time.time()
        self.call(peer, "DELETE", f"/api/v2/silence/{self.ids[matcher]}")

    def acknowledge(self, subject: Alert, peer: str) -> None:
        self.record.acknowledgements.append(Span(subject, time.time()))
        self.ids[subject] = self.call(peer, "POST", "/api/v2/acknowledgements", {
            "alerts": [{"labels": subject._asdict(), "startsAt": rfc3339(3600)}], "createdBy": "trial"}).json()["id"]

    def undo(self, subject: Alert, peer: str) -> None:
        latest(self.record.acknowledgements, subject).end = time.time()
        self.call(peer, "DELETE", f"/api/v2/acknowledgement/{self.ids[subject]}")

    # ---- steps: faults -------------------------------------------------------------------------

    def interrupt(self, peer: str) -> None:
        self.record.interruptions.append(Span(peer, time.time()))

    def resume(self, peer: str) -> None:
        for span in self.record.interruptions:
            if span.subject == peer:
                span.end = min(span.end, time.time())

    def start(self, peer: str) -> None:
        began = time.time()
        self.record.starts.append(began)
        self.peers[peer].start()
        self.note_stall(peer, began)
        self.resume(peer)

    def start_empty(self, peer: str) -> None:
        shutil.rmtree(self.peers[peer].data)
        self.start(peer)

    def stop(self, peer: str) -> None:
        self.peers[peer].stop()

    def restart(self, peer: str) -> None:
        self.wait_cluster()
        self.stop(peer)
        self.start(peer)

    def kill(self, peer: str) -> None:
        self.interrupt(peer)
        self.peers[peer].kill()

    def kill_all(self) -> None:
        for action, peer in itertools.product((self.kill, self.start), PEERS):
            action(peer)

    def freeze(self, peer: str) -> None:
        self.interrupt(peer)
        self.peers[peer].popen.send_signal(signal.SIGSTOP)

    def thaw(self, peer: str) -> None:
        self.peers[peer].popen.send_signal(signal.SIGCONT)
        self.resume(peer)

    def edit(self, edit: str) -> None:
        """Makes the edit, or takes it back. Each peer gets it with its next reload."""
        before = self.record.configs[-1]
        before.end = time.time()
        self.record.configs.append(Span(before.subject ^ {edit}, before.end))

    def reload(self, peer: str) -> None:
        """A reload that the memory budget rejects is replaced by a restart."""
        self.world.write(f"{peer}.yml", self.config())
        reply = request("POST", self.peers[peer].address, "/-/reload")
        if reply.status != 200 and self.plan.is_memory_tight and "memory" in reply.text:
            self.record.steps.append((time.time(), f"restart {peer}: {reply.text.strip()}"))
            self.restart(peer)
        elif reply.status != 200:
            raise Failure(f"{peer} did not reload: {reply.text}")

    def fail(self, destination: str) -> None:
        self.failing = destination

    def recover(self, _destination: str) -> None:
        self.failing = None

    def await_fallbacks(self) -> None:
        """The pager recovers once the fallback has got what it has rejected, or else when the time is up."""
        deadline = time.monotonic() + under_load(SETTLE_SECONDS)
        while True:
            with self.clock:
                now = time.time()
            if not list(Checker(self.record).missing_fallbacks(now)) or time.monotonic() > deadline:
                break
            time.sleep(0.5)
        self.record.fallbacks_due.append(now)
        self.recover("pager")

    def kill_sender(self, name: str) -> None:
        self.evaluators[name].kill()

    def start_sender(self, name: str) -> None:
        evaluator = self.evaluators[name].start()
        wait_for(f"{name} to evaluate", evaluator.evaluations, every=0.3, alive=[evaluator])

    def storm(self) -> None:
        """Fills each peer's budget until it rejects alerts. They wait for their first flush until the trial is over."""
        for batch in range(STORM_BATCHES_MAX):
            alerts = [alert("Storm", 86400, number=f"{batch}-{i}") for i in range(STORM_BATCH)]
            if all([request("POST", peer.address, "/api/v2/alerts", alerts).status == 429 for peer in self.peers.values()]):
                self.record.steps.append((time.time(), f"all peers reject the storm after {batch * STORM_BATCH} alerts"))
                return
        raise Failure("the memory limit rejected no alerts")
