# SPDX-License-Identifier: Apache-2.0
"""What the tests of roles share: a server with passwords and an access file, and callers of every kind."""

import base64
import os
import unittest

from harness import Process, World, am_config, request, rfc3339, wait_for

HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"  # of "secret"
USER_HEADER = "--web.user-header=X-Forwarded-User"
LOGINS = ("nobody", "viewer", "responder", "sender", "admin", "karma", "nginx")
ACCESS = """\
proxy:
  logins: [nginx]
  groups_header: X-Forwarded-Groups
grants:
  - {role: sender, logins: [sender]}
  - {role: viewer, logins: [viewer], groups: [staff]}
  - {role: responder, logins: [responder]}
  - {role: responder, logins: [karma], keeps_author: true}
  - {role: responder, groups: [dba], silences_need: {team: db}}
  - {role: responder, groups: [web], silences_need: {team: web, site: a}}
  - {role: admin, logins: [admin], users: [ana]}
"""


def web_config(*logins):
    return "basic_auth_users:\n" + "".join(f"  {name}: {HASH}\n" for name in logins)


def login(name):
    return {"Authorization": "Basic " + base64.b64encode(name.encode() + b":secret").decode()}


def person(name, groups=""):
    """The headers with which the proxy passes on this person's request."""
    return {**login("nginx"), "X-Forwarded-User": name, "X-Forwarded-Groups": groups}


def matcher(name, operator, value):
    return {"name": name, "value": value, "isRegex": "~" in operator, "isEqual": "!" not in operator}


def silence(*matchers, **fields):
    return {"matchers": [matcher(*m) for m in matchers], "createdBy": "claimed", "comment": "planned",
            "startsAt": rfc3339(), "endsAt": rfc3339(3600), **fields}


class Roles(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World())
        self.sink = self.world.sink()

    def replace(self, name, text):
        path = os.path.join(self.world.folder, name)
        os.rename(self.world.write("next", text), path)
        return path

    def prepare(self, access=ACCESS, web=web_config(*LOGINS), flags=(USER_HEADER,), cluster=False, **options):
        flags = [*flags, "--web.access-file=" + self.replace("access.yml", access),
                 "--web.config.file=" + self.replace("web.yml", web)]
        config = am_config(self.sink.url("team"), group_wait="0s", group_interval="1s")
        self.am = self.world.alertmanager("am", config, cluster=cluster, flags=flags, **options)
        return self.am

    def start(self, *args, **options):
        Process.start(self.prepare(*args, **options))
        wait_for("the start", lambda: self.am.get("/-/ready").status in (200, 401), alive=[self.am])

    def call(self, caller, method, path, body=None):
        return request(method, self.am.address, self.am.prefix + path, body, caller)

    def create(self, caller, *matchers, **fields):
        reply = self.call(caller, "POST", "/api/v2/silences", silence(*matchers, **fields))
        self.assertEqual(reply.status, 200, reply.text)
        return reply.json()["silenceID"]

    def stored(self, silence_id):
        return self.call(login("admin"), "GET", "/api/v2/silence/" + silence_id).json()
