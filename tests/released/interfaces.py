# SPDX-License-Identifier: Apache-2.0
"""What a running cluster offers: API versions, settings, HTTP routes and metrics, as lines of words."""

import contextlib
import http.client
import re
import subprocess

from tests.integration.messages import APIS
from tests.released import archive, subjects
from tests.released.contents import consume, line
from tests.released.deployment import Deployment

API_NAMES = {api.key: name for name, api in APIS.items()}
RESOURCES = {"broker": (4, "1"), "topic": (2, "orders"), "group": (32, "simple"), "client-metrics": (16, "none")}
DEFAULT_SOURCE = 5
ROUTES = ["/health/live", "/health/ready", "/metrics", "/", "/no-such-page"]
ROUTES += ["/health/ready?for=service", "/health/ready?for=container"]
# For the commands and metrics of TLS, the audit log, delegation tokens, hanging transactions, elections and
# single partitions.
OPTIONAL_FEATURES = [
    "ssl.keystore.location=node.pem",
    "ssl.keystore.type=PEM",
    "ottla.audit.file=audit-{node}.jsonl",
    "ottla.audit.key=audit-key",
    "delegation.token.secret.key=token-key",
    "transaction.partition.verification.enable=false",
    "auto.leader.rebalance.enable=false",
    "ottla.metrics.partition.topics=orders,tiered",
]
# These appear only after a step that took long, which no workload can bring about.
OCCASIONAL_METRICS = ("ottla_event_loop_long_steps_total", "ottla_event_loop_longest_step_seconds")


@contextlib.contextmanager
def busy_cluster(directory, features):
    """A new cluster with the workload in it. Two replicas on three nodes leave space for reassignments."""
    if "DescribeQuorum" not in features:
        cluster = Deployment(directory, 1, features=features, basic=True)
    else:
        openssl = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node -keyout -"
        (directory / "node.pem").write_bytes(subprocess.run(openssl.split(), capture_output=True, check=True).stdout)
        cluster = Deployment(directory, 3, *OPTIONAL_FEATURES, features=features, tls=True, dynamic=True, replicas=2)
    with cluster:
        subjects.write(cluster)
        consume(cluster, "orders", 0, start=0, end=1, isolation=0)  # Some metrics appear with a client's first fetch.
        yield cluster


def api_versions(cluster):
    for kind, listener in {"broker": "PLAINTEXT", "controller": "CONTROLLER"}.items():
        if listener in cluster.nodes[0].ports:
            with contextlib.closing(cluster.connect(1, listener)) as connection:
                for row in connection.succeed(
                    "ApiVersions", 3, {"client_software_name": "test", "client_software_version": "1"}
                )["api_keys"]:
                    yield line(kind, API_NAMES[row["api_key"]], row["min_version"], row["max_version"])


def settings(cluster, scopes):
    """{(scope, name): default}. The default is "-" if there is none, or if it is hidden."""
    found = {}
    for scope in scopes:
        kind, name = RESOURCES[scope]
        resource = {"resource_type": kind, "resource_name": name, "configuration_keys": None}
        response = cluster.call("DescribeConfigs", 4, {"resources": [resource], "include_synonyms": True})
        for row in response["results"][0]["configs"]:
            defaults = [entry["value"] for entry in row["synonyms"] if entry["source"] == DEFAULT_SOURCE]
            found[scope, row["name"]] = line(row["value"] if row["config_source"] == DEFAULT_SOURCE else defaults[:1])
    return found


def feature_names(api_lines, setting_lines):
    """The names of the APIs and broker settings in such lines as those of api-versions.txt and settings.txt."""
    return {text.split()[1] for text in api_lines} | {row[0] for row in archive.rows(setting_lines, "broker")}


def request_page(cluster, node, method, path):
    with contextlib.closing(http.client.HTTPConnection(cluster.host, node.ports["http"], timeout=30)) as connection:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.getheader("Content-Type", "").split(";")[0], response.read().decode()


def route(cluster, method, path):
    return line(method, path, *request_page(cluster, cluster.nodes[0], method, path)[:2])


def metrics(cluster):
    """Of all nodes together: some only appear on a coordinator or a leader."""
    found = set()
    for node in cluster.nodes:
        page = request_page(cluster, node, "GET", "/metrics")[2]
        types = dict(re.findall(r"(?m)^# TYPE (\S+) (\S+)", page))
        for name, labels in re.findall(r"(?m)^(\w+)(\{.*\})? ", page):
            kind = types.get(name) or types[name.rpartition("_")[0]]
            found.add(line(name, kind, sorted(re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels))))
    return {text for text in found if not text.startswith(OCCASIONAL_METRICS)}
