# SPDX-License-Identifier: Apache-2.0
"""An HTTP proxy in front of an S3 server on loopback, which slows, denies, fails, cuts and corrupts requests."""

import collections
import contextlib
import http.client
import http.server
import random
import threading
import time

from tests.support.harness import free_port

PASSING_FAULTS = ("slow_down", "reset", "lost_response", "cut_response", "flipped_upload")
DENIED = b"<Error><Code>AccessDenied</Code><Message>not authorized to perform: kms:Decrypt</Message></Error>"
PIECE_BYTES = 16384


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.server.counts["connections"] += 1
        self.upstream = http.client.HTTPConnection("127.0.0.1", self.server.upstream_port)
        with contextlib.closing(self.upstream), contextlib.suppress(OSError, http.client.HTTPException):
            super().handle()

    def log_message(self, *_):
        pass

    def respond(self, status, headers, body, is_cut=False):
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        for start, size in self.server.pieces(len(body) // 2 if is_cut else len(body)):
            self.wfile.write(body[start : start + size])

    def forward(self):
        proxy = self.server
        size = int(self.headers.get("Content-Length", 0))
        body = b"".join(self.rfile.read(piece) for _, piece in proxy.pieces(size))
        operation = "LIST" if "list-type" in self.path else self.command
        proxy.counts.update({operation: 1, "sent": len(body)})
        if operation in proxy.denied:
            return self.respond(403, [], DENIED)
        if operation in proxy.unsupported:
            return self.respond(501, [], b"<Error><Code>NotImplemented</Code></Error>")
        fault = proxy.random.choice(proxy.faults) if proxy.random.random() < proxy.fault_rate else None
        proxy.counts.update(["requests", fault])
        proxy.is_up.wait()  # A write that hangs here happens late, even if its sender has gone.
        proxy.closed.wait(proxy.delay)
        self.close_connection = len(body) < size or fault in ("reset", "lost_response", "cut_response")
        if len(body) < size or fault == "reset":
            return
        if fault == "slow_down":
            return self.respond(503, [], b"<Error><Code>SlowDown</Code></Error>")
        if fault == "other_region":
            return self.respond(301, [("x-amz-bucket-region", "eu-north-1")], b"")
        if fault == "old_date":
            self.headers.replace_header("x-amz-date", "20200101T000000Z")
        if fault == "flipped_upload" and self.command == "PUT" and body:
            body = body[:-1] + bytes([body[-1] ^ 1])
        del self.headers["Expect"]
        self.upstream.request(self.command, self.path, body or None, dict(self.headers))
        response = self.upstream.getresponse()
        content = response.read()
        if fault != "lost_response":
            self.respond(response.status, response.getheaders(), content, is_cut=fault == "cut_response")

    do_GET = do_PUT = do_POST = do_DELETE = forward


class FaultyProxy(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, upstream_port, delay=0.0, tls=None):
        super().__init__(("127.0.0.1", free_port()), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.upstream_port, self.delay = upstream_port, delay
        self.faults, self.fault_rate, self.random = PASSING_FAULTS, 0.0, random.Random(1)
        self.counts = collections.Counter()
        self.denied, self.unsupported = set(), set()
        self.bytes_per_second, self.link_free_at, self.link = 0, 0.0, threading.Lock()
        self.is_up, self.closed = threading.Event(), threading.Event()
        self.is_up.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def pieces(self, size):
        """(start, size) of each piece of a body, at the pace of the link that all connections share."""
        step = PIECE_BYTES if self.bytes_per_second else size + 1
        for start in range(0, size, step):
            piece = min(step, size - start)
            if rate := self.bytes_per_second:
                with self.link:
                    due = self.link_free_at = max(self.link_free_at, time.monotonic()) + piece / rate
                self.closed.wait(due - time.monotonic())
            yield start, piece

    def __exit__(self, *_):
        self.closed.set()
        self.is_up.set()
        self.shutdown()
        self.server_close()
