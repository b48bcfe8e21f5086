# SPDX-License-Identifier: Apache-2.0
"""Sends the requests of a requests.txt to the schema registry and the REST proxy, and describes the responses."""

import base64
import contextlib
import gzip
import http.client
import json
import re

from tests.released.commands import json_fields, missing_fields
from tests.released.contents import password
from tests.released.deployment import eventually, expect

REQUEST = re.compile(r"(registry|rest|rest-anonymous) ([A-Z]+) (\S+)(?: (\w+)(\+gzip)?)?(?: (\{.*))?")


def send(cluster, request, node=1):
    """(status, content type, body) for LISTENER METHOD PATH [FORMAT[+gzip]] [BODY]. The REST proxy needs a login."""
    listener, method, path, record_format, compressed, body = REQUEST.fullmatch(request).groups()
    headers = {"Content-Type": "application/json"} if body else {}
    if record_format:
        headers["Content-Type" if body else "Accept"] = f"application/vnd.kafka.{record_format}.v2+json"
    if compressed:
        headers["Content-Encoding"], body = "gzip", gzip.compress(body.encode())
    if listener == "rest":
        headers["Authorization"] = "Basic " + base64.b64encode(f"alice:{password('alice')}".encode()).decode()
    port = cluster.nodes[node - 1].ports[listener.removesuffix("-anonymous")]
    with contextlib.closing(http.client.HTTPConnection(cluster.host, port, timeout=30)) as connection:
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        return response.status, response.getheader("Content-Type", "").split(";")[0], response.read().decode()


def call(cluster, request, body=None, node=1, allowed=()):
    """The parsed body of a response that has status 200 or an allowed one. A server error is retried."""

    def attempt():
        status, _, text = send(cluster, request if body is None else f"{request} {json.dumps(body)}", node)
        expect(status < 500, f"{request} failed: {text}")
        assert status in (200, *allowed), f"{request} failed: {text}"
        return json.loads(text)

    return eventually(attempt)


def check(cluster, expected, request, fields):
    """Returns the content type and the JSON fields of the response, which must include `fields`."""
    if "{guid}" in request:
        request = request.replace("{guid}", call(cluster, "registry GET /schemas/ids/1")["guid"])

    def attempt():
        status, content_type, text = send(cluster, request)
        message = f"{request}: status {status}, not {expected}: {text}"
        assert status == expected or status >= 500, message
        expect(status == expected, message)
        return {f"content-type {content_type or '-'}"} | json_fields(text)

    current = eventually(attempt)
    assert not missing_fields(fields, current), f"missing JSON fields: {missing_fields(fields, current)}"
    return current
