# SPDX-License-Identifier: Apache-2.0
"""`ottla mirror` between two nodes. The suite `mirroring` has the long cases, and Apache Kafka as the source."""

import contextlib
import subprocess
import unittest

from tests.integration.console_client import Console, Node
from tests.integration.messages import Connection
from tests.integration.mirrors import create, do, failure, group_states, notes, partition, records, rows, wait_for
from tests.integration.registry_client import avro, with_listeners
from tests.support.harness import OTTLA, cli, free_port, states, wait_until

READ_ONLY = 42205


def setting(node, topic, name):
    resource = {"resource_type": 2, "resource_name": topic, "configuration_keys": [name]}
    with contextlib.closing(Connection(node.port)) as connection:
        return connection.succeed("DescribeConfigs", 4, {"resources": [resource]})["results"][0]["configs"][0]["value"]


def trim(node, topic, offset):
    with contextlib.closing(Connection(node.port)) as connection:
        connection.delete_records(topic, 0, offset)


class Mirror(unittest.TestCase):
    def setUp(self):
        self.source = self.enterContext(Node("log.retention.hours=8760"))
        self.copy = self.enterContext(Node())
        do(self.source, "topic create t")
        do(self.source, "produce t", "a\nb\nc\n")

    def test_records_topics_settings_and_offsets_follow(self):
        trim(self.source, "t", 1)
        do(self.source, "consume t --group g --from-beginning --max-messages 1")
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=3, lag=0)
        self.assertEqual(records(self.copy, "t"), records(self.source, "t"))
        self.assertEqual(setting(self.copy, "t", "retention.ms"), str(8760 * 3600 * 1000))
        for line in ("produce t", "topic alter t --partitions 2", "config alter topic t --set segment.ms=99999"):
            self.assertIn("mirror m", failure(self.copy, line, "x\n"))
        self.assertIn("read-only", failure(self.copy, "config alter topic t --set ottla.mirror.state=promoted"))
        self.assertIn("not promoted", failure(self.copy, "mirror delete m"))

        do(self.source, "topic create u")
        do(self.source, "topic alter t --partitions 2")
        do(self.source, "config alter topic t --set segment.ms=99999")
        wait_until(lambda: len(rows(self.copy, "mirror describe m")) == 3)
        wait_until(lambda: setting(self.copy, "t", "segment.ms") == "99999")
        wait_until(lambda: group_states(self.copy) == {"g": "mirrored"})
        self.assertEqual(do(self.copy, "consume t --group g --max-messages 1"), "c\n")
        wait_until(lambda: group_states(self.copy) == {"g": "moved"})
        self.assertEqual(Console(self.copy.admin).call("Mirrors")["mirrors"][0]["topics"], 2)

        self.assertIn("nothing was promoted", failure(self.copy, "mirror promote m t --execute --timeout-ms 1500"))
        self.source.kill()
        do(self.copy, "mirror failover m --all-topics")
        self.assertEqual(partition(self.copy, "t")["state"], "mirroring")
        do(self.copy, "mirror failover m --all-topics --execute")
        do(self.copy, "produce t --partition 0", "d\n")
        do(self.copy, "mirror delete m")
        self.assertEqual(records(self.copy, "t", "%o %v"), ["1 b", "2 c", "3 d"])

    def test_create_names_a_mistake_and_changes_nothing(self):
        good = f"--source {self.source.address}"
        for options, why in (
            (f"--source 127.0.0.1:{free_port()}", "cannot use the source"),
            (f"--source {self.copy.address}", "this cluster itself"),
            ("", "needs --source"),
            (f"{good} --set topics.includ=t", "not a setting"),
            (f"{good} --set topics.include=*", "not a regular expression"),
            (f"{good} --set acls.enable=true", "no authorizer"),
        ):
            self.assertIn(why, failure(self.copy, f"mirror create m {options}"))
        self.assertEqual(create(self.copy, self.source, "--dry-run")[0]["state"], "new")
        self.assertEqual(rows(self.copy, "mirror list") + rows(self.copy, "topic list"), [])

    def test_a_recreated_topic_leaves_the_copy_alone(self):
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=3)
        do(self.source, "topic delete t")
        wait_for(self.copy, "t", reason="does not have it")
        do(self.source, "topic create t --config retention.ms=600000")
        do(self.source, "produce t", "1\n2\n3\n4\n")
        wait_for(self.copy, "t", state="stopped", reason="created again", log_end=3)
        wait_until(lambda: "weak" in states(self.copy).values())
        self.assertNotEqual(setting(self.copy, "t", "retention.ms"), "600000")
        do(self.copy, "topic delete t")
        wait_for(self.copy, "t", state="mirroring", log_end=4)
        do(self.copy, "topic undelete t --as saved")
        do(self.copy, "produce saved", "d\n")
        self.assertEqual(records(self.copy, "saved", "%v"), list("abcd"))

    def test_a_protected_copy_keeps_its_records(self):
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=3)
        do(self.copy, "config alter topic t --set ottla.deletion.protection=true")
        trim(self.source, "t", 2)
        do(self.source, "config alter topic t --set retention.ms=600000 --set segment.ms=99999")
        wait_until(lambda: "follows no shorter retention" in notes(self.copy))
        self.assertEqual(setting(self.copy, "t", "segment.ms"), "99999")
        self.assertEqual(records(self.copy, "t", "%v"), list("abc"))
        do(self.copy, "config alter topic t --set ottla.deletion.protection=false")
        wait_until(lambda: records(self.copy, "t", "%v") == ["c"])
        wait_until(lambda: setting(self.copy, "t", "retention.ms") == "600000")

    def test_missed_records_are_reported(self):
        create(self.copy, self.source, "--set follow.log.start=false")
        wait_for(self.copy, "t", log_end=3)
        do(self.copy, "mirror pause m t")
        do(self.source, "produce t", "d\ne\n")
        trim(self.source, "t", 5)
        do(self.copy, "mirror resume m t")
        wait_for(self.copy, "t", log_end=5, reason="missed 2 offset")
        wait_until(lambda: b"before they were copied" in cli(self.copy, "cluster", "health").stderr)
        self.assertEqual(records(self.copy, "t", "%v"), list("abc"))
        self.assertIn(b"--accept-loss", cli(self.copy, "mirror", "promote", "m", "t").stderr)

    def test_the_offsets_of_a_paused_topic_follow_up_to_its_end(self):
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=3)
        do(self.copy, "mirror pause m t")
        do(self.source, "produce t", "d\n")
        do(self.source, "consume t --group g --from-beginning --max-messages 4")
        wait_until(lambda: group_states(self.copy) == {"g": "ahead"})
        do(self.copy, "mirror failover m t --execute")
        do(self.copy, "produce t", "new\n")
        self.assertEqual(do(self.copy, "consume t --group g --from-beginning --max-messages 1"), "new\n")

    def test_what_only_the_source_has_is_named(self):
        for node in (self.source, self.copy):
            do(node, "topic create both")
        create(self.copy, self.source)
        self.assertRegex(cli(self.copy, "mirror", "promote", "m", "--all-topics").stderr, b"would wait: topic .both")
        do(self.copy, "mirror failover m --all-topics --execute")
        do(self.source, "produce t", "late\n")
        do(self.source, "topic create later")
        do(self.source, "topic alter t --partitions 2")
        wait_until(lambda: all(text in notes(self.copy) for text in ("both", "later", "partitions from 1 on")))
        wait_for(self.copy, "t", reason="are not here")
        self.assertIn("are not here", failure(self.copy, "mirror promote m --all-topics --execute"))
        self.assertIn(b"are not here", cli(self.copy, "mirror", "delete", "m").stderr)

    def test_the_way_back_after_mistakes_at_the_source(self):
        do(self.source, "topic create u")
        create(self.copy, self.source)
        wait_for(self.copy, "t", log_end=3)
        do(self.copy, "mirror failover m --all-topics --execute")
        trim(self.source, "t", 2)
        do(self.source, "config alter topic t --set retention.ms=36000000")
        do(self.source, "topic delete u")
        do(self.source, "topic create u")
        wait_until(lambda: "another topic of this name" in notes(self.copy))
        line = f"mirror create m --source {self.copy.address} --adopt --set sync.interval.ms=3600000"
        self.assertIn(b"t-0 starts 2 offset(s) later", cli(self.source, *line.split()).stderr)
        self.assertEqual(setting(self.source, "t", "retention.ms"), setting(self.copy, "t", "retention.ms"))

    def test_two_clusters_cannot_mirror_each_others_topic(self):
        create(self.copy, self.source)
        line = f"mirror create m --source PLAINTEXT://{self.copy.address} --adopt"
        self.assertIn("still copies topic t", failure(self.source, line))
        do(self.source, "produce t", "d\n")

    def test_a_promoted_topic_that_is_deleted_is_not_copied_again(self):
        create(self.copy, self.source)
        do(self.copy, "mirror failover m t --execute")
        do(self.copy, "topic delete t")
        for later in ("u", "v"):
            do(self.source, f"topic create {later}")
            wait_for(self.copy, later)
        self.assertEqual(partition(self.copy, "t"), {})
        do(self.copy, "mirror alter m --set topics.include=.*")
        wait_for(self.copy, "t", log_end=3)

    def test_a_group_that_reads_another_topic_here_gets_its_offsets(self):
        do(self.copy, "topic create other")
        do(self.copy, "produce other", "x\n")
        words = [OTTLA, "consume", "other", "--group", "g", "--from-beginning", "--bootstrap-server", self.copy.address]
        member = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE))
        self.addCleanup(member.kill)
        member.stdout.readline()
        do(self.source, "consume t --group g --from-beginning --max-messages 1")
        create(self.copy, self.source)
        wait_until(lambda: group_states(self.copy) == {"g": "mirrored"})


class Schemas(unittest.TestCase):
    def setUp(self):
        self.source, self.copy = (self.enterContext(with_listeners(Node())) for _ in range(2))

    def check_schemas(self, options):
        theirs, ours = self.source.registry, self.copy.registry
        self.assertEqual(ours("GET /subjects"), [])
        theirs.register("z", avro(name="Part"))
        theirs.register("a", avro(part="Part"), references=[{"name": "Part", "subject": "z", "version": 1}])
        last = theirs.register("gone", avro(name="Gone"))
        theirs("DELETE /subjects/gone")
        create(self.copy, self.source, options)
        wait_until(lambda: ours("GET /subjects?deletedOnly=true") == ["gone"])
        self.assertEqual(ours("GET /schemas/ids/2")["schema"], theirs("GET /schemas/ids/2")["schema"])
        self.assertEqual(ours.register("new", avro(name="New")), READ_ONLY)
        do(self.copy, "mirror failover m --all-topics --execute")
        wait_until(lambda: ours.register("new", avro(name="New")) > last + 100_000)

    def test_schemas_come_with_their_topic(self):
        self.check_schemas("")
        self.assertNotIn("has lost committed records", "".join(self.copy.lines))
        # The way back, with a schema that never arrived.
        self.source.registry.register("stranded", avro(name="Stranded"))
        self.assertIn("lacks: _schemas", failure(self.source, f"mirror create m --source {self.copy.address} --adopt"))
        do(self.source, "topic delete _schemas")
        wait_until(lambda: self.source.registry("GET /subjects") == ["a", "new", "z"])

    def test_schemas_are_imported_over_http(self):
        self.check_schemas(f"--set schema.registry.url={self.source.registry.url}")

    def test_an_id_with_another_schema_stops_the_import(self):
        self.source.registry.register("theirs", avro(name="A"))
        self.copy.registry.register("ours", avro(name="B"))
        create(self.copy, self.source, f"--set schema.registry.url={self.source.registry.url}")
        wait_until(lambda: "with id 1" in notes(self.copy))
        self.assertEqual(self.copy.registry("GET /subjects"), ["ours"])


if __name__ == "__main__":
    unittest.main()
