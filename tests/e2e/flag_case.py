# SPDX-License-Identifier: Apache-2.0
"""What test_flags_*.py share. They show the effect of the flags that no test of a feature depends on.

Each test must fail if the flag is left out. A shortened timer therefore has to act well before its default would.
"""

import collections
import itertools
import json
import threading
import unittest
import urllib.parse

from harness import World, wait_for
from json_server import serve

SOON = 5  # seconds, for timers whose default is longer
ALERT = {"alert": "A", "expr": "up"}
VECTOR = {"status": "success", "data": {"resultType": "vector", "result": [{"metric": {"host": "a"}, "value": [1, "1"]}]}}

Request = collections.namedtuple("Request", "path query headers body")


def rule_file(*rules, **group):
    return json.dumps({"groups": [{"name": "g", "rules": rules, **group}]})


class Mock:
    """Keeps every request and gives all the same response, or none if the status is None."""

    def __init__(self, test, value=VECTOR, status=200, tls=None):
        self.value, self.status, self.requests, self.closing = value, status, [], threading.Event()
        self.address = serve(test, self.respond, tls=tls)
        self.url = ("https://" if tls else "http://") + self.address
        test.addCleanup(self.closing.set)

    def respond(self, url, headers, body):
        query = {name: ",".join(values) for name, values in urllib.parse.parse_qs(url.query).items()}
        self.requests.append(Request(url.path, query, headers, body))
        if self.status is None:
            self.closing.wait()
        return self.status or 503, self.value


class FlagCase(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.names = (f"process-{i}" for i in itertools.count())

    def until(self, what, condition, **options):
        return wait_for(what, condition, alive=self.world.running, **options)

    def requests(self, mock, count=1, **options):
        return self.until(f"{count} requests", lambda: len(mock.requests) >= count and mock.requests[:count], **options)

    def logged(self, process, text, **options):
        self.until(f'"{text}" in the log', lambda: text in process.log(), **options)

    def output(self, program, *arguments, code=0, env=()):
        actual, output = self.world.run(next(self.names), ["env", *env, self.world.program(program), *arguments])
        self.assertEqual(actual, code, output)
        return output
