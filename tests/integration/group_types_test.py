# SPDX-License-Identifier: Apache-2.0
"""Operating share groups and streams groups: commands, metrics, internal topics and ACLs.

It covers client/group_kinds, server/end_offsets, features/groups/share/share_state_driver,
covers features/groups/streams/internal_topic_creator and features/observability/group_metrics.
"""

import contextlib
import json
import pathlib
import unittest
import urllib.request

from tests.integration.group_members import SETTINGS, ShareMember, StreamsMember, caller, counting_topology
from tests.integration.messages import Connection, error_codes
from tests.integration.tool_session import ottla_tool
from tests.support.harness import Broker, ask, cli, free_port, wait_until

AUDITED = (
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
    "ottla.audit.file=audit.log",
)


class GroupTypes(unittest.TestCase):
    def start(self, *settings):
        self.admin = free_port()
        self.broker = self.enterContext(
            Broker(
                *SETTINGS,
                "offsets.topic.num.partitions=3",
                "auto.create.topics.enable=false",
                f"admin.listener=127.0.0.1:{self.admin}",
                *settings,
            )
        )
        cli(self.broker, "topic", "create", "t")
        cli(self.broker, "produce", "t", stdin=b"x\n" * 10)
        return self.connect()

    def connect(self):
        return caller(self.enterContext(contextlib.closing(Connection(self.broker.port))))

    def metrics(self):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.admin}/metrics") as page:
            return page.read().decode().splitlines()

    def stop_for_audit(self):
        self.broker.stop()
        paths = pathlib.Path(self.broker.directory).glob("audit*")
        return [line for path in paths for line in path.read_text().splitlines()]

    def rows(self, words, *columns):
        return [tuple(row[column] for column in columns) for row in ask(self.broker, *words.split())]

    def tool(self, words):
        return ottla_tool(*words.split(), "--bootstrap-server", self.broker.address)

    def test_a_share_group_shows_lag_records_in_flight_and_redeliveries(self):
        member = ShareMember(self.start(), "jobs", "t").work()
        self.assertEqual(self.rows("group list", "group", "type", "state"), [("jobs", "share", "Stable")])
        self.assertEqual(
            self.rows("group describe jobs", "offset", "log_end", "lag", "in_flight", "redeliveries"),
            [(0, 10, 8, 3, 1)],
        )
        self.assertEqual(self.rows("group members jobs", "member", "assignment"), [("first", "t:0")])
        self.assertIn(("member_joined",), self.rows("group rebalances jobs", "cause"))
        for name, value in (("in_flight_records", 3), ("redeliveries_total", 1), ("accepted_records_total", 2)):
            self.assertIn(f'ottla_share_{name}{{group="jobs",topic="t",partition="0"}} {value}', self.metrics())
        reset = ("group", "reset-offsets", "jobs", "--all-topics", "--to-offset", "6", "--execute")
        self.assertEqual(cli(self.broker, *reset, check=False).returncode, 1)
        member.leave()
        self.broker.restart("kill")
        # No leader has the share partition in memory now.
        wait_until(lambda: 'ottla_group_lag_records{group="jobs",topic="t"} 8' in self.metrics())
        cli(self.broker, *reset)
        self.assertEqual(self.rows("group describe jobs", "offset", "lag", "in_flight"), [(6, 4, None)])
        self.assertEqual(self.tool("streams-groups --delete --group jobs").returncode, 1)
        cli(self.broker, "group", "delete", "jobs")
        self.assertEqual([line for line in self.metrics() if '"jobs"' in line], [])
        ShareMember(self.connect(), "jobs", "t").stable()
        self.assertEqual(self.rows("group describe jobs", "offset"), [(None,)])
        self.broker.stop()

    def test_a_streams_group_shows_tasks_and_lag_and_is_deleted_with_its_own_topics_only(self):
        topology = counting_topology("app", "t")
        topology[0]["state_changelog_topics"] = [{"name": "t"}, {"name": "other-changelog"}]
        member = StreamsMember(self.start(), "app", topology).stable().commit("t", 4)
        self.assertIn(("t", 4, 6, "first"), self.rows("group describe app", "topic", "offset", "lag", "member"))
        self.assertEqual(self.rows("group members app", "assignment"), [("ACTIVE: 0:[0]; 1:[0]",)])
        for line in (
            'ottla_group_lag_records{group="app",topic="t"} 6',
            'ottla_streams_tasks{group="app",role="active"} 2',
            'ottla_group_members{group="app",type="streams",state="Stable"} 1',
        ):
            self.assertIn(line, self.metrics())
        resource = {"resource_type": 2, "resource_name": "app-changelog", "configuration_keys": ["cleanup.policy"]}
        self.assertEqual(
            member.call("DescribeConfigs", {"resources": [resource]})["results"][0]["configs"][0]["value"], "compact"
        )

        def topics():
            return {
                topic["name"]
                for topic in member.call("Metadata", {"topics": None})["topics"]
                if not topic["is_internal"]
            }

        delete = "streams-groups --delete --group app --delete-all-internal-topics"
        self.assertEqual(self.tool(delete).returncode, 1)
        member.leave()
        self.assertEqual(
            self.tool(
                "streams-groups --reset-offsets --group app --all-input-topics --to-earliest --dry-run "
                "--delete-all-internal-topics"
            ).returncode,
            0,
        )
        self.assertEqual(len(topics()), 4)
        self.assertEqual(self.tool(delete).returncode, 0)
        self.assertEqual(topics(), {"t", "other-changelog"})

    def test_describing_share_offsets_creates_no_topic(self):
        call = self.start()
        group = {"group_id": "none", "topics": [{"topic_name": "t", "partitions": [0]}]}
        described = call("DescribeShareGroupOffsets", {"groups": [group]})["groups"][0]
        self.assertEqual(described["topics"][0]["partitions"][0]["start_offset"], -1)
        self.assertNotIn("__share_group_state", [one["name"] for one in call("Metadata", {"topics": None})["topics"]])

    def test_the_status_says_why_an_internal_topic_cannot_be_created(self):
        member = StreamsMember(self.start(), "app", counting_topology("app", "t", replication_factor=5))
        member.until(lambda response: "invalid_replication_factor" in response["status"][0]["status_detail"].lower())
        self.assertEqual(self.rows("group list", "state"), [("NotReady",)])
        self.broker.stop()

    def test_the_requests_of_a_share_consumer_are_audited(self):
        member = ShareMember(self.start(*AUDITED), "jobs", "t").work()
        connection = self.enterContext(contextlib.closing(Connection(self.broker.port)))
        member.call = lambda api, fields: connection.call(api, 2, fields)
        for resource, code in (("topic:t", 29), ("group:jobs", 30)):
            cli(self.broker, "acl", "deny", "ANONYMOUS", "read", resource)
            wait_until(lambda code=code: code in error_codes(member.in_session("ShareFetch", max_records=1)))
        fields = ("api", "result", "operation", "resource_type", "resource")
        events = {" ".join(json.loads(line).get(name, "") for name in fields) for line in self.stop_for_audit()}
        expected = {"ShareGroupHeartbeat allowed READ GROUP jobs", "ShareGroupHeartbeat allowed DESCRIBE TOPIC t"}
        for resource in ("GROUP jobs", "TOPIC t"):
            expected.add(f"ShareFetch denied READ {resource}")
            for api in ("ShareFetch", "ShareAcknowledge", "AlterShareGroupOffsets"):
                expected.add(f"{api} allowed READ {resource}")
        self.assertEqual(expected - events, set())

    def test_defaults_outside_the_bounds_for_groups_are_warnings(self):
        self.start("group.share.record.lock.duration.ms=2000", "group.streams.num.standby.replicas=3")
        log = "".join(self.broker.lines)
        self.assertIn(
            "min.record.lock.duration.ms=15000 should not exceed group.share.record.lock.duration.ms=2000", log
        )
        self.assertIn("num.standby.replicas=3 should not exceed group.streams.max.standby.replicas=2", log)
        self.assertEqual(log.count("should not exceed"), 2)

    def test_the_tool_says_why_it_has_no_topology_description(self):
        self.start()
        words = ("--bootstrap-server", self.broker.address, "--describe", "--group", "app", "--topology")
        done = ottla_tool("streams-groups", *words)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(b"KIP-1331", done.stderr)

    def test_internal_topics_need_the_clients_permission_and_are_audited(self):
        call = self.start(*AUDITED)
        cli(self.broker, "acl", "allow", "ANONYMOUS", "describe", "topic:app-*")
        cli(self.broker, "acl", "allow", "ANONYMOUS", "alter", "cluster")
        member = StreamsMember(call, "app", counting_topology("app", "t"))
        self.assertIn("not authorized to create app-repartition", member.beat()["status"][0]["status_detail"])
        cli(self.broker, "acl", "allow", "ANONYMOUS", "create", "topic:app-*")
        member.stable()
        lines = self.stop_for_audit()
        for api in ("StreamsGroupHeartbeat", "CreateTopics"):
            self.assertTrue(any(api in line and "app-repartition" in line for line in lines), lines)

    def test_a_group_is_loaded_from_a_compressed_log(self):
        member = StreamsMember(self.start("offsets.topic.compression.codec=4"), "app", counting_topology("app", "t"))
        member.stable().commit("t", 4)
        self.broker.restart("stop")
        segments = [path.read_bytes() for path in pathlib.Path(self.broker.data).glob("__consumer_offsets-*/*.log")]
        self.assertEqual({data[22] & 7 for data in segments if data}, {4})
        member.call = self.connect()
        self.assertEqual(member.epoch, member.beat()["member_epoch"])
        self.assertIn(("t", 4), self.rows("group describe app", "topic", "offset"))

    def test_the_request_quota_throttles_heartbeats(self):
        call = self.start()
        members = [
            ShareMember(call, "jobs", "t").stable(),
            StreamsMember(call, "app", counting_topology("app", "t")).stable(),
        ]
        quota = {
            "entity": [{"entity_type": "client-id", "entity_name": None}],
            "ops": [{"key": "request_percentage", "value": 0.001}],
        }
        call("AlterClientQuotas", {"entries": [quota]})
        for member in members:
            member.until(lambda response: response["throttle_time_ms"] > 0)


if __name__ == "__main__":
    unittest.main()
