# SPDX-License-Identifier: Apache-2.0
"""What operators and crowds of clients do to a cluster. Every public method is one action of the mix."""

import concurrent.futures
import contextlib
import ssl
import struct
import subprocess
import threading
import time

from default_clients import ARCHIVE, BACKLOG, BACKLOG_PARTITIONS, COMPACTED, EXPIRING, LEDGER, VALIDATED
from limited_cluster import wait_for
from tests.integration.messages import APIS, Connection
from tests.integration.registry_client import avro
from tests.integration.wire import batch
from tests.support.harness import cli

TOPIC, BROKER, CLIENT_METRICS, GROUP = 2, 4, 16, 32
STORM_CLIENTS = 900
RETRIABLE = 50003
QUEUE = {"share.auto.offset.reset": "earliest", "ottla.share.ordering": "key", "ottla.share.retry.backoff.ms": 100}


def skim(connection, api, fields):
    """Returns the size of a response that would take too long to decode here."""
    connection.request(api, APIS[api].versions[1], fields)
    size = struct.unpack(">i", connection.take(4))[0]
    with connection.socket.makefile("rb") as source:
        assert len(source.read(size)) == size, f"the response to {api} is cut off"
    return size


def retried(call, *arguments):
    """The registry's clients try again after a status of 5xx, which a change of leader can cause."""

    def attempt():
        result = call(*arguments)
        return None if isinstance(result, int) and str(result).startswith("5") else [result]

    return wait_for(attempt, arguments[0], 60)[0]


class Disturbances:
    def __init__(self, cluster, chance, topics, backlog_records):
        self.cluster, self.chance, self.topics, self.backlog_records = cluster, chance, topics, backlog_records

    def _node(self):
        return self.chance.choice(self.cluster.nodes)

    def _some_topics(self):
        return self.chance.sample(self.topics, len(self.topics) // 20)

    def lagging_consumers(self):
        command = ["kcat", "-C", "-b", self.cluster.address, "-e", "-q", "-f", "."]
        command += ["-X", "max.partition.fetch.bytes=100000"]
        with contextlib.ExitStack() as stack:
            readers = [
                stack.enter_context(subprocess.Popen([*command, "-t", topic], stdout=subprocess.PIPE))
                for topic in [BACKLOG] * 6 + [ARCHIVE] * 2
            ]
            for reader in readers:
                stack.callback(reader.kill)
            for reader in readers:
                assert len(reader.communicate(timeout=180)[0]) == self.backlog_records

    def reconnect_storm(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        port, start = self._node().tls_port, threading.Barrier(STORM_CLIENTS)

        def connect(_):
            """Like a real client, it tries again if the broker sheds its connection."""
            start.wait()
            for attempts_left in reversed(range(5)):
                connection = None
                try:
                    connection = Connection(port, timeout=30)
                    connection.socket = context.wrap_socket(connection.socket)
                    connection.request("ApiVersions", 0, b"")
                    connection.receive()
                    break
                except OSError:
                    if connection:
                        connection.close()
                    if not attempts_left:
                        raise
            return connection

        with concurrent.futures.ThreadPoolExecutor(STORM_CLIENTS) as clients:
            for connection in list(clients.map(connect, range(STORM_CLIENTS))):
                connection.close()

    def short_lived_producers(self):
        node = self._node()
        led = [
            index for (_, index), row in self.cluster.partitions([EXPIRING]).items() if row["leader_id"] == node.number
        ]
        with self.cluster.connect(node) as connection:
            for _ in range(500):
                producer = connection.succeed("InitProducerId", 4, {"transactional_id": None})["producer_id"]
                records = batch([b"once"], int(time.time() * 1000), (producer, 0, 0))
                data = [{"name": EXPIRING, "partition_data": [{"index": index, "records": records} for index in led]}]
                fields = {"transactional_id": None, "acks": 1, "timeout_ms": 30_000, "topic_data": data}
                connection.call("Produce", 9, fields)

    def describe_everything(self):
        configs = [{"resource_type": TOPIC, "resource_name": name, "configuration_keys": None} for name in self.topics]
        partitions = [{"name": name, "partition_indexes": [0]} for name in self.topics]
        ends = [{"name": name, "partitions": [{"timestamp": -1}]} for name in self.topics]
        requests = {
            "DescribeConfigs": {"resources": configs},
            "Metadata": {"topics": None},
            "DescribeTopicPartitions": {"topics": [{"name": name} for name in self.topics]},
            "DescribeLogDirs": {"topics": None},
            "ListConfigResources": {},
            "DescribeProducers": {"topics": partitions},
            "ListOffsets": {"replica_id": -1, "topics": ends, "timeout_ms": 30_000},
        }
        with self.cluster.connect(self._node()) as connection:
            for api, fields in requests.items():
                assert skim(connection, api, fields) > len(self.topics), api

    def create_and_delete_topics(self):
        names = [f"passing-{number}" for number in range(len(self.topics) // 2 + 1)]
        self.cluster.create(names)
        self.cluster.succeed("CreatePartitions", {"topics": [{"name": names[0], "count": 200, "assignments": None}]})
        self.cluster.succeed("DeleteTopics", {"topics": [{"name": name} for name in names]}, self._node())

    def change_configs(self):
        cluster, node = self.cluster, self._node()
        cluster.configure(TOPIC, self._some_topics(), {"min.insync.replicas": self.chance.choice([1, 2])}, node)
        cluster.configure(
            BROKER, [""], {"min.insync.replicas": 2, "message.max.bytes": self.chance.randint(2, 9) << 20}
        )
        cluster.configure(CLIENT_METRICS, ["all"], {"metrics": "*", "interval.ms": self.chance.randint(5000, 9000)})
        resources = [{"resource_type": TOPIC, "resource_name": name} for name in self._some_topics()]
        cluster.succeed("AlterConfigs", {"resources": resources}, node)

    def delete_records_and_add_replicas(self):
        """A replica leaves, records are deleted up to the middle of a batch, and the replica starts anew."""
        cluster, order = self.cluster, self.chance.sample([1, 2, 3], 3)
        partitions = list(cluster.partitions([EXPIRING, COMPACTED]))
        cluster.reassign(partitions, order[:2])
        wait_for(
            lambda: not cluster.succeed("ListPartitionReassignments", {"topics": None})["topics"], "replicas leave"
        )
        for (_, index), row in cluster.partitions([EXPIRING]).items():
            leader = cluster.nodes[row["leader_id"] - 1]
            rows = [{"name": EXPIRING, "partitions": [{"partition_index": index, "timestamp": -2}]}]
            start = cluster.call("ListOffsets", {"replica_id": -1, "topics": rows}, leader, 5)
            offset = start["topics"][0]["partitions"][0]["offset"] + 3
            rows = [{"name": EXPIRING, "partitions": [{"partition_index": index, "offset": offset}]}]
            cluster.call("DeleteRecords", {"topics": rows, "timeout_ms": 30_000}, leader)
        cluster.reassign(partitions, order)
        cluster.wait_in_sync()

    def move_leaders(self):
        partitions = [*self.cluster.partitions([LEDGER]), *((name, 0) for name in self._some_topics())]
        self.cluster.reassign(partitions, self.chance.sample([1, 2, 3], 3))
        assert self.cluster.call("ElectLeaders", {"topic_partitions": None}, self._node())["error_code"] == 0

    def move_between_disks(self):
        node = self._node()
        topics = [{"name": BACKLOG, "partitions": self.chance.sample(range(BACKLOG_PARTITIONS), 20)}]
        topics += [{"name": name, "partitions": [0, 1]} for name in (LEDGER, COMPACTED)]
        moves = [{"path": self.chance.choice(node.log_dirs), "topics": topics}]
        self.cluster.succeed("AlterReplicaLogDirs", {"dirs": moves}, node)

    def change_access(self):
        call, users = self.cluster.succeed, [f"user-{number}" for number in range(1000)]
        rule = {"resource_type": TOPIC, "resource_pattern_type": 3, "host": "*", "operation": 3, "permission_type": 3}
        acls = [rule | {"resource_name": name, "principal": "User:reader"} for name in self.topics[:5000]]
        every = dict.fromkeys(["resource_type_filter", "pattern_type_filter", "operation", "permission_type"], 1)
        every |= dict.fromkeys(["resource_name_filter", "principal_filter", "host_filter"])
        call("CreateAcls", {"creations": acls})
        assert len(call("DescribeAcls", every)["resources"]) == len(acls)
        call("DeleteAcls", {"filters": [every]})
        credential = {"mechanism": 1, "iterations": 4096, "salt": b"salt", "salted_password": self.chance.randbytes(32)}
        call("AlterUserScramCredentials", {"upsertions": [credential | {"name": user} for user in users]})
        assert len(call("DescribeUserScramCredentials", {"users": None})["results"]) == len(users)
        rate = [{"key": "producer_byte_rate", "value": self.chance.randint(1, 99) << 20}]
        entries = [{"entity": [{"entity_type": "user", "entity_name": user}], "ops": rate} for user in users]
        call("AlterClientQuotas", {"entries": entries})
        assert len(call("DescribeClientQuotas", {})["entries"]) == len(users)

    def manage_groups(self):
        """Half of these groups are deleted, and the others expire."""
        cluster, group = self.cluster, f"passing-{self.chance.getrandbits(32)}"
        topics = [{"name": name, "partitions": [{}]} for name in self._some_topics()]
        node = cluster.coordinator(group)
        cluster.call("OffsetCommit", {"group_id": group, "topics": topics}, node, 8)
        cluster.call("OffsetDelete", {"group_id": group, "topics": topics[::2]}, node)
        if self.chance.random() < 0.5:
            cluster.call("DeleteGroups", {"groups_names": [group]}, node)
        cluster.configure(GROUP, ["queue"], QUEUE)
        consume = ("consume", LEDGER, "--share", "--group", "queue", "--max-messages", "10", "--idle-ms", "30000")
        cli(cluster, *consume, "--release")
        cli(cluster, *consume)
        cli(cluster, "group", "describe", "readers-classic", "readers-consumer", "queue")

    def use_schemas(self):
        """Any node registers a schema, and any other knows its id. A validated topic takes only its own ids."""
        for _ in range(20):
            name = f"R{self.chance.getrandbits(64)}"
            schema = {"schema": avro(name=name, total="int")}
            registered = retried(self._node().registry, f"POST /subjects/{name}/versions", schema)["id"]
            assert retried(self._node().registry, f"GET /schemas/ids/{registered}")["schema"] == schema["schema"]
        schema = {"schema": avro(total="int")}
        own = retried(self._node().registry, f"POST /subjects/{VALIDATED}-value/versions", schema)
        record = {"value": {"total": self.chance.getrandbits(31)}}
        refused = self._node().rest.produce(VALIDATED, "avro", record, value_schema_id=registered)["offsets"][0]
        assert refused["error_code"], refused

        def produce():
            row = self._node().rest.produce(VALIDATED, "avro", record, value_schema_id=own["id"])["offsets"][0]
            assert row["error_code"] in (None, RETRIABLE), row
            return not row["error_code"] and row

        offset = wait_for(produce, "a validated record is stored", 60)["offset"]
        assert retried(self._node().rest.read, VALIDATED, "avro", offset, 0, "timeout=30000")[0] == record["value"]

    def look_around(self):
        for command in ("group list", "txn list", f"txn find-hanging {COMPACTED}", "quorum describe", "broker list"):
            cli(self.cluster, *command.split())
        cli(self.cluster, "feature", "upgrade", "share.version=2")
        refused = {
            "UnregisterBroker": {"broker_id": 9},
            "UnregisterController": {"controller_id": 9},
            "RemoveRaftVoter": {"voter_id": 9},
            "AddRaftVoter": {"voter_id": 9},
            **{f"{verb}DelegationToken": {} for verb in ("Create", "Renew", "Expire", "Describe")},
        }
        for api, fields in refused.items():
            assert self.cluster.call(api, fields, self._node())["error_code"] != 0, api


ACTIONS = [name for name in vars(Disturbances) if not name.startswith("_")]
