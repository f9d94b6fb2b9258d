# SPDX-License-Identifier: Apache-2.0
"""The base of the tests' HTTP servers."""

import http.server
import socket
import socketserver
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    """Speaks HTTP/1.0 and closes each connection, unless a subclass sets protocol_version."""

    def read_body(self, needs_length=False):
        """needs_length: a request without Content-Length is an error, and gets no response."""
        return self.rfile.read(int(self.headers.get("Content-Length", None if needs_length else 0)))

    def respond(self, status, body=b"", headers=None, sends_length=True):
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        if sends_length:
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if body:
            self.wfile.write(body)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """Serves in a thread until close() or the end of a `with`, which do not wait for the threads of open connections.

    tls: a server's SSLContext.
    ignores_errors: a handler's exceptions are not printed, for tests that stop a client during a request.
    is_serial: one connection is served at a time.
    """

    def __init__(self, handler, host="127.0.0.1", port=0, *, backlog=5, tls=None, ignores_errors=False, is_serial=False):
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self.request_queue_size = backlog
        super().__init__((host, port), handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        if ignores_errors:
            self.handle_error = lambda *_: None
        if is_serial:
            self.process_request = self.process_request_thread
        self.server_port = self.server_address[1]
        self.address = ("[%s]:%d" if ":" in host else "%s:%d") % self.server_address[:2]
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def server_bind(self):  # HTTPServer's would look its own name up
        socketserver.TCPServer.server_bind(self)

    def close(self):
        self.shutdown()
        self.server_close()

    def __exit__(self, *_):
        self.close()
