# SPDX-License-Identifier: Apache-2.0
"""Scenarios about one connection as a whole: requests sent together, half-closes, odd bytes and the steps of SASL."""
import base64
import contextlib
import hashlib
import hmac
import socket
import struct
import time

from tests.integration.messages import APIS, Codec
from tests.support.kafka.fixtures import ClassicMember, Producer, Topic, batch
from tests.support.kafka.session import CLOSED

ROUNDS = 20
VERSIONS = ("ApiVersions", 3, {"client_software_name": "test", "client_software_version": "1"})
NOT_UTF8 = [b"gr\xfcn", b"\xc0\xaf\xe2\x82", b"\xed\xa0\x80x\xf0\x9f\x98", b"\xf4\x90\x80\x80\xe0\x80\xff",
            "grün".encode()]


def frame(correlation, request, client_id=b"wire"):
    """A request is (API, version, fields or the bytes of a body), or the bytes of a whole frame."""
    if isinstance(request, bytes):
        return request
    api, version, fields = request
    body = fields if isinstance(fields, bytes) else Codec(api + "Request", version).encode(fields)
    name = struct.pack(">h", -1) if client_id is None else struct.pack(">h", len(client_id)) + client_id
    data = struct.pack(">hhi", APIS[api].key, version, correlation) + name + b"\0" * (version >= APIS[api].flexible)
    return struct.pack(">i", len(data + body)) + data + body


def has_response(request):
    return not isinstance(request, bytes) and not (isinstance(request[2], dict) and request[2].get("acks") == 0)


def burst(s, label, *requests, port=None, client_id=b"wire"):
    """Sends all in one write and shuts down the output. Records the responses, and that nothing follows them."""
    connection, answers = s.connect(port), []
    with contextlib.closing(connection):
        connection.socket.sendall(b"".join(frame(n, one, client_id) for n, one in enumerate(requests)))
        with contextlib.suppress(OSError):
            connection.socket.shutdown(socket.SHUT_WR)
        for connection.correlation, request in enumerate(requests):
            if has_response(request):
                try:
                    answers.append(connection.response(*request[:2]))
                except ConnectionError:
                    answers.append(CLOSED)
                s.record(f"{label}, request {connection.correlation}", *request[:2], answers[-1])
        assert connection.is_closed_by_peer(), f"{label}: more follows the last response"
    return answers


def produce(topic, acks, partition=0, records=None):
    return "Produce", 9, topic.produce(records or batch(), partition, acks=acks)


def latest(topic):
    return "ListOffsets", 7, topic.list_offsets()


def long_poll(topic, offset=0):
    return "Fetch", 12, topic.fetch(offset, max_wait_ms=300, min_bytes=1)


def read_your_writes(s):
    # A topic for each case, so that they fall on different shards.
    for acks in (0, 1, -1):
        for _ in range(4):
            topic = Topic(s, 1)
            burst(s, f"acks={acks}", *[produce(topic, acks), latest(topic)] * ROUNDS, ("Fetch", 12, topic.fetch()))
    topic = Topic(s, 1)
    burst(s, "mixed acks", *(produce(topic, acks) for acks in (0, 1, 0, -1, 0, 0)), latest(topic))
    topic = Topic(s, 1)
    burst(s, "a fetch does not see a later write", long_poll(topic), produce(topic, 1), long_poll(topic))
    delete = {"topics": [{"name": topic.name, "partitions": [{"offset": 2}]}], "timeout_ms": 30_000}
    burst(s, "deletion", produce(topic, 0), ("DeleteRecords", 2, delete), ("ListOffsets", 7, topic.list_offsets(-2)))
    group = s.fresh()
    commits = [("OffsetCommit", 8, topic.commit(group, offset)) for offset in range(ROUNDS)]
    burst(s, "offsets", *commits, ("OffsetFetch", 7, topic.offsets(group)),
          ("DeleteGroups", 2, {"groups_names": [group]}), ("OffsetFetch", 7, topic.offsets(group)))
    member = ClassicMember(s, topic).enter()
    describe = "DescribeGroups", 5, {"groups": [member.group]}
    burst(s, "group", ("SyncGroup", 5, member.sync()), describe, ("Heartbeat", 4, member.heartbeat()),
          ("LeaveGroup", 4, member.leave()), describe)
    producer = Producer(s, topic)
    burst(s, "transaction", ("AddPartitionsToTxn", 3, producer.add()),
          ("Produce", 9, topic.produce(batch(producer=(producer.id, producer.epoch, 0), attributes=0x10),
                                       transactional_id=producer.name)),
          ("DescribeProducers", 0, topic.indexes()), ("EndTxn", 3, producer.end()))


def endings(s):
    topic = Topic(s, 1)
    began = time.monotonic()
    burst(s, "half-close during a long poll", long_poll(topic), latest(topic))
    s.record("it waited", "Fetch", 12, time.monotonic() - began >= 0.29)
    burst(s, "half-close during a join", ("JoinGroup", 3, ClassicMember(s, topic).join()))
    bad = {"unknown API": struct.pack(">ihhih", 10, 9999, 0, 1, -1), "negative size": struct.pack(">i", -2),
           "empty frame": struct.pack(">i", 0), "unknown version": frame(0, ("Metadata", 99, b"")),
           "short Produce": frame(0, ("Produce", 9, b"\0\0\1")), "short Metadata": frame(0, ("Metadata", 1, b"\0"))}
    for label, data in bad.items():
        topic = Topic(s, 1)
        member = ClassicMember(s, topic)
        burst(s, label, produce(topic, -1), ("OffsetCommit", 8, topic.commit(member.group)), long_poll(topic, 1), data,
              produce(topic, 1))
        burst(s, f"{label} behind Produce", produce(topic, 1), data, produce(topic, 1))
        s.ask(f"after {label}", *latest(topic)[::2])
    burst(s, "half a frame", produce(topic, -1), frame(1, latest(topic))[:-3])
    for _ in range(4):
        topic = Topic(s, 1)
        for label, failing in (("unknown partition", produce(topic, 0, 9)),
                               ("corrupt batch", produce(topic, 0, records=batch()[:-2] + b"?\0"))):
            burst(s, f"acks=0 and {label}", produce(topic, 0), failing, produce(topic, 0), produce(topic, 1))
            s.prepare("Produce", topic.produce(batch()))
            s.ask(f"after acks=0 and {label}", *latest(topic)[::2])
    for count in (1, 2000):
        topic = Topic(s, 1)
        with contextlib.closing(s.connect()) as connection:
            connection.socket.sendall(frame(0, produce(topic, 0)) * count)
        s.until("ListOffsets", topic.list_offsets(),
                lambda answer, count=count: answer["topics"][0]["partitions"][0]["offset"] == count)


def odd_bytes(s):
    topic = Topic(s, 1)
    for client_id in (None, b"", b" a\0b\n", *NOT_UTF8):
        member = ClassicMember(s, topic)
        member.joined(burst(s, f"client id {client_id}", ("JoinGroup", 3, member.join()), client_id=client_id)[0])
        s.ask(f"client id {client_id}", "DescribeGroups", {"groups": [member.group]})
    for name in NOT_UTF8:
        burst(s, f"group {name}", ("DescribeGroups", 0, struct.pack(">ih", 1, len(name)) + name))
    name = topic.name.encode()
    # The count of topics and the length of the name take more bytes than they need.
    padded = b"\x82\x80\x00" + bytes([0x80 | len(name) + 1, 0x80, 0x80, 0x80, 0]) + name + b"\0" + b"\0\0\0"
    burst(s, "long varints", ("Metadata", 9, padded + b"\0"))
    burst(s, "unknown tags and trailing bytes", ("Metadata", 9, padded + b"\x02\x63\x01x\x07\x00" + b"more"))
    for software in ("", "my client", "a_b", "-a", "ü", "1.0+build"):
        burst(s, f"software '{software}'", ("ApiVersions", 3, VERSIONS[2] | {"client_software_name": software}),
              ("ApiVersions", 3, VERSIONS[2] | {"client_software_version": software}), latest(topic))


def sasl_steps(s):
    def handshake(mechanism="PLAIN"):
        return "SaslHandshake", 1, {"mechanism": mechanism}

    login = "SaslAuthenticate", 1, {"auth_bytes": b"\0nobody\0secret"}
    served = "ListGroups", 0, {}
    unknown_versions = "ApiVersions", 99, b""
    burst(s, "all at once", handshake(), login, served, port=s.broker.port + 2)
    for label, requests in {
        "versions twice": [("ApiVersions", 3, {}), unknown_versions, VERSIONS, VERSIONS, handshake()],
        "unknown mechanism": [handshake("plain"), handshake(), login],
        "handshake twice": [handshake(), handshake(), login],
        "versions during the exchange": [handshake(), VERSIONS, login],
        "another request during the exchange": [handshake(), served, login],
        "no handshake": [login, handshake()],
        "again without an end of the session": [handshake(), login, handshake(), login, served],
        "wrong password": [handshake(), (*login[:2], {"auth_bytes": b"\0nobody\0wrong"}), served],
    }.items():
        s.use(lambda: s.connect(s.broker.port + 2))
        for n, (api, version, fields) in enumerate(requests):
            if s.ask(f"{label}, request {n}", api, fields, version) == CLOSED:
                break


def scram_messages(s):
    salted = hashlib.pbkdf2_hmac("sha256", b"secret", b"salt", 4096)
    s.prepare("AlterUserScramCredentials", {"upsertions": [
        {"name": "sam", "mechanism": 1, "iterations": 4096, "salt": b"salt", "salted_password": salted}]})
    key = hmac.digest(salted, b"Client Key", "sha256")
    for label, header, extension, binding, prefix in (
            ("as the RFC says", b"n,,", b"", b"biws", b""), ("nonce twice", b"n,,", b"", b"biws", b"mine"),
            ("authorization id left out of c=", b"n,a=sam,", b"", b"biws", b""), ("empty c=", b"n,,", b"", b"", b""),
            ("tokenauth=false", b"n,,", b",tokenauth=false", b"biws", b""),
            ("another's authorization id", b"n,a=ann,", b"", b"biws", b"")):
        with contextlib.closing(s.connect(s.broker.port + 2)) as connection:
            connection.call("SaslHandshake", 1, {"mechanism": "SCRAM-SHA-256"})
            first = b"n=sam,r=mine" + extension
            answer = connection.call("SaslAuthenticate", 1, {"auth_bytes": header + first})
            if answer["error_code"] == 0:
                final = b"c=" + binding + b",r=" + prefix + answer["auth_bytes"].split(b",")[0][2:]
                signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, answer["auth_bytes"], final)),
                                        "sha256")
                proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True)))
                answer = connection.call("SaslAuthenticate", 1, {"auth_bytes": final + b",p=" + proof})
            s.record(label, "SaslAuthenticate", 1, answer["error_code"])


SCENARIOS = [read_your_writes, endings, odd_bytes]
SECURED_SCENARIOS = [sasl_steps, scram_messages]
