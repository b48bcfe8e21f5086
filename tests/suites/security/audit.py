# SPDX-License-Identifier: Apache-2.0
"""The audit log of a real broker: what it records, that its chain survives restarts, kills and rotation, that
`ottla audit verify` finds tampering, and that requests do not wait for it. kills.py has it with three nodes."""
import contextlib
import hmac
import json
import pathlib
import re

import either
import world
from api_rules import DENY, acl
from either import ADMIN, Client
from tests.integration import wire
from tests.support import harness
from tests.support.kafka import suite
from tests.support.kafka.suite import equal

ALICE, KEY = ("alice", "alice-secret"), "the audit secret"
RECORD = wire.batch([b"x"])


def verify(*arguments, stdin=None):
    done = world.run(harness.OTTLA, "audit", "verify", *arguments, stdin=stdin, check=False)
    return done.returncode, (done.stdout + done.stderr).decode()


def assert_intact(*arguments, stdin=None):
    code, told = verify(*arguments, stdin=stdin)
    equal(0, code, told)
    return told


def assert_broken(words, *arguments):
    code, told = verify(*arguments)
    assert code == 1 and words in told, told


def matching(lines, **fields):
    return [event for event in map(json.loads, lines) if fields.items() <= event.items()]


def files_of(path):
    return [*sorted(path.parent.glob(path.name + ".*")), path]


def lines_of(path):
    return [line for file in files_of(path) for line in file.read_text().splitlines()]


@contextlib.contextmanager
def tampered(file, content):
    original = file.read_bytes()
    file.write_bytes(content(original))
    yield
    file.write_bytes(original)


def act(node, authority):
    admin, alice = Client(node.port, ADMIN, authority), Client(node.port, ALICE, authority)
    for topic in ("orders", "payments", "hidden"):
        admin.make_topic(topic)
    rules = [acl("alice", "topic.write", resource="orders"), acl("*", "topic.write", DENY, "payments")]
    admin.must("CreateAcls", 3, creations=rules)
    admin.must("CreateAcls", 3, creations=[acl(f"user-{n}", "topic.write", resource="other") for n in range(60)])
    admin.must("AlterUserScramCredentials", 0, upsertions=[
        dict(name="bob", mechanism=1, iterations=4096, salt=b"secret", salted_password=b"secret" * 5 + b"12")])
    for _ in range(100):
        equal(0, alice.produce("orders", RECORD)[0], "Produce")
    alice.produce("payments", RECORD)
    alice.ask("Metadata", 12)
    alice.ask("DeleteTopics", 5, topic_names=["orders"])
    for attempt in ((("alice", "wrong-secret"), authority), (ALICE, None)):
        with contextlib.suppress(OSError):
            Client(node.port, *attempt)


def check_contents(checks, lines):
    def one(**fields):
        found = matching(lines, **fields)
        equal(1, len(found), f"lines with {fields}")
        return found[0]

    alice = dict(principal="User:alice", host="127.0.0.1")
    with checks.check("logins are recorded: right, wrong, and a failed TLS handshake"):
        for result in ("allowed", "denied"):
            one(event="authentication", result=result, mechanism="PLAIN", listener="CLIENT", **alice)
        one(event="authentication", result="denied", mechanism="TLS")
    with checks.check("a decision names who, from where, what, and the rule"):
        denied = one(api="Produce", result="denied", operation="WRITE", resource_type="TOPIC", resource="payments",
                     **alice)
        assert denied["rule"].startswith("deny User:*"), denied
    with checks.check("100 equal writes are one line and a count on each shard"):
        repeats = [event.get("repeats") for event in matching(lines, api="Produce", resource="orders")]
        # Each shard counts for itself, and a connection moves to its partition's shard on the way.
        assert len(repeats) <= 4 and sum(count or 1 for count in repeats) == 100, repeats
    with checks.check("the controller's decisions say what was asked for"):
        one(api="CreateTopics", principal="User:admin", request="orders", rule="super.users")
        one(api="DeleteTopics", result="denied", resource="orders", rule="no rule allows it", **alice)
        one(api="AlterUserScramCredentials", request="set bob")
        assert any("allow User:alice" in event.get("request", "") for event in matching(lines, api="CreateAcls"))
    with checks.check("the last rule of a long request is recorded too"):
        assert any("User:user-59" in event.get("request", "") for event in matching(lines, api="CreateAcls"))
    with checks.check("what a listing leaves out is no denial, and no line has a secret"):
        equal([], matching(lines, resource="hidden") + [line for line in lines if "secret" in line], "lines")


def check_tampering(checks, path, keyed, last_hash):
    oldest, second = files_of(path)[:2]
    with checks.check("a changed line, a removed line and a removed file are found"):
        with tampered(second, lambda text: text.replace(b'"time":"2', b'"time":"1', 1)):
            assert_broken(f"{second}:1: ", *keyed)
        with tampered(second, lambda text: text.split(b"\n", 1)[1]):
            assert_broken("lines are missing", *keyed)
        with tampered(oldest, lambda text: b""):
            assert_broken("all earlier lines are missing", *keyed)
            assert_intact(*keyed, "--partial")
    with checks.check("a cut end is found by the hash in the server log"):
        assert_intact(*keyed, "--expect", last_hash)
        with tampered(path, lambda text: b"".join(text.splitlines(True)[:-1])):
            assert_broken("was truncated", *keyed, "--expect", last_hash)


def run_file(checks, folder):
    certificates = world.Certificates(f"{folder}/audit").issue("node", "/CN=node")
    path, key_file = pathlib.Path(certificates["audit.jsonl"]), pathlib.Path(certificates["key"])
    key_file.write_text(KEY + "\n")
    keyed = (path, "--key-file", key_file)
    settings = either.plain_everywhere("SASL_SSL", ALICE) | either.stores(certificates, "node") | {
        "ottla.audit.file": path, "ottla.audit.file.bytes": 1024, "ottla.audit.file.count": 1000,
        "ottla.audit.key": KEY, "ottla.audit.sample.ms": 3_600_000}
    with either.cluster(["ottla"], settings) as (node,):
        act(node, certificates["ca.pem"])
        node.stop()
        check_contents(checks, lines_of(path))
        with checks.check("one chain runs through stops, kills, a torn line and rotations"):
            for end in (node.kill, node.stop, node.kill, node.stop):
                node.start()
                for _ in range(5):
                    Client(node.port, ALICE, certificates["ca.pem"]).close()
                end()
            with open(path, "a") as file:
                file.write('{"node":1,')
            node.start()
            node.stop()
            assert len(files_of(path)) > 2 and matching(lines_of(path), event="start", discarded_bytes=10)
            assert f"seq 1 to {len(lines_of(path))} intact" in assert_intact(*keyed)
            assert_broken("a different key", path)
        with checks.check("the hashes are what docs/AUDIT.md says"):
            previous = "0" * 64
            for line in lines_of(path):
                equal(previous, json.loads(line)["prev"], "prev")
                previous = hmac.new(KEY.encode(), line.rpartition(',"hash":')[0].encode(), "sha256").hexdigest()
                equal(previous, json.loads(line)["hash"], "hash")
        check_tampering(checks, path, keyed, re.findall(r"hash (\w{64})", "".join(node.lines))[-1])
        with checks.check("a node that cannot open its audit log does not start"):
            node.settings["ottla.audit.file"] = f"{folder}/missing/audit.jsonl"
            done = world.run(*node.command(), check=False)
            assert done.returncode == 1 and b"audit log" in done.stdout + done.stderr, done


def run_topic(checks):
    settings = ("ottla.audit.topic=audit", "ottla.audit.sample.ms=0", "ottla.audit.queue.bytes=500000",
                "admin.listener=")
    with harness.Broker(*settings) as broker:
        def read():
            return world.run("kcat", "-b", broker.address, "-C", "-e", "-q", "-t", "audit",
                             "-X", "fetch.wait.max.ms=10", check=False).stdout

        def wait_for(**fields):
            """The log up to such a line, or further."""
            reads = []
            harness.wait_until(lambda: reads.append(read()) or matching(reads[-1].splitlines(), **fields),
                               what=f"a line with {fields}")
            return reads[-1]

        def limit_messages(size):
            Client(broker.port).must("AlterConfigs", 2, resources=[
                dict(resource_type=2, resource_name="audit",
                     configs=[dict(name="max.message.bytes", value=str(size))])])

        with checks.check("a topic takes the log, also without an authorizer, and its chain survives restarts"):
            for how in ("stop", "kill"):
                broker.restart(how)
                Client(broker.port).make_topic(how)
                assert_intact(stdin=wait_for(api="CreateTopics", request=how, rule="no authorizer"))
        with checks.check("while the topic refuses lines requests go on, and the log says how many events it dropped"):
            limit_messages(1)
            client, topics = Client(broker.port), [dict(name=f"t{number}") for number in range(5000)]
            client.ask("Metadata", 12, topics=topics, allow_auto_topic_creation=False)
            harness.wait_until(lambda: any("cannot write audit log" in line for line in broker.lines), what="a warning")
            equal(0, client.produce("stop", RECORD)[0], "Produce")
            broker.restart("stop")
            limit_messages(1_000_000)
            lines = wait_for(api="Produce", resource="stop")
            assert_intact(stdin=lines)
            kept = len(matching(lines.splitlines(), api="Metadata", client_id="wire"))
            dropped = sum(event["count"] for event in matching(lines.splitlines(), event="dropped"))
            assert dropped > 0 and kept + dropped == len(topics), (kept, dropped)


def run(checks, folder):
    if suite.TARGET == "ottla":
        run_file(checks, folder)
        run_topic(checks)
