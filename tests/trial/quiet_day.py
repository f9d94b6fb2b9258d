# SPDX-License-Identifier: Apache-2.0
"""Plays the scenes of a quiet day without any fault, and records every notification.

For each kind of sender, two replicas post to a cluster of three Tocsin peers and to two separate upstream Alertmanagers. A single
upstream is the strictest comparison, since it has no peer that could send a duplicate.
"""

import contextlib
import functools
import json
import random
import re
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any

import scenes
import stalls
from harness import Failure, World, request, under_load, wait_for
from network import Loopback
from plan import EVALUATORS, PEERS
from quiet_record import CHAINS, CONTROL, SIDES, TOCSIN, UPSTREAM, Chain, Day
from record import Listed, Span, latest
from routes import Alert
from scenes import Scene
from senders import Datasource, Evaluator, has_flag, parse_time, timestamp
from server import Request, Response, Server
from sides import Peer, Programs, parse_listed, parse_notification
from trial import sleep_until

DAY_SECONDS = 86400
RELOAD_SECONDS = 2  # for all Alertmanagers, before the first scene
QUERY_SECONDS_MAX = 0.6


class SceneDatasource(Datasource):
    """Each rule's query has its own latency, with a median of 40 ms. That separates the posts of one rule group."""

    def __init__(self, day: Day):
        self.day = day
        self.episodes: dict[str, list[Span]] = defaultdict(list)  # by expression
        super().__init__(day.record, threading.Lock(), sorted({e.subject for scene in day.scenes for e in scene.episodes}))

    def add(self, episode: Span) -> None:
        self.record.episodes.append(episode)
        self.episodes[scenes.expression(episode.subject.alertname, episode.subject.severity)].append(episode)

    def select(self, expression: str, at: float) -> list[Alert]:
        return [episode.subject for episode in self.episodes[expression] if episode.covers(at, at)]

    def query(self, parameters: dict[str, str]) -> Response:
        latency = random.Random(f"{self.day.seed} {parameters['query']}").lognormvariate(-3.2, 1)
        return super().query(parameters)._replace(delay=min(latency, QUERY_SECONDS_MAX) / self.day.pace.speed)


class QuietDay(contextlib.ExitStack):
    """Leaving it ends its servers and threads. The processes belong to the world."""

    def __init__(self, world: World, day: Day, tocsin: Programs, upstream: Programs):
        super().__init__()
        self.world, self.day, self.tocsin, self.upstream, self.network = world, day, tocsin, upstream, Loopback()
        self.datasource = SceneDatasource(day)
        self.datasource_address = self.serve(self.datasource.respond)
        self.webhooks = {chain: self.serve(functools.partial(self.receive, chain)) for chain in CHAINS}
        self.peers = {chain: self.make_peers(chain) for chain in CHAINS}
        self.all_peers = [peer for peers in self.peers.values() for peer in peers]
        self.rules_path = world.write("rules.yml", json.dumps({"groups": scenes.rule_groups(day.pace)}))
        self.silence_ids: dict[tuple[str, Peer], str] = {}
        self.closing = threading.Event()
        self.callback(self.closing.set)

    def run(self) -> None:
        self.start_all()
        self.begin()
        for seconds, step in sorted(self.steps(), key=lambda pair: pair[0]):
            sleep_until(self.day.time_of(seconds))
            step()
            stalls.note(self.day.record, "the script", self.day.time_of(seconds))
        sleep_until(self.day.ended)
        self.closing.set()
        self.world.stop_all()

    # ---- processes ------------------------------------------------------------------------------

    def serve(self, respond: Callable[[Request], Response]) -> str:
        return self.enter_context(Server(self.network.services_ip, respond)).address

    def config(self, chain: Chain) -> str:
        return json.dumps(scenes.config(f"http://{self.webhooks[chain]}/", self.day.pace, self.day.began))

    def make_peers(self, chain: Chain) -> list[Peer]:
        config, flags = self.config(chain), list(self.day.pace.flags.get("alertmanager", ()))
        if chain.side != TOCSIN:
            return [Peer(self.world, self.network.host(str(chain)), self.upstream.alertmanager, config, True, [], cluster=False)]
        peers = [Peer(self.world, self.network.host(f"{chain}-{name}"), self.tocsin.alertmanager, config, False, flags)
                 for name in PEERS]
        for peer in peers:
            peer.introduce(peers)
        return peers

    def start_senders(self, kind: str, programs: Programs, *sides: str) -> list[Evaluator]:
        chains, pace = [Chain(kind, side) for side in sides], self.day.pace
        targets = [peer.address for chain in chains for peer in self.peers[chain]]
        targets.append(self.serve(functools.partial(self.note_post, chains)))
        return [Evaluator(self.world, self.network.host(f"{chains[0]}-{name}"), kind, getattr(programs, kind),
                          programs is self.tocsin, self.rules_path, pace.evaluation, self.datasource_address, targets,
                          pace.flags.get(kind, ()), is_replica=True).start() for name in EVALUATORS]

    def start_all(self) -> None:
        for peer in self.all_peers:
            peer.start()
        self.day.keeps_empty_groups = any(keeps_empty_groups(peer) for peer in self.all_peers if not peer.ours)
        senders = self.start_senders("prometheus", self.upstream, *SIDES)
        # With the -rule.resendDelay of the short timers, any two vmalerts post a resolution at different times.
        self.day.shares_vmalert = "vmalert" in self.day.pace.flags or not has_flag(self.upstream.vmalert, "-rule.evalDelay")
        if self.day.shares_vmalert:
            senders += self.start_senders("vmalert", self.tocsin, *SIDES)
        else:
            senders += self.start_senders("vmalert", self.tocsin, TOCSIN)
            senders += self.start_senders("vmalert", self.upstream, UPSTREAM, CONTROL)
        wait_for("the clusters to settle, and the senders to evaluate",
                 lambda: all(peer.is_settled(len(PEERS)) for peer in self.all_peers if peer.ours)
                 and all(sender.is_sending() for sender in senders), 120, every=1, alive=self.world.running)
        stalls.watch(self.day.record, {peer.name: peer.address for peer in self.all_peers}, self.world.folder, self.closing)

    def begin(self) -> None:
        """The time intervals depend on when the day begins, which is known only once everything runs."""
        day = self.day
        day.began = time.time() + under_load(RELOAD_SECONDS)
        for chain, peers in self.peers.items():
            for peer in peers:
                self.world.write(f"{peer.name}.yml", self.config(chain))
                call(peer, "POST", "/-/reload")
        for scene in day.scenes:
            for episode in scene.episodes:
                self.datasource.add(Span(episode.subject, day.time_of(episode.start), day.time_of(episode.end)))

    # ---- recording ------------------------------------------------------------------------------

    def receive(self, chain: Chain, webhook: Request) -> Response:
        self.day.notifications[chain].append(parse_notification(webhook, self.peers[chain], parse_site_alert))
        return Response(200, {})

    def note_post(self, chains: list[Chain], post: Request) -> Response:
        """The senders take this server for one more Alertmanager. A vmalert whose queries are slow also reads its alerts."""
        if not post.body:
            return Response(200, {}, "[]")
        now = time.time()
        for item in json.loads(post.body):
            listed = parse_site_alert({**item, "status": "firing" if parse_time(item["endsAt"]) > now else "resolved"})
            for chain in chains:
                self.day.posts[chain].setdefault(listed, now)
        return Response(200, {})

    # ---- steps ----------------------------------------------------------------------------------

    def steps(self) -> Iterator[tuple[float, Callable[[], None]]]:
        for scene in self.day.scenes:
            if scene.old_alert:
                yield scene.old_alert.start, functools.partial(self.post_old, scene.old_alert.subject)
            if scene.silence:
                yield scene.silence.start, functools.partial(self.silence, scene, scene.silence)
                if scene.silence.is_expired_by_script:
                    yield scene.silence.end, functools.partial(self.expire, scene)

    def post_old(self, alert: Alert) -> None:
        now = time.time()
        self.day.record.episodes.append(Span(alert, now - DAY_SECONDS))
        for peer in self.all_peers:
            peer.post_alerts([{"labels": alert._asdict(), "startsAt": timestamp(now - DAY_SECONDS),
                               "endsAt": timestamp(now + DAY_SECONDS)}])

    def peer_of_each_chain(self, scene: Scene) -> list[Peer]:
        return [peers[scene.number % len(peers)] for peers in self.peers.values()]

    def silence(self, scene: Scene, silence: scenes.Silence) -> None:
        """It has its whole length even if this step is late, since an Alertmanager rejects an end in the past."""
        now = time.time()
        end = now + (DAY_SECONDS if silence.is_expired_by_script else (silence.end - silence.start) / self.day.pace.speed)
        self.day.record.silences.append(Span(f"service={scene.name}", now, end))
        for peer in self.peer_of_each_chain(scene):
            self.silence_ids[scene.name, peer] = json.loads(call(peer, "POST", "/api/v2/silences", {
                "matchers": [{"name": "service", "value": scene.name, "isRegex": False}], "startsAt": timestamp(now),
                "endsAt": timestamp(end), "createdBy": "trial", "comment": scene.kind}))["silenceID"]

    def expire(self, scene: Scene) -> None:
        latest(self.day.record.silences, f"service={scene.name}").end = time.time()
        for peer in self.peer_of_each_chain(scene):
            call(peer, "DELETE", f"/api/v2/silence/{self.silence_ids[scene.name, peer]}")


def parse_site_alert(item: dict[str, Any]) -> Listed:
    """Its other labels follow from these."""
    return parse_listed({**item, "labels": {name: item["labels"][name] for name in Alert._fields}})


def keeps_empty_groups(upstream: Peer) -> bool:
    """A build without a version counts as current."""
    version = re.match(r"0\.(\d+)", upstream.status()["versionInfo"]["version"])
    return bool(version and int(version[1]) < 32)


def call(peer: Peer, method: str, path: str, body: Any = None) -> str:
    reply = request(method, peer.address, path, body)
    if reply.status != 200:
        raise Failure(f"{peer.name} responded to {method} {path} with {reply.status}: {reply.text}")
    return reply.text
