# SPDX-License-Identifier: Apache-2.0
"""Everything that clients can read from a cluster, as lines of words."""

import base64
import contextlib
import gzip
import hashlib
import hmac
import io
import re
import struct

from tests.integration.messages import error_codes, read_unsigned
from tests.integration.segments import HEADER
from tests.released.deployment import INT32_MAX, TRANSACTION, expect

HEADING = """What clients must find. "-" is null or empty; numbers for kinds are those of the protocol.
cluster ID | topic NAME ID | partition TOPIC INDEX REPLICAS LOG_START LAST_STABLE END
record TOPIC PARTITION OFFSET committed|aborted|open TIMESTAMP KEY VALUE HEADERS PRODUCER_ID
config RESOURCE_TYPE RESOURCE NAME VALUE | quota ENTITY NAME VALUE
group ID TYPE STATE | member GROUP ID ASSIGNMENT | offset GROUP TOPIC PARTITION OFFSET METADATA
share-offset GROUP TOPIC PARTITION START_OFFSET
transaction ID STATE PRODUCER_ID | open-transaction ID PRODUCER_ID EPOCH DEADLINE_MS
user NAME MECHANISM ITERATIONS | login USER right|wrong ERROR_CODE | fetch USER TOPIC ERROR_CODE
acl RESOURCE_TYPE PATTERN_TYPE RESOURCE PRINCIPAL HOST OPERATION PERMISSION"""
USERS = {"alice": (1, "sha256"), "bob": (2, "sha512")}
TRANSACTIONAL, CONTROL = 0x10, 0x20
# Topic, broker, default broker and group.
DYNAMIC_SOURCES = {1, 2, 3, 8}
# Only brokers write these topics, although Metadata does not call them internal.
BROKER_TOPICS = {"_schemas", "__remote_log_metadata"}
LOG_END, LOG_START = -1, -2


def password(user):
    return f"password-of-{user}"


def word(value):
    if isinstance(value, list):
        return ",".join(map(word, value)) or "-"
    if isinstance(value, bytes) and len(value) > 1000:
        return "sha256:" + hashlib.sha256(value).hexdigest()
    if isinstance(value, bytes) and re.search(rb"[^!-~]", value):
        return "hex:" + value.hex()
    return "-" if value in (None, "", b"") else value.decode() if isinstance(value, bytes) else str(value)


def line(*values):
    return " ".join(map(word, values))


def read_varint(source):
    value = read_unsigned(source)
    return (value >> 1) ^ -(value & 1)


def read_bytes(source):
    size = read_varint(source)
    return None if size < 0 else source.read(size)


def decode(data):
    """(last offset, attributes, producer id, records) per batch; a record is (offset, time, key, value, headers)."""
    while len(data) >= HEADER.size:
        base, size, _, _, _, attributes, last, timestamp, _, producer, _, _, count = HEADER.unpack_from(data)
        payload, data = data[HEADER.size : 12 + size], data[12 + size :]
        source = io.BytesIO(gzip.decompress(payload) if attributes & 7 else payload)
        records = []
        for _ in range(count):
            fields = io.BytesIO(read_bytes(source)[1:])
            time, offset = timestamp + read_varint(fields), base + read_varint(fields)
            key, value = read_bytes(fields), read_bytes(fields)
            headers = [read_bytes(fields) + b"=" + read_bytes(fields) for _ in range(read_varint(fields))]
            records.append((offset, time, key, value, headers))
        yield base + last, attributes, producer, records


def fetch_request(topic, partition, offset, isolation):
    rows = [{"partition": partition, "fetch_offset": offset, "partition_max_bytes": 1 << 20}]
    return {"isolation_level": isolation, "topics": [{"topic": topic, "partitions": rows}]}


def consume(cluster, topic, partition, start, end, isolation):
    """{offset: record}, as a consumer with that isolation level gets them."""
    found, position = {}, start
    while position < end:
        request = fetch_request(topic, partition, position, isolation)
        response = cluster.call("Fetch", 11, request, cluster.leader(topic, partition))["responses"][0]["partitions"][0]
        aborted = [(row["producer_id"], row["first_offset"]) for row in response["aborted_transactions"] or ()]
        expect(response["records"], f"{topic}-{partition} has nothing at offset {position}, before its end {end}")
        for last, attributes, producer, records in decode(response["records"]):
            begun = [row for row in aborted if row[0] == producer and row[1] <= last]
            if attributes & CONTROL:
                if records and struct.unpack(">hh", records[0][2])[1] == 0:
                    aborted = [row for row in aborted if row not in begun]
            elif not (isolation and begun and attributes & TRANSACTIONAL):
                found |= {offset: (*rest, producer) for offset, *rest in records if offset >= position}
            position = last + 1
    return found


def list_offset(cluster, topic, partition, timestamp, isolation=0, version=5):
    rows = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
    request = {"replica_id": -1, "isolation_level": isolation, "topics": rows}
    response = cluster.call("ListOffsets", version, request, cluster.leader(topic, partition))
    return response["topics"][0]["partitions"][0]["offset"]


def partition_lines(cluster, topic, partition, replicas):
    start = list_offset(cluster, topic, partition, LOG_START)
    stable, end = (list_offset(cluster, topic, partition, LOG_END, isolation) for isolation in (1, 0))
    yield line("partition", topic, partition, replicas, start, stable, end)
    everything = consume(cluster, topic, partition, start, end, 0)
    committed = consume(cluster, topic, partition, start, stable, 1)
    expect(all(everything.get(offset) == row for offset, row in committed.items()), f"{topic}: the isolations differ")
    for offset, row in everything.items():
        visibility = "committed" if offset in committed else "aborted" if offset < stable else "open"
        yield line("record", topic, partition, offset, visibility, *row)


def config_lines(cluster, kind, name):
    resource = {"resource_type": kind, "resource_name": name, "configuration_keys": None}
    for row in cluster.call("DescribeConfigs", 4, {"resources": [resource]})["results"][0]["configs"]:
        is_set = row["config_source"] in ({1} if kind == 2 else DYNAMIC_SOURCES)
        is_state = row["name"].startswith("ottla.mirror.") and row["value"]
        # The controller of a new cluster sets min.insync.replicas by itself.
        if (is_set or is_state) and row["name"] != "min.insync.replicas":
            yield line("config", kind, name, row["name"], row["value"])


def topic_lines(cluster):
    metadata = cluster.call("Metadata", 12, {"topics": None})
    yield line("cluster", metadata["cluster_id"])
    for topic in sorted(metadata["topics"], key=lambda topic: topic["name"]):
        if not topic["is_internal"] and topic["name"] not in BROKER_TOPICS:
            yield line("topic", topic["name"], topic["topic_id"])
            yield from sorted(config_lines(cluster, 2, topic["name"]))
            for row in sorted(topic["partitions"], key=lambda row: row["partition_index"]):
                yield from partition_lines(cluster, topic["name"], row["partition_index"], row["replica_nodes"])


def dynamic_config_lines(cluster):
    for kind, name in [(4, ""), (4, "1"), (32, "consumer")]:
        yield from config_lines(cluster, kind, name)


def member_lines(cluster, name, kind):
    coordinator = cluster.coordinator(name)
    if kind == "consumer":
        group = cluster.call("ConsumerGroupDescribe", 0, {"group_ids": [name]}, coordinator)["groups"][0]
        for member in group["members"]:
            rows = member["assignment"]["topic_partitions"]
            assigned = [f"{row['topic_name']}-{index}" for row in rows for index in sorted(row["partitions"])]
            yield line("member", name, member["member_id"], assigned)
    elif kind == "classic":
        for member in cluster.call("DescribeGroups", 5, {"groups": [name]}, coordinator)["groups"][0]["members"]:
            yield line("member", name, member["member_id"], member["member_assignment"].hex())


def offset_lines(cluster, name):
    response = cluster.call("OffsetFetch", 7, {"group_id": name, "topics": None}, cluster.coordinator(name))
    for topic in response["topics"]:
        for row in topic["partitions"]:
            yield line("offset", name, topic["name"], row["partition_index"], row["committed_offset"], row["metadata"])


def share_offset_lines(cluster, name):
    request = {"groups": [{"group_id": name, "topics": None}]}
    response = cluster.call("DescribeShareGroupOffsets", 0, request, cluster.coordinator(name))
    for topic in response["groups"][0]["topics"]:
        for row in topic["partitions"]:
            yield line("share-offset", name, topic["topic_name"], row["partition_index"], row["start_offset"])


def group_lines(cluster):
    """A group without members and offsets is left out: it may be removed at any time."""
    for node in cluster.nodes:
        for group in cluster.call("ListGroups", 5, {}, node.number)["groups"]:
            name, kind = group["group_id"], group["group_type"].lower()
            offsets = share_offset_lines if kind == "share" else offset_lines
            if details := [*member_lines(cluster, name, kind), *offsets(cluster, name)]:
                yield from [line("group", name, kind, group["group_state"]), *details]


def transaction_lines(cluster):
    for node in cluster.nodes:
        for listed in cluster.call("ListTransactions", 0, {}, node.number)["transaction_states"]:
            name = listed["transactional_id"]
            request, coordinator = {"transactional_ids": [name]}, cluster.coordinator(name, TRANSACTION)
            row = cluster.call("DescribeTransactions", 0, request, coordinator)["transaction_states"][0]
            expect(not row["transaction_state"].startswith("Prepare"), f"transaction {name} is still ending")
            yield line("transaction", name, row["transaction_state"], row["producer_id"])
            if row["transaction_state"] == "Ongoing":
                timeout = row["transaction_timeout_ms"]  # The largest one means no timeout.
                deadline = None if timeout == INT32_MAX else row["transaction_start_time_ms"] + timeout
                yield line("open-transaction", name, row["producer_id"], row["producer_epoch"], deadline)


def log_in(connection, user, secret):
    """SCRAM (RFC 5802); returns the error code."""
    digest = USERS[user][1]
    connection.succeed("SaslHandshake", 1, {"mechanism": f"SCRAM-SHA-{digest[3:]}"})
    first = f"n={user},r=nonce"
    response = connection.call("SaslAuthenticate", 1, {"auth_bytes": f"n,,{first}".encode()})
    if response["error_code"]:
        return response["error_code"]
    challenge = response["auth_bytes"].decode()
    parts = dict(part.split("=", 1) for part in challenge.split(","))
    salted = hashlib.pbkdf2_hmac(digest, secret.encode(), base64.b64decode(parts["s"]), int(parts["i"]))
    key, final = hmac.digest(salted, b"Client Key", digest), f"c=biws,r={parts['r']}"
    signature = hmac.digest(hashlib.new(digest, key).digest(), f"{first},{challenge},{final}".encode(), digest)
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    return connection.call("SaslAuthenticate", 1, {"auth_bytes": f"{final},p={proof}".encode()})["error_code"]


def user_lines(cluster):
    for user in cluster.call("DescribeUserScramCredentials", 0, {"users": None})["results"]:
        for row in user["credential_infos"]:
            yield line("user", user["user"], row["mechanism"], row["iterations"])
    for user in USERS:
        with contextlib.closing(cluster.connect(1, "SASL_PLAINTEXT")) as connection:
            yield line("login", user, "wrong", log_in(connection, user, "wrong"))
        for topic in ("orders", "compacted"):
            with contextlib.closing(cluster.connect(cluster.leader(topic, 0)(), "SASL_PLAINTEXT")) as connection:
                error = log_in(connection, user, password(user))
                yield line("login", user, "right", error)
                if not error:
                    response = connection.call("Fetch", 11, fetch_request(topic, 0, 0, 0))
                    yield line("fetch", user, topic, max(error_codes(response)))


def acl_lines(cluster):
    request = dict.fromkeys(["resource_type_filter", "pattern_type_filter", "operation", "permission_type"], 1)
    request |= dict.fromkeys(["resource_name_filter", "principal_filter", "host_filter"])
    for resource in cluster.call("DescribeAcls", 2, request)["resources"]:
        pattern = resource["resource_type"], resource["pattern_type"], resource["resource_name"]
        for row in resource["acls"]:
            yield line("acl", *pattern, row["principal"], row["host"], row["operation"], row["permission_type"])


def quota_lines(cluster):
    for entry in cluster.call("DescribeClientQuotas", 1, {})["entries"]:
        entity = sorted(f"{part['entity_type']}={word(part['entity_name'])}" for part in entry["entity"])
        for row in entry["values"]:
            yield line("quota", entity, row["key"], row["value"])


READERS = {
    "IncrementalAlterConfigs": dynamic_config_lines,
    "JoinGroup": group_lines,
    "EndTxn": transaction_lines,
    "AlterUserScramCredentials": user_lines,
    "CreateAcls": acl_lines,
    "AlterClientQuotas": quota_lines,
}


def read(cluster):
    """The cluster's features are those of the release that wrote the data."""
    others = [sorted(set(reader(cluster))) for api, reader in READERS.items() if api in cluster.features]
    return [*topic_lines(cluster), *(text for lines in others for text in lines)]
