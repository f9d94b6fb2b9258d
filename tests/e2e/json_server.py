# SPDX-License-Identifier: Apache-2.0
"""An HTTP server for mocks that respond with JSON."""

import http.server
import json
import threading
import urllib.parse


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, *_):
        pass  # clients are killed


def serve(test, respond, methods=("GET", "POST"), keeps_alive=False, tls=None):
    """Serves respond(url, headers, body) -> (status, value) until the test ends. Returns the address."""
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1" if keeps_alive else "HTTP/1.0"

        def reply(self):
            status, body = respond(urllib.parse.urlsplit(self.path), self.headers,
                                   self.rfile.read(int(self.headers.get("Content-Length", 0))))
            self.send_response(status)
            text = body if isinstance(body, bytes) else json.dumps(body).encode()
            if keeps_alive:
                self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)

        def log_message(self, *_):
            pass

    for method in methods:
        setattr(Handler, f"do_{method}", Handler.reply)
    server = Server(("127.0.0.1", 0), Handler)
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
    test.addCleanup(server.server_close)
    test.addCleanup(server.shutdown)
    return f"127.0.0.1:{server.server_port}"
