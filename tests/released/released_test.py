# SPDX-License-Identifier: Apache-2.0
"""Holds the binary in $OTTLA against what each release stored and offered. `-k NAME` selects a release or a test."""

import pathlib
import tempfile
import time
import unittest

from tests.integration.group_members import ShareMember, StreamsMember, counting_topology
from tests.released import (
    archive, backup, commands, http_requests, interfaces, relaxed, remote_store, subjects, tails, workload,
)
from tests.released.archive import rows
from tests.released.deployment import Deployment, eventually, expect
from tests.support.harness import OTTLA, START_LIMIT_SECONDS, run

RELEASES = sorted(path.parent for path in archive.HERE.glob("*/api-versions.txt"))
# As in Kafka, DescribeConfigs has these only while they are set.
THROTTLES = {"leader.replication.throttled.rate", "follower.replication.throttled.rate",
             "replica.alter.log.dirs.io.max.bytes.per.second"}


def with_upgrade_step(command):
    """The changelog tells scripts that remove a DENY, or drain the last copy of a deleted topic, to add an option."""
    if command.startswith("ottla broker drain 3 --execute") and "--accept-loss" not in command:
        return f"{command} --accept-loss"
    return f"{command} --widen-access" if command.startswith("ottla acl remove --all {server}") else command


def after_transaction(lines, name, committed):
    """The contents once the open transaction `name` has ended. Its topic and its group have the same name."""
    result = {f"group {name} classic Empty", f"offset {name} orders 0 7 at-7"} if committed else set()
    for words in map(str.split, lines):
        kind = words[0] if words[1] == name else None
        if kind == "transaction":
            words[2] = "CompleteCommit" if committed else "CompleteAbort"
        elif kind == "partition":
            words[5] = words[6] = str(int(words[6]) + 1)  # The marker takes an offset.
        elif kind == "record" and words[4] == "open":
            words[4] = "committed" if committed else "aborted"
        if kind != "open-transaction":
            result.add(" ".join(words))
    return result


def after_timeouts(lines):
    for name, _, _, deadline in rows(lines, "open-transaction"):
        if deadline != "-" and int(deadline) <= time.time() * 1000:
            lines = after_transaction(lines, name, committed=False)
    return set(lines)


def without_repeated_marker(found, wanted):
    """The timeout's abort can meet the return of the preferred leader. As in Kafka, its marker is then sent again."""
    for text in (one for one in wanted if one.startswith("partition expiring ")):
        *words, stable, end = text.split()
        if stable == end:
            repeated = " ".join([*words, *[str(int(end) + 1)] * 2])
            found = {text if one == repeated else one for one in found}
    return found


class Release:
    """One subclass for each folder is made below."""

    folder = None

    @classmethod
    def lines(cls, name):
        return archive.read_list(cls.folder / f"{name}.txt")

    @classmethod
    def features(cls):
        return interfaces.feature_names(cls.lines("api-versions"), cls.lines("settings"))


class Data(Release):
    def expect_contents(self, cluster, expected, read=subjects.read):
        def compare():
            wanted = after_timeouts(expected)
            found = without_repeated_marker(set(read(cluster)), wanted)
            report = [f"missing: {text}" for text in wanted - found] + [f"extra: {text}" for text in found - wanted]
            expect(not report, "\n".join(sorted(report)))
            return wanted

        return eventually(compare)

    def check_archive(self, name):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        count = archive.unpack(self.folder / f"{name}.tar.xz", directory)
        if name.endswith("killed"):
            self.assertTrue(archive.is_only_in_journals(directory, workload.LAST_VALUE), "there is nothing to replay")
        features = self.features()
        if name.endswith("killed") and relaxed.has_topic(self.lines(name)):
            self.assertTrue(relaxed.is_only_in_pending_file(directory), "the pending file has nothing to replay")
        if remote_store.FEATURE in features:
            self.assertTrue(remote_store.is_only_in_store(directory), "no segment is only in the remote store")
        with Deployment(directory, count, features=features, basic="SaslHandshake" not in features) as cluster:
            self.check_cluster(cluster, name, subjects.read, self.continue_work)

    def check_incident(self, incident):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        archive.unpack(self.folder / f"{incident.NAME}.tar.xz", directory)
        self.assertIsNone(incident.find_flaw(directory))
        with incident.deployment(directory) as cluster:
            self.check_cluster(cluster, incident.NAME, incident.read, incident.continue_work)

    def check_cluster(self, cluster, name, read, continue_work):
        expected = self.expect_contents(cluster, self.lines(name), read)
        expected = self.expect_contents(cluster, continue_work(cluster, expected), read)
        cluster.kill()
        cluster.start()
        self.expect_contents(cluster, expected, read)

    def check_restore_points(self):
        released = self.lines("restore-points")
        names = {text.split()[0] for text in released}
        current = [text for name in names for text in backup.point_lines(self.folder, name, self.features())]
        self.assertCountEqual(current, released)

    def check_backup(self, name, features):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with backup.restored_cluster(self.folder / f"{name}.tar.xz", directory, features) as cluster:
            expected = self.expect_contents(cluster, backup.as_restored_today(self.lines(f"restored-{name}")))
            for topic in (remote_store.TOPIC, "orders"):
                expected = workload.append(cluster, expected, topic, b"afterwards")
            self.expect_contents(cluster, expected)

    def continue_work(self, cluster, expected):
        """The release's clients carry on. Returns the new contents."""
        records = rows(expected, "record")
        self.assertGreater(workload.new_producer_id(cluster), max(int(row[-1]) for row in records))
        retried = next(row for row in records if row[0] == "idempotent")
        self.assertEqual(workload.produce_idempotent(cluster, int(retried[-1])), int(retried[2]))
        for name, producer_id, epoch, _ in rows(expected, "open-transaction"):
            if name == "open":  # The other one may time out at any moment.
                workload.end_transaction(cluster, name, int(producer_id), int(epoch), committed=True)
                expected = after_transaction(expected, name, committed=True)
        for topic in ("orders", "last"):
            expected = workload.append(cluster, expected, topic, b"afterwards")
        if "OffsetCommit" in self.features():
            workload.commit(cluster, "simple", 9)
            expected = expected - {"offset simple orders 0 4 at-4"} | {"offset simple orders 0 9 at-9"}
        for subject in subjects.of(cluster):
            expected = subject.continue_work(cluster, expected)
        return expected


class Interfaces(Release):
    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.cluster = cls.enterClassContext(interfaces.busy_cluster(cls.directory, cls.features()))

    def test_api_versions(self):
        current = {tuple(words[:2]): words[2:] for words in map(str.split, interfaces.api_versions(self.cluster))}
        for listener, api, low, high in map(str.split, self.lines("api-versions")):
            with self.subTest(listener=listener, api=api):
                self.assertTrue((listener, api) in current, "it is not offered")
                self.assertLessEqual(int(current[listener, api][0]), int(low))
                self.assertGreaterEqual(int(current[listener, api][1]), int(high))

    def test_routes(self):
        for text in self.lines("routes"):
            self.assertEqual(interfaces.route(self.cluster, *text.split()[:2]), text)

    def check_http_requests(self):
        for status, request, fields in commands.parse(self.lines("requests")):
            with self.subTest(request):
                http_requests.check(self.cluster, status, request, fields)

    def test_metrics(self):
        def compare():
            missing = set(self.lines("metrics")) - interfaces.metrics(self.cluster)
            expect(not missing, f"missing metrics: {sorted(missing)}")

        eventually(compare, timeout=10)

    def test_settings_and_their_defaults(self):
        released = [text.split(" ", 2) for text in self.lines("settings")]
        current = interfaces.settings(self.cluster, {scope for scope, _, _ in released})
        for scope, name, default in released:
            with self.subTest(scope=scope, name=name):
                if name in THROTTLES:
                    self.assertNotIn((scope, name), current)
                    continue
                self.assertTrue((scope, name) in current, "it is unknown")
                if default != "-":
                    self.assertEqual(current[scope, name], default)

    def test_settings_can_be_set(self):
        released = [words for text in self.lines("settings") if (words := text.split(" ", 2))[2] != "-"]
        pairs = [f"{name}={default}" for scope, name, default in released if scope == "broker"]
        with tempfile.TemporaryDirectory() as directory:
            cluster = Deployment(directory, 1, basic=True)
            cluster.nodes[0].overrides[:0] = [
                pair for pair in pairs if not pair.startswith(("node.id=", "broker.id=", "log.dir"))
            ]
            with cluster:
                for scope in {scope for scope, _, _ in released} - {"broker"}:
                    configs = [{"name": name, "value": default} for of, name, default in released if of == scope]
                    kind, name = interfaces.RESOURCES[scope]
                    if scope == "topic":
                        workload.create_topic(cluster, name)
                    resource = {"resource_type": kind, "resource_name": name, "configs": configs}
                    cluster.call("IncrementalAlterConfigs", 1, {"resources": [resource]})

    def test_flags_have_command_lines(self):
        accepted = commands.accepted_flags(commands.parse(self.lines("commands")))
        self.assertEqual({tuple(text.split()) for text in self.lines("flags")} - accepted, set())


class Commands(Release):
    def test_exit_codes_and_json_fields(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = self.enterContext(interfaces.busy_cluster(directory, self.features()))
        shell = commands.Shell(cluster, directory, self.folder)
        for code, command, fields in commands.parse(self.lines("commands")):
            with self.subTest(command):
                shell.check(code, with_upgrade_step(command), fields)


class FeatureLevels(unittest.TestCase):
    def test_share_and_streams_groups_can_be_enabled_once_every_node_is_upgraded(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        count = archive.unpack(archive.HERE / "78792b5/three-nodes-stopped.tar.xz", directory)
        cluster = Deployment(directory, count)
        last = cluster.nodes.pop()  # Its registration is still that of the release.
        self.enterContext(cluster)
        server = f"--bootstrap-server={cluster.host}:{cluster.nodes[0].port}"

        def call(api, fields):
            return cluster.call(api, 1, fields, cluster.coordinator(fields["group_id"]))

        members = {
            "share.version=2": ShareMember(call, "jobs", "orders"),
            "streams.version=1": StreamsMember(call, "app", counting_topology("app", "orders")),
        }
        for level, member in members.items():
            self.assertEqual(cluster.connection(1).call(member.API, 1, member.request())["error_code"], 35)
            self.assertIn(b"3 only supports", run(OTTLA, "feature", "upgrade", level, server, check=False).stderr)
        cluster.nodes.append(self.enterContext(last))
        eventually(
            lambda: expect(
                run(OTTLA, "feature", "upgrade", *members, server, check=False).returncode == 0,
                "the upgrade is refused",
            ),
            START_LIMIT_SECONDS,
        )
        for node in cluster.nodes:
            connection = cluster.connection(node.number)
            eventually(lambda on=connection: expect(on.call(ShareMember.API, 1, {})["error_code"] != 35, "disabled"))
        for member in members.values():
            member.stable()


def add_test_cases(folder):
    def data_test(name):
        source = name.removeprefix("restored-")
        return lambda self: self.check_archive(name) if source == name else self.check_backup(source, self.features())

    names = [path.stem for path in folder.glob("*-node*.txt")]
    data_tests = {f"test_{name.replace('-', '_')}": data_test(name) for name in names}
    for incident in subjects.INCIDENTS:
        if (folder / f"{incident.NAME}.txt").exists():
            test_name = f"test_{incident.NAME.replace('-', '_')}"
            data_tests[test_name] = lambda self, incident=incident: self.check_incident(incident)
    if (folder / f"restored-{tails.NAME}.txt").exists():
        data_tests["test_restored_tails"] = lambda self: self.check_backup(tails.NAME, tails.FEATURES)
    if (folder / "restore-points.txt").exists():
        data_tests["test_restore_points"] = Data.check_restore_points
    http_tests = {"test_http_requests": Interfaces.check_http_requests} if (folder / "requests.txt").exists() else {}
    for base, tests in [(Data, data_tests), (Interfaces, http_tests), (Commands, {})]:
        name = f"{base.__name__}_{folder.name.replace('.', '_')}"
        globals()[name] = type(name, (base, unittest.TestCase), {"folder": folder, **tests})


assert RELEASES, "no release is recorded"
for release in RELEASES:
    add_test_cases(release)

if __name__ == "__main__":
    unittest.main()
