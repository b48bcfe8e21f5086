# SPDX-License-Identifier: Apache-2.0
"""Every API gets well-formed requests with extreme sizes and values. The node responds or closes the connection,
goes on serving, and starts again on what it has stored.

OTTLA_SEED chooses other combinations. A million entries take seconds, so each run tries them on a few arrays, and
OTTLA_ALL_SIZES=1 on all.
"""

import contextlib
import os
import random
import socket
import struct
import unittest
import uuid

from tests.integration.extreme_requests import ELEMENT_LIMIT, Entries, Generator
from tests.integration.group_members import SETTINGS as GROUP_SETTINGS
from tests.integration.messages import APIS, NO_ID, Connection
from tests.integration.wire import batch
from tests.support.harness import Broker, free_port

SEED = os.environ.get("OTTLA_SEED", "1")
SHARE_OF_LARGEST = 1 if os.environ.get("OTTLA_ALL_SIZES") else 0.02
COMBINATIONS = 30
CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
SETTINGS = [
    f"cluster.id={CLUSTER_ID}",
    "node.id=1",
    "ottla.shards=2",
    "admin.listener=",
    "controller.listener.names=CONTROLLER",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
    "delegation.token.secret.key=key",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
    "group.initial.rebalance.delay.ms=0",
    *GROUP_SETTINGS,
]
# These may wait for as long as the request says, or have no response.
WAITING = {"Fetch", "ShareFetch", "JoinGroup", "SyncGroup", "Produce", "AddRaftVoter"}
QUORUM = {"Fetch", "FetchSnapshot", "Vote", "BeginQuorumEpoch", "EndQuorumEpoch", "DescribeQuorum"}
PLAUSIBLE = {
    **dict.fromkeys(["acks", "min_bytes", "num_partitions", "replication_factor", "replicas", "broker_ids"], 1),
    **dict.fromkeys(["mechanism", "new_isr", "voter_id", "resource_type_filter", "pattern_type_filter"], 1),
    **dict.fromkeys(["resource_type", "resource_types", "operation", "broker_id", "controller_id", "leader_id"], 2),
    **dict.fromkeys(["permission_type", "resource_pattern_type", "count"], 3),
    **dict.fromkeys(["session_timeout_ms", "transaction_timeout_ms", "max_records", "batch_size"], 10_000),
    **dict.fromkeys(["group_instance_id", "instance_id", "server_assignor", "subscribed_topic_regex"]),
    **{name: [] for name in ("forgotten_topics_data", "deletions", "active_tasks", "standby_tasks", "warmup_tasks")},
    **{"configs.name": "retention.ms", "configs.value": "100000", "configuration_keys": None},
    **{"entity_type": "client-id", "ops.key": "producer_byte_rate", "ops.value": 1e6},
    **{"iterations": 4096, "salt": b"salt", "salted_password": bytes(32), "principal": "User:u"},
    **{"features.name": "metadata.version", "min_supported_version": 1, "max_supported_version": 99},
    **{"cluster_id": CLUSTER_ID, "records": batch([b"value"]), "host": "127.0.0.1", "replica_id": -1},
    **{"partition_max_bytes": 1 << 20, "protocol_type": "consumer", "feature": "group.version"},
    **dict.fromkeys(["incarnation_id", "log_dirs"], uuid.UUID(int=4711 << 64)),
}
BY_API = {
    "Produce": {"transactional_id": None},
    "Metadata": {"topic_id": NO_ID},
    "CreateTopics": {"topics.name": "new", "assignments": []},
    "DeleteTopics": {"topic_id": NO_ID},
    "JoinGroup": {"member_id": "", "group_instance_id": "instance"},
    "OffsetCommit": {"member_id": ""},
    "TxnOffsetCommit": {"member_id": ""},
    "ConsumerGroupHeartbeat": {"topic_partitions": []},
    "ShareFetch": {"acknowledgement_batches": []},
    "StreamsGroupHeartbeat": {"source_topic_regex": [], "repartition_sink_topics": [], "repartition_source_topics": []}
    | {"state_changelog_topics.name": "changelog", "topic_configs": [], "task_offsets": None, "task_end_offsets": None},
    "AddRaftVoter": {"voter_id": 2, "listeners.name": "CONTROLLER", "voter_directory_id": uuid.UUID(int=4711 << 64)},
}


def prepare(broker):
    """Creates a topic with a record and the internal topics. Returns the ids that requests need."""
    with contextlib.closing(Connection(broker.port)) as connection:
        topic = {"name": "t", "num_partitions": 2, "replication_factor": 1}
        topic_id = connection.succeed("CreateTopics", 7, {"topics": [topic]})["topics"][0]["topic_id"]
        connection.produce("t", batch([b"value"]))
        for kind, key in enumerate(["t", "t", f"t:{CLUSTER_ID}:0"]):
            connection.succeed("FindCoordinator", 6, {"key_type": kind, "coordinator_keys": [key]})
        producer = connection.succeed("InitProducerId", 4, {"transactional_id": "t", "transaction_timeout_ms": 60_000})
        return {"topic_id": topic_id, "producer_id": producer["producer_id"], "producer_epoch": 0, "path": broker.data}


def served_versions(port, api):
    with contextlib.closing(Connection(port)) as connection:
        rows = [row for row in connection.call("ApiVersions", 0, {})["api_keys"] if row["api_key"] == api.key]
    return range(max(rows[0]["min_version"], api.versions[0]), rows[0]["max_version"] + 1) if rows else []


def cases(api, versions, plausible, chance):
    """(version, changes): each change in the newest version that has its field, then combinations of small ones."""
    seen, small = set(), {}
    for version in reversed(versions):
        yield version, {}
        changes = list(Generator(api, version, plausible).changes())
        for path, change in changes:
            is_largest = isinstance(change, Entries) and change.count >= ELEMENT_LIMIT
            if path not in seen and (not is_largest or chance.random() < SHARE_OF_LARGEST):
                yield version, {path: change}
        seen |= {path for path, _ in changes}
        small[version] = [(path, one) for path, one in changes if not isinstance(one, Entries) or one.count <= 2]
    for version in chance.choices(versions, k=COMBINATIONS):
        yield version, dict(chance.sample(small[version], min(3, len(small[version]))))


def send(port, api, version, body):
    with contextlib.closing(Connection(port, timeout=60)) as connection, contextlib.suppress(ConnectionError):
        connection.request(api, version, body)
        if api in WAITING:
            connection.socket.settimeout(0.2)
        with contextlib.suppress(*([TimeoutError] if api in WAITING else [])):
            size, correlation = struct.unpack(">ii", connection.take(8))
            assert size > 4 and correlation == connection.correlation, "the response has a wrong header"


def check_alive(port):
    with contextlib.closing(Connection(port)) as connection:
        connection.request("ApiVersions", 0, b"")
        connection.receive()


class ExtremeRequests(unittest.TestCase):
    def check(self, api, listener):
        broker, controller_port = Broker(*SETTINGS), free_port()
        broker.overrides.append(f"listeners=PLAINTEXT://{broker.address},CONTROLLER://127.0.0.1:{controller_port}")
        port = broker.port if listener == "broker" else controller_port
        with broker, socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            versions = served_versions(port, api)
            self.assertTrue(versions, "the API is not served")
            plausible = PLAUSIBLE | prepare(broker) | {"port": closed.getsockname()[1]} | BY_API.get(api.name, {})
            if api.name in QUORUM and (listener == "controller" or api.name != "Fetch"):
                plausible |= dict.fromkeys(["topic", "topic_name", "topics.name"], "__cluster_metadata")
                plausible |= {"topic_id": uuid.UUID(int=1), "replica_id": 2, "current_leader_epoch": 1}
            for version, changes in cases(api.name, versions, plausible, random.Random(f"{SEED} {api.name}")):
                try:
                    send(port, api.name, version, Generator(api.name, version, plausible).request(changes))
                    check_alive(port)
                except OSError as error:
                    shown = {".".join(path): repr(change)[:50] for path, change in changes.items()}
                    self.fail(f"{error!r} with v{version} {shown}")
            broker.restart("kill")
            with contextlib.closing(Connection(broker.port)) as connection:
                connection.succeed("ListGroups", 0, {})
                connection.succeed("ListTransactions", 0, {})


def add_test(api, listener):
    setattr(ExtremeRequests, f"test_{api.name}_on_{listener}", lambda self: self.check(api, listener))


for row in APIS.values():
    # The other APIs have one handler for both kinds of listener.
    for name in row.listeners if row.name in ("Fetch", "DescribeCluster") else sorted(row.listeners)[:1]:
        add_test(row, name)

if __name__ == "__main__":
    unittest.main()
