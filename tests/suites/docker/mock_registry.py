# SPDX-License-Identifier: Apache-2.0
"""An image registry on loopback that serves what a test gives it.

It is also the engine's proxy for all other registries. It forwards nothing, and records the host that was wanted.
"""

import gzip
import hashlib
import http.server
import json
import threading

MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
TLS_HANDSHAKE = b"\x16"


def digest_of(content):
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


class Handler(http.server.BaseHTTPRequestHandler):
    def handle(self):
        # An engine tries TLS first, and falls back to plain HTTP only after a response that has a status line.
        if self.rfile.peek(1).startswith(TLS_HANDSHAKE):
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
        else:
            super().handle()

    def do_CONNECT(self):
        self.server.refused.append(self.path)
        self.send_error(403)

    def do_GET(self):
        if not self.path.startswith("/"):
            return self.do_CONNECT()
        if self.path not in self.server.objects:
            return self.send_error(404)
        kind, content = self.server.objects[self.path]
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", digest_of(content))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(content)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


class MockRegistry(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.address}"
        self.objects = {"/v2/": ("application/json", b"{}")}
        self.refused = []

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def publish(self, name, layer, platform, config):
        """Serves an image whose only layer is the tar archive `layer`. Returns its reference."""

        def blob(kind, content):
            self.objects[f"/v2/{name}/blobs/{digest_of(content)}"] = ("application/octet-stream", content)
            return {"mediaType": f"application/vnd.docker.{kind}", "size": len(content), "digest": digest_of(content)}

        image = platform | {"config": config, "rootfs": {"type": "layers", "diff_ids": [digest_of(layer)]}}
        manifest = {
            "schemaVersion": 2,
            "mediaType": MANIFEST,
            "config": blob("container.image.v1+json", json.dumps(image).encode()),
            "layers": [blob("image.rootfs.diff.tar.gzip", gzip.compress(layer, 1))],
        }
        content = json.dumps(manifest).encode()
        for reference in ("1", digest_of(content)):
            self.objects[f"/v2/{name}/manifests/{reference}"] = (MANIFEST, content)
        return f"{self.address}/{name}:1"
