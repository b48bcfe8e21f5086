# SPDX-License-Identifier: Apache-2.0
"""Which permission each API needs, and what it hides, compared with Apache Kafka.

Every request of api_requests.py is sent by a user without rules, by one for each single permission (+topic.read), and
by one for each who has all but that permission (-topic.read). Of an answer only this counts: where it has which
authorization error, which names it reveals, and its authorized operations. api_verdicts.txt is what Apache Kafka
answered; `TARGET=kafka RECORD=1 tests/suites/security/run api_rules` writes it again."""
import collections
import os
import pathlib

import api_requests
import either
from api_requests import CONSUMERS, GROUP, TOPIC, TRANSACTION
from either import Client
from tests.integration.messages import SCHEMA
from tests.support.harness import wait_until
from tests.support.kafka import suite
from tests.support.kafka.suite import equal

VERDICTS = pathlib.Path(__file__).with_name("api_verdicts.txt")
OPERATIONS = dict(all=2, read=3, write=4, create=5, delete=6, alter=7, describe=8, action=9, describe_configs=10,
                  alter_configs=11, idempotent=12, create_tokens=13, describe_tokens=14)
TYPES = {"topic": (2, "read write create delete alter describe describe_configs alter_configs"),
         "group": (3, "read delete describe describe_configs alter_configs"),
         "cluster": (4, "create delete alter describe action describe_configs alter_configs idempotent"),
         "txn": (5, "write describe"), "token": (6, "describe"), "user": (7, "create_tokens describe_tokens")}
PERMISSIONS = [f"{kind}.{operation}" for kind, (_, operations) in TYPES.items() for operation in operations.split()]
USERS = ["none"] + [sign + permission for sign in "+-" for permission in PERMISSIONS]
REFUSALS = {29: "TOPIC", 30: "GROUP", 31: "CLUSTER", 53: "TRANSACTIONAL_ID", 65: "DELEGATION_TOKEN"}
DENY, ALLOW = 2, 3
NOT_TOLD = -2**31
# These come before there is a user, or need no permission and are served by Kafka only with a plugin.
UNJUDGED = {"SaslHandshake", "SaslAuthenticate", "GetTelemetrySubscriptions", "PushTelemetry"}


def login_of(user):
    return f"u{USERS.index(user)}", "secret"


def acl(name, permission, effect=ALLOW, resource="*"):
    kind, operation = permission.split(".")
    return dict(resource_type=TYPES[kind][0], resource_name="kafka-cluster" if kind == "cluster" else resource,
                resource_pattern_type=3, principal=f"User:{name}", host="*", operation=OPERATIONS[operation],
                permission_type=effect)


def leaves(value, path=()):
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from leaves(inner, (*path, name))
    elif isinstance(value, list):
        for inner in value:
            yield from leaves(inner, path)
    else:
        yield ".".join(path), value


def verdict(request, answer):
    known = {value for _, value in leaves(request)}
    facts = set()
    for path, value in leaves(answer):
        if path.endswith("error_code") and value in REFUSALS:
            facts.add(f"{path}={REFUSALS[value]}")
        elif path.endswith("authorized_operations") and value != NOT_TOLD:
            facts.add(f"operations={value:#x}")
        elif value in (TOPIC, GROUP, CONSUMERS, TRANSACTION, "admin", "the-renewer") and value not in known:
            facts.add(f"reveals {value}")
    return ", ".join(sorted(facts)) or "no refusal"


def summary(verdicts):
    """Lines that name the users by verdict; +* and -* stand for those of that sign who are not named."""
    users = collections.defaultdict(list)
    users[verdicts["none"]].append("none")
    for sign in "+-":
        own = {user: told for user, told in verdicts.items() if user[0] == sign}
        usual = collections.Counter(own.values()).most_common(1)[0][0]
        users[usual].append(sign + "*")
        for user, told in own.items():
            if told != usual:
                users[told].append(user)
    return "\n".join(f"  {told}: {' '.join(names)}" for told, names in sorted(users.items()))


def assigned(client, group, **subscription):
    """Joins a consumer group; the ids of the topics in the first assignment that has any."""
    beat = dict(group_id=group, member_id="m", member_epoch=0, rebalance_timeout_ms=600_000, topic_partitions=[],
                **subscription)
    topics = []

    def has_topics():
        answer = client.must("ConsumerGroupHeartbeat", 1, **beat)
        beat["member_epoch"] = answer["member_epoch"]
        topics.extend(value for path, value in leaves(answer) if path.endswith("topic_id"))
        return topics
    wait_until(has_topics, what="an assignment")
    return topics


def populate(admin):
    """The rules of all users, and something of every kind to see or not; the id of the topic."""
    rules = [acl("some", "group.read"), acl("some", "topic.read", resource=TOPIC)]
    for permission in PERMISSIONS:
        only, all_but = login_of("+" + permission)[0], login_of("-" + permission)[0]
        rules += [acl(only, permission), acl(all_but, permission, DENY),
                  *(acl(all_but, f"{kind}.all") for kind in TYPES)]
    admin.must("CreateAcls", 3, creations=rules)
    admin.must("CreateDelegationToken", 2, max_lifetime_ms=-1,
               renewers=[dict(principal_type="User", principal_name="the-renewer")])
    admin.make_topic("the-other-topic")
    topic_id = admin.make_topic(TOPIC)
    for kind in (0, 1):
        admin.must("FindCoordinator", 2, key="x", key_type=kind)
    admin.must("OffsetCommit", 8, group_id=GROUP, topics=[dict(name=TOPIC, partitions=[{}])])
    assigned(admin, CONSUMERS, subscribed_topic_names=[TOPIC])
    producer = admin.must("InitProducerId", 4, transactional_id=TRANSACTION, transaction_timeout_ms=900_000)
    admin.must("AddPartitionsToTxn", 3, v3_and_below_transactional_id=TRANSACTION,
               v3_and_below_producer_id=producer["producer_id"], v3_and_below_producer_epoch=producer["producer_epoch"],
               v3_and_below_topics=[dict(name=TOPIC, partitions=[0])])
    return topic_id


def ask_all(place, port, requests):
    clients = {user: Client(port, login_of(user)) for user in USERS}
    for name, version, fields in requests:
        verdicts = {user: verdict(fields, client.ask(name.split()[0], version, **fields)) for user,
                    client in clients.items()}
        yield f"{place} {name} v{version}", summary(verdicts)


def ask_to_delete(admin, port):
    """The one request that cannot be allowed without an effect: its topic is made again when it is gone."""
    topic_id = admin.make_topic("doomed")
    for by_id in (False, True):
        verdicts = {}
        for user in USERS:
            topic = dict(topic_id=topic_id) if by_id else dict(name="doomed")
            answer = Client(port, login_of(user)).ask("DeleteTopics", 6, topics=[topic], timeout_ms=60_000)
            result = answer["responses"][0]
            verdicts[user] = verdict({}, answer) + (", reveals its name" if by_id and result["name"] else "")
            if result["error_code"] == 0:
                topic_id = admin.make_topic("doomed")
        yield f"broker DeleteTopics of one that exists, by {'id' if by_id else 'name'} v6", summary(verdicts)


def run(checks, _folder):
    settings = either.plain_everywhere("SASL_PLAINTEXT", ("some", "secret"), *map(login_of, USERS)) | {
        "delegation.token.secret.key": "master",
        "group.consumer.session.timeout.ms": 900_000, "group.consumer.max.session.timeout.ms": 900_000}
    with either.cluster([suite.TARGET], settings) as (node,):
        admin = Client(node.port, either.ADMIN)
        topic_id = populate(admin)
        with checks.check("a subscription by regular expression gets only topics that the member may describe"):
            equal([topic_id], assigned(Client(node.port, ("some", "secret")), "regex", subscribed_topic_regex="the-.*"),
                  "topics")
        found = dict([*ask_all("broker", node.port, api_requests.at_brokers(topic_id)),
                      *ask_to_delete(admin, node.port),
                      *ask_all("controller", node.port + 1, api_requests.at_controllers())])
        if suite.TARGET == "kafka" and os.environ.get("RECORD"):
            VERDICTS.write_text("\n\n".join(f"{name}\n{lines}" for name, lines in found.items()) + "\n",
                                encoding="utf-8")
        with checks.check(f"{len(found)} requests of {len(USERS)} users each are refused and filtered as by Kafka"):
            recorded = dict(part.split("\n", 1) for part in VERDICTS.read_text(encoding="utf-8").strip().split("\n\n"))
            assert found == recorded, "".join(f"\n{name}\n{recorded.get(name)}\n but here\n{found.get(name)}"
                                              for name in recorded | found if found.get(name) != recorded.get(name))
        if suite.TARGET == "ottla":
            with checks.check("every API that is served is among them"):
                keys = {row["api_key"] for port in (node.port, node.port + 1)
                        for row in Client(port).ask("ApiVersions", 0)["api_keys"]}
                served = {api.name for api in SCHEMA.apis if api.key in keys}
                equal(set(), served - UNJUDGED - {name.split()[1] for name in found}, "APIs without a request")
