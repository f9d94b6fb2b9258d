# SPDX-License-Identifier: Apache-2.0
"""A headless Chromium, driven over its debugging pipe (Chrome DevTools Protocol, JSON ended by NUL).

    with Browser() as browser:
        page = browser.open("http://127.0.0.1:9093/")
        page.wait("document.querySelector('h1')")
        page.evaluate("document.title")
"""

import base64
import contextlib
import fcntl
import json
import os
import re
import select
import shutil
import subprocess
import tempfile
import time

from harness import under_load

CHROMIUM = "chromium"
WAIT_SECONDS = 60
LOG_TAIL_BYTES = 2000
AXE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../build/npm/node_modules/axe-core/axe.min.js")
KEY_CODES = {"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, "ArrowUp": 38, "ArrowDown": 40}
WIDE, NARROW = (1280, 860), (375, 760)
A_MOUSE = "--blink-settings=primaryHoverType=2,availableHoverTypes=2,primaryPointerType=4,availablePointerTypes=4"
NO_OTHER_HOSTS = "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"


def is_installed():
    return shutil.which(CHROMIUM) is not None


def pipe():
    """A pipe whose ends are not among the numbers that the browser wants."""
    return tuple(move_up(end) for end in os.pipe())


def move_up(end):
    moved = fcntl.fcntl(end, fcntl.F_DUPFD_CLOEXEC, 10)
    os.close(end)
    return moved


class Browser:
    def __init__(self):
        self.start()
        try:
            self.call("Browser.getVersion")
        except (AssertionError, OSError) as problem:
            said = self.close()
            raise AssertionError("the browser does not start: %s\n%s" % (problem, said)) from problem

    def start(self):
        self.home = tempfile.mkdtemp(prefix="browser-")
        self.log = open(os.path.join(self.home, "log"), "wb")
        read_commands, self.commands = pipe()
        self.answers, write_answers = pipe()
        arguments = [CHROMIUM, "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                     "--disable-background-networking", "--disable-ipc-flooding-protection", "--hide-scrollbars",
                     A_MOUSE, NO_OTHER_HOSTS,
                     "--remote-debugging-pipe", "--no-first-run", "--user-data-dir=" + self.home, "about:blank"]

        def place_pipes():  # the browser reads from 3 and writes to 4
            os.dup2(read_commands, 3)
            os.dup2(write_answers, 4)

        self.process = subprocess.Popen(arguments, preexec_fn=place_pipes, close_fds=False, stdout=self.log,
                                        stderr=self.log, env={**os.environ, "HOME": self.home})
        os.close(read_commands)
        os.close(write_answers)
        self.pending, self.number, self.events = b"", 0, []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        """Returns what it has printed."""
        self.process.terminate()
        self.process.wait()
        os.close(self.commands)
        os.close(self.answers)
        self.log.close()
        with open(self.log.name, encoding="utf-8", errors="replace") as log:
            said = log.read()[-LOG_TAIL_BYTES:]
        shutil.rmtree(self.home, ignore_errors=True)
        return said

    def receive(self, deadline):
        """The next message, or None when there is none before the deadline."""
        while b"\0" not in self.pending:
            if not select.select([self.answers], [], [], max(0, deadline - time.monotonic()))[0]:
                return None
            data = os.read(self.answers, 1 << 16)
            if not data:
                raise AssertionError("the browser has ended")
            self.pending += data
        message, self.pending = self.pending.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, params=None, session=None):
        self.number += 1
        message = {"id": self.number, "method": method, "params": params or {}}
        if session:
            message["sessionId"] = session
        with open(self.commands, "wb", closefd=False) as commands:
            commands.write(json.dumps(message).encode() + b"\0")
        deadline = time.monotonic() + under_load(WAIT_SECONDS)
        while True:
            answer = self.receive(deadline)
            if answer is None:
                raise AssertionError("no answer to %s" % method)
            if answer.get("id") == self.number:
                if "error" in answer:
                    raise AssertionError("%s: %s" % (method, answer["error"]))
                return answer["result"]
            self.events.append(answer)

    def open(self, url):
        target = self.call("Target.createTarget", {"url": "about:blank"})["targetId"]
        session = self.call("Target.attachToTarget", {"targetId": target, "flatten": True})["sessionId"]
        page = Page(self, target, session)
        for domain in ("Page", "Runtime", "Log"):
            page.call(domain + ".enable")
        page.look(WIDE)
        page.go(url)
        return page

    def page_memory_mib(self):
        """Of the largest process that runs pages: what is its own, as the browser's task manager counts."""
        def own_kb(pid):
            with contextlib.suppress(OSError, TypeError), open(f"/proc/{pid}/status", encoding="ascii") as status:
                return int(re.search(r"RssAnon:\s+(\d+)", status.read())[1])
            return 0  # it has just ended
        return max(own_kb(p["id"]) for p in self.call("SystemInfo.getProcessInfo")["processInfo"] if p["type"] == "renderer") / 1024


class Page:
    def __init__(self, browser, target, session):
        self.browser, self.target, self.session = browser, target, session
        self.clicks = 0

    def close(self):
        self.browser.call("Target.closeTarget", {"targetId": self.target})

    def call(self, method, params=None):
        return self.browser.call(method, params, self.session)

    def go(self, url):
        self.call("Page.navigate", {"url": url})  # returns before the document is parsed
        self.wait("document.readyState === 'complete'")

    def reload(self):
        previous = self.evaluate("performance.timeOrigin")
        self.call("Page.reload")
        self.wait(f"performance.timeOrigin !== {previous} && document.readyState === 'complete'")

    def evaluate(self, expression):
        result = self.call("Runtime.evaluate",
                           {"expression": expression, "awaitPromise": True, "returnByValue": True, "userGesture": True})
        if "exceptionDetails" in result:
            raise AssertionError("%s: %s" % (expression, result["exceptionDetails"]))
        return result["result"].get("value")

    def wait(self, expression, seconds=WAIT_SECONDS):
        """The first true value of the expression."""
        deadline = time.monotonic() + under_load(seconds)
        while time.monotonic() < deadline:
            try:
                value = self.evaluate("(() => { const v = %s; return v instanceof Node ? true : v; })()" % expression)
            except AssertionError:
                value = None  # a page that is being replaced
            if value:
                return value
            time.sleep(0.05)
        raise AssertionError("%s has not become true; the page shows:\n%s" % (expression, self.text("body")))

    def text(self, selector="main"):
        return self.evaluate("document.querySelector(%s)?.innerText" % json.dumps(selector))

    def wait_text(self, text, selector="main"):
        self.wait("document.querySelector(%s)?.innerText.includes(%s)" % (json.dumps(selector), json.dumps(text)))

    def wait_gone(self, text, selector="main"):
        self.wait("document.querySelector(%s)?.innerText.includes(%s) === false" % (json.dumps(selector), json.dumps(text)))

    def click(self, text, within="main", having=""):
        """Clicks the first control whose text begins so, within the elements that have the other text; once a
        pointer could: it is shown, and nothing covers it."""
        self.wait("""[...document.querySelectorAll(%s)].filter((e) => e.innerText.includes(%s))
            .flatMap((e) => [...e.querySelectorAll("button, a, label, summary, [role=option]")])
            .filter((e) => e.innerText.trim().replace(/\\s+/g, " ").startsWith(%s)).slice(0, 1).some((e) => {
                const isHit = () => { const { x, y, width, height } = e.getClientRects()[0];
                    return e.contains(document.elementFromPoint(x + width / 2, y + height / 2)); };
                isHit() || e.scrollIntoView({ block: "center" });
                return isHit() && (e.focus({ preventScroll: true, focusVisible: false }), e.click(), true);
            })""" % (json.dumps(within), json.dumps(having), json.dumps(text)))
        self.clicks += 1

    def tap(self, selector):
        """Touches the middle of an element, which has to be on the screen without scrolling."""
        x, y = self.wait("[document.querySelector(%s)?.getBoundingClientRect()].map((r) => [r.x + r.width / 2, r.y + r.height / 2])[0]"
                         % json.dumps(selector))
        self.call("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [{"x": x, "y": y}]})
        self.call("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
        self.clicks += 1

    def fill(self, selector, text):
        """Types into a field in place of what it holds."""
        self.wait("[document.querySelector(%s)].some((e) => e && (e.focus(), e.select(), true))" % json.dumps(selector))
        self.type(text)

    def type(self, text):
        self.call("Input.insertText", {"text": text})

    def press(self, *keys):
        for key in keys:
            event = {"key": key, "windowsVirtualKeyCode": KEY_CODES.get(key, 0)}
            text = key if len(key) == 1 else "\r" if key == "Enter" else ""
            self.call("Input.dispatchKeyEvent", {"type": "keyDown", "text": text, **event})
            self.call("Input.dispatchKeyEvent", {"type": "keyUp", **event})

    def look(self, size, colours="light", media="screen"):
        self.call("Emulation.setDeviceMetricsOverride",
                  {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False})
        self.call("Emulation.setEmulatedMedia",
                  {"media": media, "features": [{"name": "prefers-color-scheme", "value": colours}]})

    def screenshot(self, path):
        with open(path, "wb") as f:
            f.write(base64.b64decode(self.call("Page.captureScreenshot")["data"]))

    def barriers(self):
        """What axe-core finds by WCAG 2.2 AA and its best practices, and what is wider than a small phone."""
        if not self.evaluate("'axe' in window"):
            with open(AXE, encoding="utf-8") as axe:
                self.evaluate(axe.read() + ";0")
        found = []
        for size, colours in (((320, 760), "dark"), (WIDE, "light")):
            self.look(size, colours)
            found += self.evaluate("""(scrollTo(0, 0), axe.run({ resultTypes: ["violations"], preload: false, rules: { "target-size": { enabled: true } } }))
                .then((r) => r.violations.flatMap((v) => v.nodes.map((n) => `%s: ${v.id}: ${n.html} ${n.failureSummary}`)))""" % colours)
            if self.evaluate("[...document.querySelectorAll('html, dialog')].some((e) => e.scrollWidth > e.clientWidth)"):
                found.append(f"wider than {size[0]} px")
        return found

    def check_barriers(self) -> None:
        """Fails the test if the page has a barrier. Checks nothing where axe-core is not installed."""
        if os.path.exists(AXE) and (found := self.barriers()):
            raise AssertionError(f"the page has barriers: {found}")

    def problems(self):
        """What the page has thrown or been refused; answers with a status of failure are not."""
        self.evaluate("1")  # all events before it have come
        found = []
        for e in self.browser.events:
            if e.get("sessionId") != self.session:
                continue
            if e["method"] == "Runtime.exceptionThrown":
                found.append(e["params"]["exceptionDetails"])
            elif e["method"] == "Log.entryAdded":
                entry = e["params"]["entry"]
                if entry["level"] == "error" and entry["source"] != "network":
                    found.append(entry)
        return found
