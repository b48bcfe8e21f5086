# SPDX-License-Identifier: Apache-2.0
"""Runs every call of the console as users with few rights and as a remote browser without a login, and searches the
responses for what they may not see. A call that is missing from `requests` fails the test.

It covers features/console/filtered_calls, features/console/preview_calls and features/console/append_check.
"""
import base64
import contextlib
import json
import pathlib
import re
import struct
import unittest

from tests.integration.console_client import AUTHORIZER, Console, Node, SecuredCluster
from tests.integration.group_members import SETTINGS, ShareMember, StreamsMember, caller, counting_topology
from tests.integration.messages import Connection
from tests.support.harness import ask, cli, free_port, wait_until

TABLE = pathlib.Path(__file__).resolve().parents[2] / "src/features/console/calls.cc"
CALLS = dict(re.findall(r'\{"(\w+)",\s+Reach::(\w+)', TABLE.read_text()))
COMMON = (*SETTINGS, "ottla.console.writable=true", "offsets.topic.num.partitions=1")
# The user may read these groups, which also read the hidden topic.
TEAM = ["team", "team.modern", "team.share", "team.streams"]
HIDDEN_RECORDS = 70_707
CONTENTS = {"a record": "record-secret", "a schema": "schema_secret"}
CONFIGURATION = {"a topic's setting": "123454321", "a broker's setting": "2345432",
                 "a mirror's setting": "mirror-secret"}
ACCESS = {"an ACL": "User:mallory", "a user": "mallory", "a quota": "7654321"}
NAMES = {"a topic": "payroll", "a group": "auditors", "a transactional id": "txn-secret", "a deleted topic": "binned"}


def requests(topic, groups):
    """The parameters of each call, for a topic and some groups."""
    group, subject, span = groups[0], {"subject": f"{topic}-value"}, {"spanMs": 600_000}
    ranges = {"topic": topic, "partitions": [{"topic": topic, "partition": 0, "offset": 0, "end": 5}]}
    offsets = {"groups": [{"groupId": one, "topics": None} for one in groups]}
    draft = subject | {"old": "1", "draft": '"long"'}
    resources = [{"resourceType": kind, "resourceName": name} for kind, name in ((2, topic), (4, "1"), (32, group))]
    altered = {"resources": [one | {"configs": [{"name": "segment.ms", "value": "99999999"}]} for one in resources]}
    acls = {"creations": [{"resourceType": 2, "resourceName": topic, "resourcePatternType": 3, "principal": "User:x",
                           "host": "*", "operation": 2, "permissionType": 3}]}
    any_acl = {"resourceTypeFilter": 1, "resourceNameFilter": None, "patternTypeFilter": 1, "principalFilter": None,
               "hostFilter": None, "operation": 1, "permissionType": 1}
    quotas = {"entries": [{"entity": [{"entityType": "user", "entityName": "x"}],
                           "ops": [{"key": "producer_byte_rate", "value": 1}]}]}
    user = {"name": "x", "password": "x", "credentials": [{"mechanism": 1, "iterations": 4096}]}
    record = {"topic": topic, "partition": 0, "key": None, "value": "eA==", "headers": []}
    new_topics = {"topics": [{"name": name, "numPartitions": 1, "replicationFactor": 1} for name in (topic, "new")]}
    grown = {"topics": [{"name": topic, "count": 2, "assignments": None}]}
    undeleted = {"id": "4L6g3nShT-eMCtK--X86sw", "name": "back"}

    def partition(**fields):
        return [{"name": topic, "topicName": topic, "partitions": [{"partitionIndex": 0, **fields}]}]

    return {
        **dict.fromkeys(["Node", "Health", "OfflineCoordinators", "Topics", "TopicStats", "Subjects", "ListGroups",
                         "ListTransactions", "Trash"], ({},)),
        **dict.fromkeys(["Reassignments", "Replicas", "CheckDeleteRecords", "CheckDeleteTopic"], ({"topic": topic},)),
        **dict.fromkeys(["Timestamps", "Records", "CountRecords"], (ranges,)),
        **dict.fromkeys(["ConsumerGroupDescribe", "ShareGroupDescribe", "StreamsGroupDescribe"],
                        ({"groupIds": groups},)),
        **dict.fromkeys(["DescribeGroups", "QueueBacklogs"], ({"groups": groups},)),
        **dict.fromkeys(["Events", "BusiestTopics"], (span,)),
        **dict.fromkeys(["SchemaDifference", "CheckRegisterSchema", "RegisterSchema"], (draft,)),
        **dict.fromkeys(["CheckAlterConfigs", "IncrementalAlterConfigs"], (altered,)),
        **dict.fromkeys(["CheckAlterClientQuotas", "AlterClientQuotas"], (quotas,)),
        **dict.fromkeys(["CheckCreateAcls", "CreateAcls"], (acls,)),
        **dict.fromkeys(["CheckCreatePartitions", "CreatePartitions"], (grown,)),
        **dict.fromkeys(["CheckCreateTopics", "CreateTopics"], (new_topics,)),
        **dict.fromkeys(["CheckProduce", "Produce"], (record,)),
        **dict.fromkeys(["CheckUndelete", "Undelete"], (undeleted,)),
        **dict.fromkeys(["CheckRedrive", "DeadLetters"], [{"group": one} for one in groups]),
        **dict.fromkeys(["SetUser", "DeleteUser"], (user,)),
        "AlterShareGroupOffsets": [{"groupId": one, "topics": partition(startOffset=1)} for one in groups],
        "Clients": [{}, {"topic": topic}],
        "DeleteAcls": [{"filters": [any_acl]}],
        "DeleteGroups": [{"groupsNames": groups}],
        "DeleteRecords": [{"topics": partition(offset=1)}],
        "DeleteTopics": [{"topicNames": [topic]}],
        "DescribeAcls": [any_acl],
        "DescribeClientQuotas": [{"components": []}],
        "DescribeConfigs": [{"resources": [one | {"configurationKeys": None} for one in resources],
                             "includeSynonyms": True}],
        "DescribeQuorum": [{"topics": [{"topicName": "__cluster_metadata", "partitions": [{}]}]}],
        "DescribeShareGroupOffsets": [offsets, offsets | {"ottlaDelivery": True}],
        "DescribeTransactions": [{"transactionalIds": [f"txn-{topic}"]}],
        "DescribeUserScramCredentials": [{"users": None}],
        "Fingerprint": [{"call": "Records", "params": ranges}, {"call": "OffsetFetch", "params": offsets}],
        "History": [span, span | {"topic": topic}, *(span | {"group": one} for one in groups)],
        "ListOffsets": [{"replicaId": -1, "topics": partition(timestamp=-1)}],
        "ListPartitionReassignments": [{"topics": None}],
        "Metadata": [{"topics": [{"name": topic}]}],
        "Mirrors": [{}, {"name": "east"}],
        "OffsetCommit": [{"groupId": group, "topics": partition(committedOffset=1)}],
        "OffsetFetch": [offsets],
        "OffsetForLeaderEpoch": [{"replicaId": -1, "topics": [{"topic": topic, "partitions": [{"leaderEpoch": 0}]}]}],
        "PartitionOfKey": [{"topic": topic, "key": "eA=="}],
        "Redrive": [{"group": group, "topic": topic, "ends": [{"partition": 0, "end": 1}], "run": "1"}],
        "Rights": [{"rights": [{"operation": "Read", "type": "topic", "name": topic}]}],
        "Subject": [subject],
        "TopicHistory": [{"topics": [topic]}],
    }


def readable(body):
    """With its base64 strings decoded, too."""
    text = body.decode()
    for word in re.findall(r'"((?:[\w+/]{4})+(?:[\w+/]{2}==|[\w+/]{3}=)?)"', text):
        with contextlib.suppress(ValueError):
            text += " " + base64.b64decode(word, validate=True).decode("latin-1")
    return text


class EveryCall(unittest.TestCase):
    def populate(self, node):
        self.node = node
        source = self.enterContext(Node(AUTHORIZER, "super.users=User:ANONYMOUS"))
        for topic in ("open", "payroll", "binned"):
            cli(node, "topic", "create", topic)
        cli(node, "topic", "delete", "binned")
        cli(node, "produce", "open", stdin=b"plain\n")
        cli(node, "produce", "payroll", stdin=b"record-secret\n" + b"\n" * (HIDDEN_RECORDS - 1))
        cli(node, "config", "alter", "topic", "payroll", "--set", "retention.ms=123454321")
        cli(node, "config", "alter", "brokers", "--set", "message.max.bytes=2345432")
        cli(node, "schema", "register", "open-value", "-", "--type=avro", stdin=b'"int"')
        cli(node, "schema", "register", "payroll-value", "-", "--type=avro",
            stdin=b'{"type": "fixed", "name": "schema_secret", "size": 1}')
        cli(node, "user", "set", "mallory", stdin=b"x\n")
        cli(node, "quota", "set", "producer_byte_rate=7654321", "--user", "mallory")
        for group in ("team", "auditors"):
            cli(node, "group", "reset-offsets", group, "--topic", "payroll", "--to-earliest", "--execute")
        cli(node, "group", "reset-offsets", "team.open", "--topic", "open", "--to-earliest", "--execute")
        self.join_groups()
        # The mirror reports that this ACL is not at its source.
        cli(source, "topic", "create", "copied")
        cli(node, "mirror", "create", "east", "--source", source.address, "--set", "acls.enable=true",
            "--set", "topics.exclude=mirror-secret", "--set", "sync.interval.ms=500")
        cli(node, "acl", "allow", "mallory", "read", "topic:copied")

    def join_groups(self):
        connection = self.enterContext(contextlib.closing(Connection(self.node.port)))
        call = caller(connection)
        topics = b"\0\0\0\0\0\1" + struct.pack(">h7s", 7, b"payroll")
        joined = connection.succeed("JoinGroup", 9, {
            "group_id": "team", "group_instance_id": "one", "session_timeout_ms": 900_000,
            "rebalance_timeout_ms": 900_000, "protocol_type": "consumer",
            "protocols": [{"name": "range", "metadata": topics + b"\xff" * 4}], "reason": "need to revoke [payroll-0]"})
        connection.succeed("SyncGroup", 3, {
            "group_id": "team", "generation_id": joined["generation_id"], "member_id": joined["member_id"],
            "assignments": [{"member_id": joined["member_id"], "assignment": topics + struct.pack(">3i", 1, 0, -1)}]})
        call("ConsumerGroupHeartbeat", {"group_id": "team.modern", "member_id": "m", "rebalance_timeout_ms": 900_000,
                                        "subscribed_topic_names": ["payroll"], "topic_partitions": []})
        ShareMember(call, "team.share", "payroll").work()
        StreamsMember(call, "team.streams", counting_topology("totals", "payroll")).stable()
        connection.succeed("FindCoordinator", 3, {"key": "txn-secret", "key_type": 1})
        connection.succeed("InitProducerId", 1, {"transactional_id": "txn-secret", "transaction_timeout_ms": 900_000})

    def wait_for_views(self, console):
        wait_until(lambda: "mallory" in json.dumps(console.call("Health")))
        wait_until(lambda: all("lag" in console.call("History", {"spanMs": 60_000, "group": group})["series"]
                               for group in ("team", "team.open")))

    def found_by(self, console, secrets, reaches=("describe", "read", "preview", "write")):
        """The calls that reveal each secret. It is none to a request that names it."""
        found = {}
        for target in (requests("open", TEAM), requests("payroll", ["auditors"])):
            self.assertEqual(set(target), set(CALLS))
            chosen = [(name, one) for name, reach in CALLS.items() if reach in reaches for one in target[name]]
            for name, params in chosen:
                sent = json.dumps(params)
                status, _, body = console.request("POST", f"/api/calls/{name}", sent)
                self.assertNotIn(status, (400, 401), f"{name}: {body}")
                text = readable(body)
                for what, secret in secrets.items():
                    if secret not in sent and re.search(rf"(?<![\d.]){re.escape(secret)}(?!\d)", text):
                        found.setdefault(what, set()).add(name)
        return found

    def state(self):
        lists = ("topic describe open payroll", "topic trash", "acl list", "user list", "quota list", "schema list",
                 "config describe brokers", "config describe topic open")
        offsets = [row["offset"] for row in ask(self.node, "group", "describe", "auditors")]
        return [offsets, *(ask(self.node, *words.split()) for words in lists)]

    def assert_hidden(self, secrets, console, owner):
        """The owner finds every secret, which shows that the search works."""
        self.assertEqual(set(self.found_by(owner, secrets, ("describe", "read"))), set(secrets))
        before = self.state()
        self.assertEqual(self.found_by(console, secrets), {})
        self.assertEqual(self.state(), before)

    def test_as_users_with_few_rights(self):
        registry = f"schema.registry.listener=127.0.0.1:{free_port()}", "schema.registry.allow.anonymous=true"
        node = self.enterContext(SecuredCluster(1, *COMMON, *registry)).nodes[0]
        self.populate(node)
        consoles = {user: Console(node.admin) for user in ("root", "member", "operator")}
        for rule in (("root", "all", "cluster", "topic:*", "group:*", "transactional-id:*"),
                     ("member", "read", "topic:open", "group:team*"), ("operator", "describe", "cluster")):
            cli(node, "acl", "allow", *rule)
        for user, console in consoles.items():
            cli(node, "user", "set", user, stdin=b"password\n")
            self.assertTrue(console.log_in(user, "password"))
        root, member, operator = consoles.values()
        self.wait_for_views(root)
        topic_id = root.call("Metadata", {"topics": [{"name": "payroll"}]})["topics"][0]["topicId"]
        sizes = {"a lag or an offset": str(HIDDEN_RECORDS), "a topic id": topic_id}
        self.assert_hidden(CONTENTS | CONFIGURATION | ACCESS | NAMES | sizes, member, root)
        self.assertIn("lag", member.call("History", {"spanMs": 60_000, "group": "team.open"})["series"])
        self.assert_hidden(CONTENTS | CONFIGURATION, operator, root)

    def test_as_a_remote_browser_without_a_login(self):
        node = self.enterContext(Node(*COMMON, AUTHORIZER, "super.users=User:ANONYMOUS",
                                      f"schema.registry.listener=127.0.0.1:{free_port()}"))
        self.populate(node)
        local, remote = Console(node.admin), Console(node.admin, headers={"X-Forwarded-For": "192.0.2.1"})
        self.wait_for_views(local)
        secrets = CONTENTS | CONFIGURATION | {what: ACCESS[what] for what in ("an ACL", "a quota")}
        self.assert_hidden(secrets, remote, local)
        self.assertEqual(remote.call("Health", {"isRemoteBrowser": False}), 400)
        self.assertEqual([row["mirror"] for row in remote.call("Mirrors")["mirrors"]], ["east"])


if __name__ == "__main__":
    unittest.main()
