# SPDX-License-Identifier: Apache-2.0
"""The console's HTTP API as its page uses it, and nodes to use it on."""
import base64
import contextlib
import http.client
import json

from tests.support.harness import Broker, LocalCluster, free_port

AUTHORIZER = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"


class Node(Broker):
    host = "127.0.0.1"

    def __init__(self, *overrides):
        self.admin = free_port()
        super().__init__(f"admin.listener=127.0.0.1:{self.admin}", "ottla.shards=2",
                         "group.initial.rebalance.delay.ms=0", *overrides)


class SecuredCluster(LocalCluster):
    """The tests administer it as ANONYMOUS on the nodes' listener. Users have a SASL listener."""

    def __init__(self, count, *overrides):
        super().__init__(count)
        for node in self.nodes:
            listeners = next(setting for setting in node.overrides if setting.startswith("listeners="))
            node.overrides += [f"{listeners},SASL_PLAINTEXT://127.0.0.1:{free_port()}", AUTHORIZER,
                               "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,"
                               "SASL_PLAINTEXT:SASL_PLAINTEXT",
                               "super.users=User:ANONYMOUS", "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512",
                               f"offsets.topic.replication.factor={count}", "min.insync.replicas=1",
                               f"default.replication.factor={count}", *overrides]


class Console:
    def __init__(self, port, source="127.0.0.1", tls=None, headers=None):
        self.port, self.source, self.tls, self.headers = port, source, tls, dict(headers or {})

    def request(self, method, path, body=None, headers=None):
        """(status, headers, body)"""
        options = {"timeout": 60, "source_address": (self.source, 0)}
        connection = (http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, **options) if self.tls
                      else http.client.HTTPConnection("127.0.0.1", self.port, **options))
        with contextlib.closing(connection):
            sent = {"Content-Type": "application/json"} | self.headers | (headers or {})
            connection.request(method, path, body, sent)
            response = connection.getresponse()
            return response.status, response.headers, response.read()

    def post(self, path, params=None, headers=None):
        """The result, or the status of an error."""
        status, _, body = self.request("POST", f"/api/{path}", json.dumps(params or {}), headers)
        return json.loads(body) if status == 200 else status

    def call(self, name, params=None, node=None):
        return self.post(f"calls/{name}" + ("" if node is None else f"?node={node}"), params)

    def log_in(self, user, password):
        return self.authorize("Basic " + base64.b64encode(f"{user}:{password}".encode()).decode())

    def authorize(self, credentials):
        result = self.post("login", headers={"Authorization": credentials})
        if isinstance(result, dict):
            self.headers["Authorization"] = f"Bearer {result['token']}"
        return isinstance(result, dict)

    def values(self, topic, node=None, **params):
        """Of partition 0, or the status of an error."""
        ranges = [{"partition": 0, "offset": 0, "end": 1000}]
        result = self.call("Records", {"topic": topic, "partitions": ranges, **params}, node)
        return result if isinstance(result, int) else [base64.b64decode(one["value"][0]) for one in result["records"]]
