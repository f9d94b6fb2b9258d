# SPDX-License-Identifier: Apache-2.0
"""Runs upstream's programs, and the mock servers that they talk to. Everything listens on 127.0.0.1."""
import contextlib
import http.client
import http.server
import json
import re
import socket
import ssl
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import parse_qsl, unquote, urlencode

CASES = Path(__file__).absolute().parent.parent / "cases"
ENVIRONMENT = {"TZ": "UTC", "AWS_EC2_METADATA_DISABLED": "true"}
MINIMAL = {"route": {"receiver": "team"}, "receivers": [{"name": "team"}]}
MODES = {"fallback": [], "classic": ["--enable-feature=classic-mode"], "utf8": ["--enable-feature=utf8-strict-mode"]}
TOPICS = {}
programs = None


def topic(name, program="alertmanager"):
    """Registers a function that takes a seeded generator, and returns the cases or a dict of named lists."""
    def register(record):
        TOPICS[name] = program, record
        return record
    return register


def text(value):
    """JSON, which is also YAML. A string stays as it is."""
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def lines(block):
    return [line.strip() for line in block.strip().splitlines()]


def replaced(value, replacements):
    dumped = json.dumps(value)
    for old, new in replacements.items():
        dumped = dumped.replace(old, new)
    return json.loads(dumped)


def only(mapping, *keys):
    return {key: mapping[key] for key in keys if key in mapping}


def without(mapping, *keys):
    return {key: value for key, value in mapping.items() if key not in keys}


def rfc3339(at):
    return datetime.fromtimestamp(at, timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def seconds(timestamp):
    return datetime.fromisoformat(timestamp).timestamp()


def wait_for(condition, timeout=40):
    deadline = time.monotonic() + timeout
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(condition)
        time.sleep(0.03)
    return result


def in_parallel(function, items, workers=8):
    with ThreadPoolExecutor(workers) as pool:
        return list(pool.map(function, items))


def free_address():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return "%s:%d" % probe.getsockname()


def write_files(folder, files):
    for name, content in files.items():
        Path(folder, name).write_bytes(content if isinstance(content, bytes) else text(content).encode())


def run(program, *args, files=None):
    with tempfile.TemporaryDirectory() as folder:
        write_files(folder, files or {})
        result = subprocess.run([programs / program, *args], cwd=folder, env={**ENVIRONMENT, "HOME": folder}, input=b"",
                                capture_output=True, timeout=120)
    result.stdout, result.stderr = result.stdout.decode(), result.stderr.decode()  # text mode would change \r\n
    return result


def certificate():
    """A self-signed certificate and its key."""
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mock -keyout -"
    return subprocess.run(command.split(), check=True, capture_output=True, text=True).stdout


class Exited(Exception):
    """A program did not start. The argument is its log."""


class Server(contextlib.AbstractContextManager):
    def __init__(self, program, listen_flag, args, files):
        self.temporary = tempfile.TemporaryDirectory()
        self.folder, self.address = Path(self.temporary.name), free_address()
        write_files(self.folder, files)
        with open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen([programs / program, f"{listen_flag}={self.address}", *args], cwd=self.folder,
                                            env=ENVIRONMENT, stdout=log, stderr=log)
        try:
            wait_for(self.is_up)
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.temporary.cleanup()

    def is_up(self):
        if self.process.poll() is not None:
            raise Exited(self.log())
        with contextlib.suppress(OSError):
            return self.ask("GET", "/-/healthy")

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def log(self):
        return (self.folder / "log").read_text()

    def ask(self, method, path, body=None):
        """Returns the status and the body, which is parsed if it is JSON."""
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=60)) as connection:
            connection.request(method, path, None if body is None else text(body).encode(), {"Content-Type": "application/json"})
            response = connection.getresponse()
            content = response.read().decode()
        try:
            return response.status, json.loads(content)
        except ValueError:
            return response.status, content

    def get(self, path, **query):
        return self.ask("GET", f"{path}?{urlencode(query, doseq=True)}")[1]

    def metric(self, pattern):
        return sum(float(value) for value in re.findall(rf"(?m)^{pattern}(?:{{.*}})? (\S+)$", self.get("/metrics")))


class Alertmanager(Server):
    def __init__(self, config=MINIMAL, flags=(), files=None, cluster="", program="alertmanager"):
        defaults = ["--storage.path=.", "--config.file=am.yml", "--log.format=json", f"--cluster.listen-address={cluster}",
                    "--web.external-url=http://am.example.com"]
        super().__init__(program, "--web.listen-address", [*defaults, *flags], {"am.yml": config, **(files or {})})

    def post(self, what, body):
        status, response = self.ask("POST", f"/api/v2/{what}", body)
        assert status == 200, response
        return response

    def fire(self, label_sets):
        self.post("alerts", [{"labels": labels} for labels in label_sets])
        time.sleep(0.5)  # the dispatcher and the inhibitor read alerts asynchronously

    def load(self, config):
        """Returns the configuration as printed and None, or None and the error."""
        write_files(self.folder, {"am.yml": config})
        status, error = self.ask("POST", "/-/reload")
        if status != 200:
            return None, error.removeprefix("failed to reload config: ").removesuffix("\n")
        return self.get("/api/v2/status")["config"]["original"], None


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path, _, query = self.path.partition("?")
        request = SimpleNamespace(method=self.command, path=unquote(path), raw_query=query, query=dict(parse_qsl(query, True)),
                                  headers=dict(self.headers), at=time.time(),
                                  body=self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.server.requests.append(request)
        status, body = self.server.respond(request)
        body = text(body).encode()
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.send_header("Content-Type", "application/json" if body[:1] in b'{["' else "text/plain")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_POST = do_PUT = do_DELETE = do_GET

    def do_CONNECT(self):
        """For an integration without a URL setting. The tunnel ends here, and nothing is forwarded."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.TemporaryDirectory() as folder:
            write_files(folder, {"pem": certificate()})
            context.load_cert_chain(f"{folder}/pem")
        self.send_response(200)
        self.end_headers()
        with context.wrap_socket(self.connection.dup(), server_side=True) as tunnel:
            Handler(tunnel, self.client_address, self.server)

    def log_message(self, *_):
        pass


class Mock(http.server.ThreadingHTTPServer):
    """Keeps every request, and responds with the status and body that respond(request) returns."""
    request_queue_size = 512

    def __init__(self, respond=lambda request: (200, {}), handler=Handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.respond, self.requests = respond, []
        self.address = "%s:%d" % self.server_address
        self.url = f"http://{self.address}"
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
