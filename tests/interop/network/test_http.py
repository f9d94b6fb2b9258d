# SPDX-License-Identifier: Apache-2.0
"""Odd responses, redirects, URLs and proxies."""

import base64
import contextlib
import dataclasses
import json
import re
import subprocess
import unittest

import harness
from comparison import DELIVERED, FAILED, Comparison, Setup
from raw_http import HttpProxy, Server, SocksProxy, response, self_signed


def webhook(url, **http_config):
    return {"webhook_configs": [{"url": url, "http_config": http_config}]}


def login_of(request, header="authorization"):
    value = request.headers.get(header)
    return base64.b64decode(value.split()[1]).decode() + "@" if value else ""


def notify(side, setups, build):
    """build(given, start) returns a receiver, and a function that says what the servers saw."""
    with contextlib.ExitStack() as servers:
        built = {setup.name: build(setup.given, servers.enter_context) for setup in setups}
        outcomes = side.notify_each({name: receiver for name, (receiver, _) in built.items()})
        return {name: f"{outcomes[name]} {saw()}".strip() for name, (_, saw) in built.items()}


# ---- responses ---------------------------------------------------------------------------------

OK = b"HTTP/1.1 200 OK\r\n"
EMPTY = b"Content-Length: 0\r\n\r\n"
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n"
ONLY_BODY = "The status is 200, and only the end of the body is in doubt."


def then_close(data):
    return lambda request: request.connection.sendall(data)


RESPONSES = [
    Setup("short-body", then_close(OK + b"Content-Length: 5\r\n\r\nok"), DELIVERED),
    Setup("no-last-chunk", then_close(OK + CHUNKED + b"2\r\nok\r\n"), DELIVERED),
    Setup("bad-chunk-size", OK + CHUNKED + b"zz\r\n", DELIVERED),
    Setup("body-until-close", then_close(OK + b"\r\nok"), DELIVERED),
    Setup("longer-than-announced", OK + b"Content-Length: 1\r\n\r\nok", DELIVERED),
    Setup("bad-gzip", response(200, "plain", Content_Encoding="gzip"), DELIVERED),
    Setup("unknown-encoding", response(200, "plain", Content_Encoding="br"), DELIVERED),
    Setup("large-body", response(200, "x" * (2 << 20)), DELIVERED),
    Setup("length-and-chunks", OK + b"Content-Length: 9\r\n" + CHUNKED + b"0\r\n\r\n", DELIVERED),
    Setup("trailers", OK + CHUNKED + b"0\r\nX-Sum: 1\r\n\r\n", DELIVERED),
    Setup("no-content-with-length", b"HTTP/1.1 204 No Content\r\nContent-Length: 5\r\n\r\n", DELIVERED),
    Setup("http-1-0", then_close(b"HTTP/1.0 200 OK\r\n\r\n"), DELIVERED),
    Setup("no-reason", b"HTTP/1.1 200\r\n" + EMPTY, DELIVERED),
    Setup("bare-line-feeds", b"HTTP/1.1 200 OK\nContent-Length: 0\n\n", DELIVERED),
    Setup("folded-header", OK + b"X-A: 1\r\n 2\r\n" + EMPTY, DELIVERED),
    Setup("space-in-header-name", OK + b"X A : 1\r\n" + EMPTY, DELIVERED),
    Setup("latin-1-header", OK + b"X-A: \xe4\r\n" + EMPTY, DELIVERED),
    Setup("long-header", OK + b"X-A: " + b"a" * 90_000 + b"\r\n" + EMPTY, DELIVERED),
    Setup("same-length-twice", OK + b"Content-Length: 0\r\n" + EMPTY, DELIVERED),
    Setup("unasked-continue", b"HTTP/1.1 100 Continue\r\n\r\n" + OK + EMPTY, DELIVERED),
    Setup("early-hints", b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + OK + EMPTY, DELIVERED),
    Setup("upgrade-offer", OK + b"Upgrade: h2,h2c\r\nConnection: Upgrade\r\n" + EMPTY, DELIVERED),
    Setup("chunks-in-capitals", OK + b"TRANSFER-ENCODING: Chunked\r\n\r\n0\r\n\r\n", DELIVERED),
    Setup("http-1-2", then_close(b"HTTP/1.2 200 OK\r\n" + EMPTY), FAILED, (DELIVERED,),
          "libcurl rejects versions of HTTP that do not exist."),
    Setup("http-2-0-as-text", then_close(b"HTTP/2.0 200 OK\r\n" + EMPTY), DELIVERED),
    Setup("huge-header", OK + b"X-A: " + b"a" * 110_000 + b"\r\n" + EMPTY, FAILED, (DELIVERED,),
          "libcurl limits a header line to 100 KiB."),
    Setup("two-lengths", OK + b"Content-Length: 1\r\n" + EMPTY, DELIVERED, (FAILED,), ONLY_BODY),
    Setup("identity-encoding", then_close(OK + b"Transfer-Encoding: identity\r\n\r\n"), DELIVERED, (FAILED,),
          ONLY_BODY),
    Setup("empty-line-first", then_close(b"\r\n" + OK + EMPTY), FAILED),
    Setup("header-without-colon", OK + b"nonsense\r\n" + EMPTY, FAILED),
    Setup("length-is-no-number", OK + b"Content-Length: two\r\n\r\nok", FAILED),
    Setup("only-continue", then_close(b"HTTP/1.1 100 Continue\r\n\r\n"), FAILED),
    Setup("ends-within-headers", then_close(OK + b"X-A: 1\r\n"), FAILED),
    Setup("no-response", then_close(b""), FAILED),
    Setup("not-http", then_close(b"220 mail.test ESMTP\r\n"), FAILED),
    Setup("error-with-short-body", then_close(b"HTTP/1.1 500 No\r\nContent-Length: 5\r\n\r\nno"), FAILED),
    Setup("switching-protocols", then_close(b"HTTP/1.1 101 Switching Protocols\r\n\r\n"), FAILED),
]


def build_response(given, start):
    server = start(Server(given if callable(given) else lambda _: given))
    return webhook(f"http://{server.address}/"), str


# ---- redirects ---------------------------------------------------------------------------------

LOSES_BODY = "Upstream follows with a GET without the notification, and counts the 200 for that."

# Given: the status, the Location, and the user info of the first URL.
REDIRECTS = [
    Setup("moved", (301, "/new", ""), FAILED, ("delivered GET 127.0.0.1/new",), LOSES_BODY),
    Setup("found", (302, "/new", ""), "failed GET 127.0.0.1/new", ("delivered GET 127.0.0.1/new",), LOSES_BODY),
    Setup("see-other", (303, "/new", ""), "delivered GET 127.0.0.1/new"),
    Setup("temporary", (307, "/new", ""), "delivered POST 127.0.0.1/new"),
    Setup("permanent", (308, "/new", ""), "delivered POST 127.0.0.1/new"),
    Setup("no-location", (307, "", ""), FAILED),
    Setup("relative", (307, "../new?a=1#b", ""), "delivered POST 127.0.0.1/new?a=1"),
    Setup("only-query", (307, "?a=1", ""), "delivered POST 127.0.0.1/old/hook?a=1"),
    Setup("space", (307, "/a b", ""), "delivered POST 127.0.0.1/a%20b"),
    Setup("absolute-with-space", (307, "http://localhost:PORT/a b", ""), "delivered POST localhost/a%20b"),
    Setup("umlaut", (307, "/ä%20", ""), "delivered POST 127.0.0.1/%C3%A4%20"),
    Setup("escaped-slash", (307, "/a%2Fb?c=%2F", ""), "delivered POST 127.0.0.1/a%2Fb?c=%2F"),
    Setup("other-scheme", (307, "ftp://127.0.0.1:PORT/", ""), FAILED),
    Setup("login-stays-on-path", (307, "/new", "me:pw@"), "delivered POST me:pw@127.0.0.1/new"),
    Setup("login-stays-behind", (307, "//localhost:PORT/new", "me:pw@"), "delivered POST localhost/new"),
    Setup("login-in-location", (307, "http://you:x@localhost:PORT/", "me:pw@"), "delivered POST you:x@localhost/"),
]


def describe(request):
    host = request.headers["host"].rpartition(":")[0] or request.headers["host"]
    return f"{login_of(request)}{host}{request.target}"


def with_capital_escapes(text):
    """Where libcurl escapes a Location, the case of the digits depends on its version."""
    return re.sub("%..", lambda match: match[0].upper(), text)


def build_redirect(given, start):
    status, location, user_info = given

    def respond(request):
        headers = {"Location": location.replace("PORT", str(server.port))} if location else {}
        return response(status, **headers) if request.target == "/old/hook" else response(200)

    server = start(Server(respond))
    return webhook(f"http://{user_info}{server.address}/old/hook"), lambda: " ".join(
        f"{r.method} {with_capital_escapes(describe(r))}" for r in server.requests if r.target != "/old/hook")


# ---- URLs --------------------------------------------------------------------------------------

def url(name, written, sent, *difference):
    return Setup(name, written, f"{DELIVERED} {sent}", *difference)


URLS = [
    url("no-path", "http://HERE", "127.0.0.1/"),
    url("query-without-path", "http://HERE?a=1", "127.0.0.1/?a=1"),
    url("empty-query", "http://HERE/a?", "127.0.0.1/a?"),
    url("fragment", "http://HERE/a#b c", "127.0.0.1/a"),
    url("space-in-path", "http://HERE/a b", "127.0.0.1/a%20b"),
    url("umlaut-in-path", "http://HERE/ä", "127.0.0.1/%C3%A4"),
    url("unsafe-in-path", 'http://HERE/{a}|"^<b>`\\', "127.0.0.1/%7Ba%7D%7C%22%5E%3Cb%3E%60%5C"),
    url("reserved-in-path", "http://HERE/!$&'()*+,;=:@[]~", "127.0.0.1/!$&'()*+,;=:@[]~"),
    url("escapes-stay", "http://HERE/a%2fb%41", "127.0.0.1/a%2fb%41"),
    url("escapes-beside-a-space", "http://HERE/a%2Fb (c)", "127.0.0.1/a/b%20%28c%29"),
    url("dot-segments", "http://HERE//a/../b/./", "127.0.0.1//a/../b/./"),
    url("unsafe-in-query", 'http://HERE/?a={"b"}|%zz', '127.0.0.1/?a={"b"}|%zz'),
    url("umlaut-in-query", "http://HERE/?a=ä", "127.0.0.1/?a=" + "ä".encode().decode("latin-1")),
    url("space-in-query", "http://HERE/?a=b c", "127.0.0.1/?a=b%20c", ("delivered 127.0.0.1/?a=b c",),
        "Upstream sends the space, which makes the request line invalid."),
    url("long-query", "http://HERE/?" + "a" * 60_000, "127.0.0.1/?" + "a" * 100),
    url("capital-scheme", "HTTP://HERE/", "127.0.0.1/"),
    url("capital-host", "http://LocalHost:PORT/", "LocalHost/"),
    url("user-only", "http://me@HERE/", "me:@127.0.0.1/"),
    url("password-only", "http://:pw@HERE/", ":pw@127.0.0.1/"),
    url("at-sign-in-password", "http://me:p@w:d@HERE/", "me:p@w:d@127.0.0.1/"),
    url("escapes-in-password", "http://m%40e:%2F+%20%0A@HERE/", "m@e:/+ \n@127.0.0.1/"),
]


def build_url(given, start):
    server = start(Server())
    written = given.replace("HERE", server.address).replace("PORT", str(server.port))
    return webhook(written), lambda: " ".join(describe(r)[:111] for r in server.requests)


# ---- configured proxies ------------------------------------------------------------------------

@dataclasses.dataclass
class Route:
    proxy: str  # its URL, without the address
    url: str  # PORT is the receiver's
    established: bytes = b"HTTP/1.1 200 Connection established\r\n\r\n"
    receiver: object = lambda _: response(200)


PLAIN, SECURE = "http://hook.test:PORT/a", "https://hook.test:PORT/a"
TUNNEL = "CONNECT hook.test:PORT"

PROXIES = [
    Setup("plain", Route("http://", PLAIN), f"delivered POST {PLAIN}"),
    Setup("default-port", Route("http://", "http://hook.test/a b?c"), "delivered POST http://hook.test/a%20b?c"),
    Setup("loopback", Route("http://", "http://127.0.0.1:PORT"), "delivered POST http://127.0.0.1:PORT/"),
    Setup("ipv6", Route("http://", "http://[fd00::1]:PORT/"), "delivered POST http://[fd00::1]:PORT/"),
    Setup("user-info-stays-out", Route("http://", "http://me:pw@hook.test:PORT/a"), f"delivered POST {PLAIN}"),
    Setup("login", Route("http://me:p%40%2520@", PLAIN), f"delivered me:p@%20@POST {PLAIN}"),
    Setup("user-only", Route("http://me@", PLAIN), f"delivered me:@POST {PLAIN}"),
    Setup("international", Route("http://", "http://bücher.test/"), "delivered POST http://xn--bcher-kva.test/"),
    Setup("tunnel", Route("http://", SECURE), f"delivered {TUNNEL}"),
    Setup("tunnel-login", Route("http://me:pw@", SECURE), f"delivered me:pw@{TUNNEL}"),
    Setup("tunnel-ipv6", Route("http://", "https://[fd00::1]:PORT/"), "delivered CONNECT [fd00::1]:PORT"),
    Setup("tunnel-capitals", Route("http://", "https://BÜCHER.test:PORT/"),
          "delivered CONNECT xn--bcher-kva.test:PORT"),
    Setup("tunnel-sharp-s", Route("http://", "https://faß.test:PORT/"), "delivered CONNECT xn--fa-hia.test:PORT"),
    Setup("tunnel-symbol", Route("http://", "https://☃.test:PORT/"), "delivered CONNECT xn--n3h.test:PORT"),
    Setup("tunnel-http-1-0", Route("http://", SECURE, b"HTTP/1.0 200 OK\r\n\r\n"), f"delivered {TUNNEL}"),
    Setup("tunnel-with-length", Route("http://", SECURE, OK + EMPTY), f"delivered {TUNNEL}"),
    Setup("tunnel-with-chunks", Route("http://", SECURE, OK + CHUNKED), f"delivered {TUNNEL}"),
    Setup("tunnel-with-204", Route("http://", SECURE, b"HTTP/1.1 204 No Content\r\n\r\n"), f"delivered {TUNNEL}",
          (f"failed {TUNNEL}",), "RFC 9110 allows any 2xx; upstream only 200."),
    Setup("tunnel-with-close", Route("http://", SECURE, OK + b"Connection: close\r\n\r\n"), f"delivered {TUNNEL}"),
    Setup("tunnel-refused", Route("http://", SECURE, response(403)), f"failed {TUNNEL}"),
    Setup("tunnel-needs-login", Route("http://", SECURE, response(407, Proxy_Authenticate="Basic")),
          f"failed {TUNNEL}"),
    Setup("tunnel-redirected", Route("http://", SECURE, response(303, Location="/login")), f"failed {TUNNEL}"),
    Setup("tunnel-without-response", Route("http://", SECURE, receiver=then_close(b"")), f"failed {TUNNEL}"),
    Setup("https", Route("https://me:pw@", PLAIN), f"delivered me:pw@POST {PLAIN}"),
    Setup("https-tunnel", Route("https://", SECURE), f"delivered {TUNNEL}"),
    Setup("socks", Route("socks5://", PLAIN), "delivered hook.test"),
    Setup("socks-tls", Route("socks5://", SECURE), "delivered hook.test"),
    Setup("socks-login", Route("socks5://me:p%40w@", PLAIN), "delivered me:p@w@hook.test"),
    Setup("socks-ipv6", Route("socks5://", "http://[fd00::1]:PORT/"), "delivered fd00::1"),
    Setup("socks-international", Route("socks5://", "http://bücher.test:PORT/"), "delivered xn--bcher-kva.test"),
]


def observe_proxies(side, setups):
    tls = self_signed(side.world.folder)

    def build(route, start):
        server = start(Server(route.receiver, tls if route.url.startswith("https") else None))
        is_socks = route.proxy.startswith("socks")
        proxy = start(SocksProxy() if is_socks else
                      HttpProxy(route.established, tls if route.proxy.startswith("https") else None))

        def saw():
            assert not any("proxy-authorization" in r.headers for r in server.requests)
            seen = proxy.destinations if is_socks else [
                f"{login_of(r, 'proxy-authorization')}{r.method} {r.target}" for r in proxy.requests]
            return "".join(seen[:1]).replace(f":{server.port}", ":PORT")

        return webhook(route.url.replace("PORT", str(server.port)), proxy_url=route.proxy + proxy.address,
                       tls_config={"insecure_skip_verify": True}), saw

    return notify(side, setups, build)


# ---- proxies from the environment --------------------------------------------------------------

DIRECT, PROXIED = "direct", "proxied"
NO_PROXY = "exact.test, .below.test,*.star.test,CAPITAL.test,port.test:1,bücher.test,,0.0.0.0/8"

ENVIRONMENT = [Setup(name, host, outcome) for name, host, outcome in [
    ("unlisted", "other.test", PROXIED),
    ("listed", "exact.test", DIRECT),
    ("subdomain", "a.exact.test", DIRECT),
    ("suffix-only", "inexact.test", PROXIED),
    ("dot-excludes-the-domain", "below.test", PROXIED),
    ("dot", "a.below.test", DIRECT),
    ("star", "a.star.test", DIRECT),
    ("capitals", "capital.test", DIRECT),
    ("other-port", "port.test", PROXIED),
    ("international", "bücher.test", DIRECT),
    ("network", "0.0.0.0", DIRECT),
    ("localhost", "localhost", DIRECT),
    ("loopback", "127.0.0.1", DIRECT),
]]
RULES = "groups: [{name: g, interval: 1s, rules: [{alert: Fires, expr: up}]}]"
SERIES = json.dumps({"status": "success", "data": {"resultType": "vector", "result": [
    {"metric": {}, "value": [1, "1"]}]}})
OWN_MOUNTS = ["unshare", "--map-root-user", "--mount"]


def observe_environment(side, setups, proxy_prefix=""):
    """vmalert sends to a notifier for each set-up. It has a hosts file of its own."""
    hosts = side.world.write("hosts", "".join(f"127.0.0.1 {s.given.encode('idna').decode()}\n" for s in setups))
    with Server(lambda _: response(200, SERIES)) as direct, HttpProxy() as proxy:
        program = side.vmalert(RULES, direct.address, [f"{s.given}:{direct.port}/{s.name}" for s in setups])
        program.argv[:0] = [*OWN_MOUNTS, "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts,
                            "env", "HTTP_PROXY=", "no_proxy=other.test", f"http_proxy={proxy_prefix}{proxy.address}",
                            f"NO_PROXY={NO_PROXY}"]
        program.start()

        def outcomes():
            found = {s.name: way for way, server in ((DIRECT, direct), (PROXIED, proxy))
                     for s in setups if any(f"/{s.name}/api/" in r.target for r in server.requests)}
            return len(found) == len(setups) and found

        found = harness.wait_for("alerts at every notifier", outcomes, alive=[program])
        assert all("user-agent" in r.headers for r in direct.requests + proxy.requests)
        return found


class Http(Comparison):
    def test_responses(self):
        self.compare(RESPONSES, lambda side, setups: notify(side, setups, build_response))

    def test_redirects(self):
        self.compare(REDIRECTS, lambda side, setups: notify(side, setups, build_redirect))

    def test_urls(self):
        self.compare(URLS, lambda side, setups: notify(side, setups, build_url))

    def test_proxies(self):
        self.compare(PROXIES, observe_proxies)

    def test_environment(self):
        if subprocess.run([*OWN_MOUNTS, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("needs user namespaces")
        self.compare(ENVIRONMENT, observe_environment)
        self.compare([Setup("invalid-proxy-url", "other.test", DIRECT)],
                     lambda side, setups: observe_environment(side, setups, "http://me:100%@"))


if __name__ == "__main__":
    unittest.main()
