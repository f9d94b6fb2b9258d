# SPDX-License-Identifier: Apache-2.0
"""Real processes on loopback for end-to-end tests, the demo and the benchmark.

Everything a World starts lives in its temporary folder and its process table, and both are gone
when the World is closed: on success, on failure, on Ctrl-C and on SIGTERM. Children also die with
the process that started them (setpriv --pdeathsig), so that even kill -9 leaves nothing behind.

A process that exits by itself fails the test, at the latest when the World is closed. A test that
expects an exit calls wait_exit().

Nothing here sleeps for luck: wait_for() polls a condition until a deadline and says what it waited
for when that passes. Start processes from the main thread only: the kernel ties the death signal to
the thread that forked.

Environment: TOCSIN_BIN is the folder of our programs. UPSTREAM_ALERTMANAGER is the upstream program
that stands beside them (otherwise the packaged one of Debian), which makes every interop test one
with that version: UPSTREAM_ALERTMANAGER=~/alertmanager-0.34/alertmanager ctest --preset dev -L interop
"""

import contextlib
import http.client
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.parse

import mock_http

PACKAGED = "/usr/bin"
ALERTMANAGER_PACKAGED = os.environ.get("UPSTREAM_ALERTMANAGER") or PACKAGED + "/prometheus-alertmanager"
VMALERT_PACKAGED = PACKAGED + "/vmalert"
VICTORIA_METRICS = PACKAGED + "/victoria-metrics"

START_SECONDS = 30  # an instrumented program on a busy machine
STOP_SECONDS = 20
LOAD_FACTOR_MAX = 10
LOG_TAIL_BYTES = 4000

# Sanitizers, asserts, panic() and the handler of fatal signals print this. It fails a test whatever the exit code is.
CRASH = re.compile(r"ERROR: AddressSanitizer|ERROR: LeakSanitizer|WARNING: ThreadSanitizer|runtime error:"
                   r"|Assertion .* failed|^panic: |^fatal: |^fatal signal", re.MULTILINE)

# A bookkeeping error, which a release only logs, aborts every program that a test starts.
os.environ.setdefault("TOCSIN_ABORT_ON_BUG", "1")

# Keys and settings of whoever runs the tests are not for the programs under test.
for _name in [name for name in os.environ if name.startswith("AWS_")]:
    del os.environ[_name]


def seed_of_the_run():
    """What random tests begin with: another one each night, else always the same, so that what fails
    is the change and not the dice."""
    return random.getrandbits(32) if os.environ.get("TOCSIN_NIGHTLY") == "1" else 1


class Failure(AssertionError):
    """What went wrong, in a sentence for people."""


# ---- waiting -----------------------------------------------------------------------------------

def under_load(seconds: float) -> float:
    """A time limit, extended in proportion to the load once more than two threads per CPU are runnable.

    Every upper bound on wall-clock time goes through this function. On a quiet machine the limit is unchanged.
    """
    overload = os.getloadavg()[0] / (2 * len(os.sched_getaffinity(0)))
    return seconds * min(max(overload, 1), LOAD_FACTOR_MAX)


# Added to a product timer that must run out during a test, but only after a step of it. It is 0 up to six runnable
# threads per CPU, and outlasts a stalled process beyond that. A timer that need not run out is an hour long instead.
STALL_SECONDS = min(max(round(under_load(4)) - 12, 0), 8)
# Patience for an alert with such a lifetime, which lasts four more if it is restored or held.
EXPIRY_SECONDS = 60 + 5 * STALL_SECONDS
# A silent peer is declared dead after five probe intervals.
PROBE_FLAG = f"--cluster.probe-interval={1 + STALL_SECONDS / 4:g}s"


def wait_for(what, condition, seconds=START_SECONDS, every=0.05, alive=()):
    """Returns the first true value of condition(); OSErrors count as "not yet".

    Fails as soon as one of the processes `alive` has ended.
    """
    began = time.monotonic()
    last = None
    while True:
        waited = time.monotonic() - began  # read first, so that the last poll starts after the deadline
        try:
            value = condition()
            if value:
                return value
            last = None
        except (OSError, http.client.HTTPException) as error:
            last = error
        for process in alive:
            process.check_alive()
        if waited >= under_load(seconds):
            raise Failure(f"waited {waited:.1f} s for {what}" + (f": {last}" if last else ""))
        time.sleep(every)


def holds(what, condition, seconds, every=0.1, seen=lambda: ""):
    """Fails as soon as condition() is false within the given time: for "and nothing more comes"."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if not condition():
            raise Failure(f"did not hold: {what} {seen()}")
        time.sleep(every)


# ---- ports -------------------------------------------------------------------------------------

_reservations = []


def free_port():
    """A port that is free for TCP and UDP and that no other harness hands out meanwhile.

    It lies below the kernel's ephemeral range, so that no outgoing connection takes it between this
    call and the bind of the program it is for. An abstract Unix socket is the reservation among
    harnesses that run at the same time; it vanishes with this process.
    """
    with open("/proc/sys/net/ipv4/ip_local_port_range", encoding="ascii") as f:
        low = int(f.read().split()[0])
    first, last = 10081, low - 1 if low > 12000 else 32767  # browsers refuse to connect to 10080
    for _ in range(1000):
        port = random.randint(first, last)
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0tocsin-test-port-{port}")
            with socket.socket() as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
                tcp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                tcp.bind(("127.0.0.1", port))
                udp.bind(("127.0.0.1", port))
        except OSError:
            reservation.close()
            continue
        _reservations.append(reservation)
        return port
    raise Failure("found no free port")


# ---- HTTP --------------------------------------------------------------------------------------

class Reply:
    def __init__(self, status, body, headers):
        self.status, self.body, self.headers = status, body, headers

    @property
    def text(self):
        return self.body.decode("utf-8", "replace")

    def json(self):
        return json.loads(self.body)


def request(method, address, path, body=None, headers=None, timeout=20):
    """One HTTP exchange. A body that is not bytes or str is sent as JSON."""
    headers = dict(headers or {})
    if body is not None and not isinstance(body, (bytes, str)):
        body = json.dumps(body)
        headers.setdefault("Content-Type", "application/json")
    connection = http.client.HTTPConnection(address, timeout=under_load(timeout))
    try:
        connection.request(method, path, body, headers)
        reply = connection.getresponse()
        return Reply(reply.status, reply.read(), reply.headers)
    finally:
        connection.close()


def metrics(address):
    """/metrics as {'name{label="value"}': number}."""
    found = {}
    for line in request("GET", address, "/metrics").text.splitlines():
        if line and not line.startswith("#"):
            name, _, value = line.rpartition(" ")
            found[name] = float(value)
    return found


def metric_sum(address, name, **labels):
    """The sum of all series of this name that have the given labels."""
    total = 0
    for series, value in metrics(address).items():
        if series.partition("{")[0] == name and all(f'{k}="{v}"' in series for k, v in labels.items()):
            total += value
    return total


def turns(address):
    """The turns of a program's event loop so far: {upper bound in seconds: how many took no longer}."""
    prefix = 'tocsin_loop_turn_seconds_bucket{le="'
    return {float(k[len(prefix):-2]): n for k, n in metrics(address).items() if k.startswith(prefix)}


def turn_quantile(q, before, after):
    """How many seconds this share of the turns between two looks took at most, as histogram_quantile says it."""
    bounds = sorted(after)
    counts = [after[b] - before.get(b, 0) for b in bounds]
    rank = q * counts[-1]
    i = next(i for i, n in enumerate(counts) if n >= rank)
    low, below = (bounds[i - 1], counts[i - 1]) if i else (0, 0)
    return low + (bounds[i] - low) * (rank - below) / (counts[i] - below)


# ---- processes ---------------------------------------------------------------------------------

def need_program(program: str) -> None:
    """Skips the test without it. In CI, tests/tools/summary.py counts that as a failure."""
    if not shutil.which(program):
        raise unittest.SkipTest(f"{program} is not installed")


def is_static(program: str) -> bool:
    """A dynamically linked program names its loader near the start of the file."""
    with open(program, "rb") as f:
        start = f.read(4096)
    return start.startswith(b"\x7fELF") and b"/ld-" not in start


def check_exit(name: str, code: int, output: str) -> None:
    """Fails if a program of ours that has exited outside a World died of a signal or reported a crash."""
    if code < 0 or CRASH.search(output):
        raise Failure(f"{name} crashed with code {code}\n{output[-LOG_TAIL_BYTES:]}")


class Process:
    """A program with its log file. `ours`: must survive everything and exit with 0 on SIGTERM."""

    def __init__(self, world, name, argv, ours):
        self.world, self.name, self.argv, self.ours = world, name, argv, ours
        self.log_path = os.path.join(world.folder, name + ".log")
        self.popen = None
        self.log_offset = 0  # The output of the latest start begins at this byte.

    def start(self, pass_fds=()):
        if self in self.world.running:
            self.check_alive()
            raise Failure(f"{self.name} is already running")
        if not self.ours and os.path.dirname(self.argv[0]) in ("", PACKAGED):
            need_program(self.argv[0])
        with open(self.log_path, "ab") as log:
            self.log_offset = log.tell()
            self.popen = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *self.argv], stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, cwd=self.world.folder, start_new_session=True, pass_fds=pass_fds)
        self.world.running.append(self)
        return self

    @property
    def pid(self):
        return self.popen.pid

    def _is_logging(self):
        """Whether the thread that writes a server's queued log lines is at work."""
        with contextlib.suppress(OSError):
            for thread in sorted(os.listdir(f"/proc/{self.pid}/task"), key=int):
                with open(f"/proc/{self.pid}/task/{thread}/stat", encoding="utf-8") as f:
                    _, name, state, *_ = f.read().split()
                if name == "(log)":
                    return state in "RD"
        return False

    def log(self, offset=0):
        wait_for("the log", lambda: not self.popen or not self._is_logging(), every=0.002)
        with open(self.log_path, encoding="utf-8", errors="replace") as f:
            f.seek(offset)
            return f.read()

    def log_tail(self):
        return f"---- last lines of {self.name} ----\n{self.log()[-LOG_TAIL_BYTES:]}\n"

    def check_alive(self):
        if self.popen.poll() is not None:
            raise self._unexpected_exit()
        self.check_sound()

    def _unexpected_exit(self) -> Failure:
        return Failure(f"{self.name} ended by itself with code {self.popen.returncode}\n{self.log_tail()}")

    def check_sound(self):
        if self.ours and CRASH.search(self.log(self.log_offset)):
            raise Failure(f"{self.name} crashed\n{self.log_tail()}")

    def _forget(self):
        if self in self.world.running:
            self.world.running.remove(self)

    def kill(self, signum=signal.SIGKILL):
        """Ends the process at once, like a power cut (the kernel's buffers survive). Fails if it has exited by itself.

        Another signal than SIGKILL is a deliberate crash, whose report does not fail the test.
        """
        if self not in self.world.running:
            return
        try:
            self.check_alive()
        finally:
            self.popen.send_signal(signum)
            self.popen.wait()
            self._forget()
        if signum == signal.SIGKILL:
            if self.popen.returncode != -signum:  # It exited between the check and the signal.
                raise self._unexpected_exit()
            self.check_sound()

    def stop(self):
        """Asks the process to end and requires that it does so soon and in order."""
        self.terminate()
        self.wait_stopped()

    def terminate(self):
        """The first half of stop(), for watching how others see the end."""
        self.check_alive()
        self.popen.terminate()

    def wait_stopped(self):
        try:
            code = self.popen.wait(under_load(STOP_SECONDS))
        except subprocess.TimeoutExpired:
            self.kill()
            raise Failure(f"{self.name} did not stop {STOP_SECONDS} s after SIGTERM\n{self.log_tail()}")
        self._forget()
        self.check_sound()
        if self.ours and code != 0:
            raise Failure(f"{self.name} ended with code {code} on SIGTERM\n{self.log_tail()}")

    def wait_exit(self, seconds=START_SECONDS):
        """For a process that is expected to exit or to get SIGKILL. Returns the exit code; a crash still fails."""
        try:
            code = self.popen.wait(under_load(seconds))
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} is still running after {seconds} s\n{self.log_tail()}")
        self._forget()
        self.check_sound()
        if self.ours and code < 0 and code != -signal.SIGKILL:
            raise self._unexpected_exit()
        return code

    def memory_kb(self):
        with open(f"/proc/{self.pid}/status", encoding="ascii") as f:
            return int(re.search(r"^VmRSS:\s+(\d+)", f.read(), re.MULTILINE).group(1))

    def cpu_seconds(self):
        """User and system time of all threads so far."""
        with open(f"/proc/{self.pid}/stat", encoding="ascii") as f:
            fields = f.read().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Alertmanager(Process):
    """One peer, ours or the packaged one (whose name in the cluster cannot be chosen)."""

    def __init__(self, world, name, config, peers=(), packaged=False, cluster=True, flags=(), prefix=""):
        self.address = f"127.0.0.1:{free_port()}"
        self.prefix = prefix  # of all paths: "/am"
        self.gossip_port = free_port()
        self.gossip = f"127.0.0.1:{self.gossip_port}"
        self.packaged = packaged
        self.data = os.path.join(world.folder, name + ".data")
        self.config_path = world.write(name + ".yml", config)
        argv = [ALERTMANAGER_PACKAGED if packaged else world.program("alertmanager"),
                f"--config.file={self.config_path}", f"--storage.path={self.data}",
                f"--web.listen-address={self.address}", f"--web.external-url=http://{self.address}{prefix}",
                f"--cluster.listen-address={self.gossip if cluster else ''}"]
        if cluster and not packaged:
            argv.append(f"--cluster.peer-name={name}")
        super().__init__(world, name, argv + list(flags), ours=not packaged)
        self.introduce(peers)

    def introduce(self, peers):
        """Tells it of peers that did not exist when it was made; before its start."""
        self.argv += [f"--cluster.peer={p.gossip}" for p in peers]

    def start(self):
        super().start()
        wait_for(f"{self.name} to serve HTTP", lambda: self.get("/-/ready").status == 200, alive=[self])
        return self

    def get(self, path, **options):
        return request("GET", self.address, self.prefix + path, **options)

    def post_alerts(self, alerts, **options):
        reply = request("POST", self.address, self.prefix + "/api/v2/alerts", alerts, **options)
        if reply.status != 200:
            raise Failure(f"{self.name} answered {reply.status} to alerts: {reply.text}")

    def alerts(self, query=""):
        return self.get("/api/v2/alerts" + query).json()

    def status(self):
        return self.get("/api/v2/status").json()

    def members(self):
        """Who it says is alive, itself included: sorted (name, gossip address)."""
        return sorted((p["name"], p["address"]) for p in self.status()["cluster"]["peers"])

    def peer_names(self):
        return [p["name"] for p in self.status()["cluster"]["peers"]]

    def knows_a_notification(self):
        """A peer that is killed or paused before its notification is logged may cause a duplicate, which is allowed."""
        # A peer that gets the log entry before its first flush decides "nothing new".
        return bool(re.search('"decision":"(told|nothing new)', self.get("/api/v2/decisions").text))

    def is_settled(self, members):
        cluster = self.status()["cluster"]
        return cluster["status"] == "ready" and len(cluster["peers"]) == members

    def metric(self, name, **labels):
        return metric_sum(self.address, name, **labels)


class Vmalert(Process):
    def __init__(self, world, name, rules, datasource, notifiers, flags=(), program=None, prefix=""):
        self.address = f"127.0.0.1:{free_port()}"
        self.prefix = prefix  # of all paths: "/ops"
        self.rules_path = world.write(name + ".rules.yml", rules)
        argv = [program or world.program("vmalert"), f"-rule={self.rules_path}",
                f"-datasource.url=http://{datasource}", f"-httpListenAddr={self.address}"]
        argv += [f"-notifier.url=http://{n}" for n in notifiers]
        if prefix:
            argv.append(f"-http.pathPrefix={prefix}")
        super().__init__(world, name, argv + list(flags), ours=program is None)

    def start(self):
        super().start()
        wait_for(f"{self.name} to serve HTTP", lambda: self.get("/health").status == 200, alive=[self])
        return self

    def get(self, path, **options):
        return request("GET", self.address, self.prefix + path, **options)

    def metric(self, name, **labels):
        return metric_sum(self.address, name, **labels)


class VictoriaMetrics(Process):
    """The real datasource.

    Queries see a sample of a known series about a second after it was written, the first sample of
    a new series up to ten seconds later.
    """

    def __init__(self, world, name="victoria-metrics"):
        self.address = f"127.0.0.1:{free_port()}"
        super().__init__(world, name, [
            VICTORIA_METRICS, f"-httpListenAddr={self.address}", "-retentionPeriod=1d",
            f"-storageDataPath={os.path.join(world.folder, name)}", "-search.latencyOffset=0s",
            "-loggerLevel=WARN"], ours=False)

    def start(self):
        super().start()
        wait_for(f"{self.name} to serve HTTP", lambda: request("GET", self.address, "/health").status == 200,
                 alive=[self])
        return self

    def write(self, *samples):
        """Samples in text exposition format, such as 'disk_used{host="a"} 0.5', with the time of now."""
        reply = request("POST", self.address, "/api/v1/import/prometheus", "\n".join(samples) + "\n")
        if reply.status not in (200, 204):
            raise Failure(f"{self.name} refused a sample: {reply.status} {reply.text}")

    def query(self, expr):
        """The result of an instant query: [{"metric": …, "value": [time, text]}, …]."""
        path = "/api/v1/query?" + urllib.parse.urlencode({"query": expr})
        return request("GET", self.address, path).json()["data"]["result"]

    def wait_series(self, expr, count):
        wait_for(f"{count} series of {expr} in {self.name}", lambda: len(self.query(expr)) >= count, alive=[self])


# ---- the receiver ------------------------------------------------------------------------------

IGNORED_TOKEN = "token-of-the-first-integration"  # see am_config


class Message:
    """One webhook request as it arrived. `status` is the group's: firing while any alert is."""

    def __init__(self, path, body, headers):
        self.at, self.path, self.body, self.headers = time.time(), path, body, headers
        self.peer = path.rpartition("/")[2]
        self.status = body.get("status")
        self.names = sorted(a["labels"].get("alertname", "") for a in body.get("alerts", []))
        self.group_key = body.get("groupKey")

    def __repr__(self):
        return f"{self.status} {','.join(self.names)} from {self.peer}"


class Sink:
    """A webhook receiver that keeps every message. The last part of a path says who sent it.

    `answers` maps a path to a status code, a function from the message to one, or "never" for a receiver that
    accepts the request and then keeps silent. Only messages answered with 200 are in `messages`; all are in `attempts`.
    `body` is that of every answer. `on_message` is called before the answer is sent, `on_answered` after it.
    """

    def __init__(self, on_message=None, on_answered=None, host="127.0.0.1"):
        self.messages, self.attempts, self.answers = [], [], {}
        self.body = b""
        self.lock, self.closing = threading.Lock(), threading.Event()
        sink = self

        class Handler(mock_http.Handler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.read_body()
                if self.headers["Authorization"] == "Bearer " + IGNORED_TOKEN:
                    self.respond(200, b"")
                    return
                message = Message(self.path, json.loads(body), self.headers)
                answer = sink.answers.get(self.path, 200)
                answer = answer(message) if callable(answer) else answer
                with sink.lock:
                    sink.attempts.append(message)
                    if answer == 200:
                        sink.messages.append(message)
                if answer == "never":
                    sink.closing.wait()
                    self.close_connection = True
                    return
                if answer == 200 and on_message:
                    on_message(message)
                self.respond(answer, sink.body)
                if answer == 200 and on_answered:
                    on_answered(message)

        self.server = mock_http.Server(Handler, host, backlog=256, ignores_errors=True)
        self.address = self.server.address

    def url(self, peer):
        return f"http://{self.address}/hook/{peer}"

    def find(self, status=None, name=None, peer=None):
        with self.lock:
            return [m for m in self.messages
                    if (status is None or m.status == status) and (name is None or name in m.names)
                    and (peer is None or m.peer == peer)]

    def wait(self, count, seconds=START_SECONDS, alive=(), **which):
        what = f"{count} message(s) with {which}, have {self.messages}"
        wait_for(what, lambda: len(self.find(**which)) >= count, seconds, alive=alive)
        return self.find(**which)

    def tried(self, path):
        with self.lock:
            return [m for m in self.attempts if m.path == path]

    def close(self):
        self.closing.set()
        self.server.close()


# ---- the world ---------------------------------------------------------------------------------

class World:
    """The temporary folder and everything that runs for one test. Use it with `with`."""

    def __init__(self, programs=None, keep=False):
        self.programs = os.path.abspath(programs or os.environ.get("TOCSIN_BIN", ""))
        self.folder = tempfile.mkdtemp(prefix="tocsin-")
        self.running, self.sinks, self.keep = [], [], keep

    def __enter__(self):
        return self

    def __exit__(self, _kind, error, _trace):
        if isinstance(error, Exception):
            for process in list(self.running):
                sys.stderr.write(process.log_tail())
        try:
            self.close()
        except Failure:
            if not isinstance(error, (KeyboardInterrupt, SystemExit)):
                raise
        return False

    def program(self, name):
        if name.endswith(".so") and is_static(self.program("alertmanager")):
            raise unittest.SkipTest(f"a static program cannot preload {name}")
        path = os.path.join(self.programs, name)
        if not os.access(path, os.X_OK):
            raise Failure(f"{path} is not there: set TOCSIN_BIN to the folder of the built programs")
        return path

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as f:
            f.write(text)
        return path

    def sink(self, **options):
        sink = Sink(**options)
        self.sinks.append(sink)
        return sink

    def alertmanager(self, *args, **options):
        return Alertmanager(self, *args, **options)

    def vmalert(self, *args, **options):
        return Vmalert(self, *args, **options)

    def victoria_metrics(self):
        return VictoriaMetrics(self)

    def run(self, name, argv, seconds=START_SECONDS):
        """Runs a program of ours that is expected to end. Returns (exit code, its output)."""
        process = Process(self, name, argv, ours=True).start()
        return process.wait_exit(seconds), process.log()

    def stop_all(self):
        """An orderly end of everything; fails if one of ours does not end well."""
        for process in list(reversed(self.running)):
            process.stop()

    def close(self):
        """Removes everything, and then fails if a process had exited by itself or reported a crash."""
        failures = []
        for process in list(reversed(self.running)):
            try:
                process.kill()
            except Failure as failure:
                failures.append(str(failure))
        for sink in self.sinks:
            sink.close()
        if not self.keep:
            shutil.rmtree(self.folder, ignore_errors=True)
        if failures:
            raise Failure("\n".join(failures))


def exit_on_sigterm():
    """Makes SIGTERM and SIGHUP unwind `with` blocks, as Ctrl-C does."""
    def stop(signum, _):
        sys.exit(128 + signum)
    signal.signal(signal.SIGTERM, stop)
    signal.signal(signal.SIGHUP, stop)


# ---- texts -------------------------------------------------------------------------------------

def am_config(url, group_by="alertname", group_wait="1s", group_interval="3s", repeat_interval="4h", more="", only_url=False):
    """An alertmanager configuration with one webhook receiver.

    Unless `only_url`, the URL of a Sink is the receiver's second integration, so that tests notice code that serves only
    the first. The first has credentials, by which the Sink ignores it.
    """
    server, is_sink, _ = url.partition("/hook/")
    first = {"url": server + "/first", "http_config": {"authorization": {"credentials": IGNORED_TOKEN}}}
    before = f"\n  - {json.dumps(first)}" if is_sink and not only_url else ""
    return f"""\
global: {{resolve_timeout: 5m}}
route:
  receiver: team
  group_by: [{group_by}]
  group_wait: {group_wait}
  group_interval: {group_interval}
  repeat_interval: {repeat_interval}
receivers:
- name: team
  webhook_configs:{before}
  - url: {url}
{more}"""


def teams_config(sink, teams, **timers):
    """Each team has a route and a receiver of its own."""
    return json.dumps({
        "route": {"receiver": "nobody", **timers, "routes": [{"receiver": t, "matchers": [f"team={t}"]} for t in teams]},
        "receivers": [{"name": "nobody"}, *({"name": t, "webhook_configs": [{"url": sink.url(t)}]} for t in teams)]})


def rfc3339(seconds_from_now=0.0):
    at = time.time() + seconds_from_now
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(at)) + ".%03dZ" % (at % 1 * 1000)


def alert(name, ends_in=None, starts_in=-1.0, **labels):
    """A postable alert; ends_in in seconds, negative: it is over."""
    made = {"labels": {"alertname": name, **labels}, "startsAt": rfc3339(starts_in)}
    if ends_in is not None:
        made["endsAt"] = rfc3339(ends_in)
    return made
