# SPDX-License-Identifier: Apache-2.0
"""An HTTP server for mocks that respond with JSON."""

import json
import urllib.parse

import mock_http


def serve(test, respond, methods=("GET", "POST"), keeps_alive=False, tls=None):
    """Serves respond(url, headers, body) -> (status, value) until the test ends. Returns the address."""
    class Handler(mock_http.Handler):
        protocol_version = "HTTP/1.1" if keeps_alive else "HTTP/1.0"

        def reply(self):
            status, body = respond(urllib.parse.urlsplit(self.path), self.headers, self.read_body())
            self.respond(status, body if isinstance(body, bytes) else json.dumps(body), sends_length=keeps_alive)

    for method in methods:
        setattr(Handler, f"do_{method}", Handler.reply)
    server = mock_http.Server(Handler, backlog=256, tls=tls, ignores_errors=True)
    test.addCleanup(server.close)
    return server.address
