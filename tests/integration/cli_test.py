# SPDX-License-Identifier: Apache-2.0
"""The bundled commands against the real binary.

It covers app/topic_command, app/produce_command, app/consume_command, app/storage_command and app/inspect_command.
"""
import contextlib
import json
import os
import pty
import subprocess
import tempfile
import time
import unittest

from tests.support.harness import OTTLA, Broker, cli, free_port, run


class Commands(unittest.TestCase):
    def test_a_topic_is_created_listed_described_written_read_and_deleted(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "orders", "--partitions", "2", "--config", "segment.bytes=2097152")
            again = cli(broker, "topic", "create", "orders", check=False)
            self.assertEqual(again.returncode, 1)
            self.assertIn(b"TOPIC_ALREADY_EXISTS", again.stderr)
            cli(broker, "topic", "create", "orders", "--if-not-exists")
            listed = json.loads(cli(broker, "topic", "list", "--output", "json").stdout)
            self.assertEqual(listed, [{"topic": "orders", "partitions": 2, "replication_factor": 1}])
            described = json.loads(cli(broker, "topic", "describe", "orders", "--output", "json").stdout)
            self.assertEqual([(row["partition"], row["leader"], row["configs"]) for row in described],
                             [(0, 1, "segment.bytes=2097152"), (1, 1, "segment.bytes=2097152")])
            lines = [f"{i}:line {i}" for i in range(1000)]
            cli(broker, "produce", "orders", "--key-separator", ":", stdin="".join(l + "\n" for l in lines).encode())
            read = cli(broker, "consume", "orders", "--from-beginning", "--max-messages", "1000", "--output", "json").stdout
            records = [json.loads(line) for line in read.splitlines()]
            self.assertEqual(sorted(f"{r['key']}:{r['value']}" for r in records), sorted(lines))
            self.assertEqual({r["partition"] for r in records}, {0, 1})
            cli(broker, "topic", "delete", "orders")
            self.assertEqual(json.loads(cli(broker, "topic", "list", "--output", "json").stdout), [])
            self.assertEqual(cli(broker, "topic", "describe", "orders", check=False).returncode, 1)

    def test_a_second_process_on_the_directory_says_so_and_exits(self):
        with Broker() as broker:
            second = run(OTTLA, "start", "--override", f"log.dirs={broker.data}", "--override",
                         f"listeners=PLAINTEXT://127.0.0.1:{free_port()}", check=False)
            self.assertNotEqual(second.returncode, 0)
            self.assertIn(broker.data, (second.stdout + second.stderr).decode())
            self.assertEqual(cli(broker, "topic", "list").returncode, 0)

    def test_wrong_settings_refuse_to_start_and_unknown_ones_name_the_nearest(self):
        bad = run(OTTLA, "start", "--override", "num.partitions=many", check=False)
        self.assertNotEqual(bad.returncode, 0)
        self.assertIn(b"num.partitions=many", bad.stdout + bad.stderr)
        with Broker("log.segment.byte=7") as broker:
            self.assertIn("did you mean log.segment.bytes?", "".join(broker.lines))

    def test_several_voters_are_refused_by_name(self):
        voters = run(OTTLA, "start", "--override", "controller.quorum.voters=1@a:1,2@b:2,3@c:3", check=False)
        self.assertNotEqual(voters.returncode, 0)
        self.assertIn(b"controller.quorum.voters", voters.stdout + voters.stderr)

    def test_files_and_variables_configure_it(self):
        with Broker() as broker:
            pass
        for name, content in [("server.properties", "num.partitions=4\n"), ("ottla.yaml", "num:\n  partitions: 4\n")]:
            with self.subTest(name), Broker() as broker:
                path = os.path.join(broker.directory, name)
                with open(path, "w", encoding="utf-8") as file:
                    file.write(content)
                broker.stop()
                command = broker.command
                broker.command = lambda path=path, command=command: command()[:2] + [path] + command()[2:]
                broker.start()
                cli(broker, "topic", "create", "four")
                listed = json.loads(cli(broker, "topic", "list", "--output", "json").stdout)
                self.assertEqual(listed[0]["partitions"], 4)

    def test_a_partition_that_a_topic_lacks_is_refused_at_once(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t", "--partitions", "3")
            began = time.monotonic()
            done = cli(broker, "produce", "t", "--partition", "9", stdin=b"x\n", check=False)
            self.assertLess(time.monotonic() - began, 10)
            self.assertEqual(done.stderr, b"ottla: topic t has no partition 9: it has 3, numbered from 0\n")
            self.assertEqual(done.returncode, 2)

    def test_a_deletion_with_a_wrong_name_deletes_nothing(self):
        with Broker() as broker:
            cli(broker, "topic", "create", "t")
            done = cli(broker, "topic", "delete", "t", "nope", check=False)
            self.assertEqual((done.returncode, done.stdout.split()), (1, []))
            cli(broker, "topic", "describe", "t")
            self.assertIn(b"topic nope: UNKNOWN_TOPIC_OR_PARTITION", done.stderr)

    def test_storage_close_finishes_an_unclean_stop(self):
        with Broker() as broker:
            cli(broker, "produce", "left-behind", stdin=b"one\ntwo\n")
            broker.kill()
            self.assertTrue(os.path.isdir(os.path.join(broker.data, "ottla-journal")))
            run(OTTLA, "storage", "close", broker.data)
            self.assertFalse(os.path.exists(os.path.join(broker.data, "ottla-journal")))
            self.assertEqual([n for n in os.listdir(broker.data) if n.startswith("ottla+")], [])
            broker.start()
            read = cli(broker, "consume", "left-behind", "--from-beginning", "--max-messages", "2").stdout
            self.assertEqual(read, b"one\ntwo\n")

    def test_storage_close_refuses_the_directories_of_two_nodes(self):
        with Broker() as first, Broker() as second:
            for broker in (first, second):
                cli(broker, "produce", "t", stdin=b"one\n")
                broker.kill()
            done = run(OTTLA, "storage", "close", first.data, second.data, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(b"belong to different nodes", done.stderr)

    def test_a_consumer_outlives_its_broker_and_says_once_that_it_waits(self):
        with Broker() as broker:
            cli(broker, "produce", "t", stdin=b"before\n")
            words = [OTTLA, "consume", "t", "--from-beginning", "--max-messages", "2", "--bootstrap-server", broker.address]
            consume = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            self.assertEqual(consume.stdout.readline(), b"before\n")
            broker.stop()
            said = consume.stderr.readline()
            self.assertIn(b"; retrying", said)
            broker.start()
            cli(broker, "produce", "t", stdin=b"after\n")
            self.assertEqual(consume.communicate(timeout=60), (b"after\n", b""))
            self.assertEqual(consume.returncode, 0)

    def test_lines_are_records_however_they_end_and_what_cannot_be_read_is_an_error(self):
        with Broker() as broker:
            cli(broker, "produce", "t", stdin=b"dos\r\nunix\nlast")
            read = cli(broker, "consume", "t", "--from-beginning", "--max-messages", "3").stdout
            self.assertEqual(read, b"dos\nunix\nlast\n")
            folder = os.open("/", os.O_RDONLY)
            done = subprocess.run([OTTLA, "produce", "t", "--bootstrap-server", broker.address], stdin=folder,
                                  capture_output=True, timeout=60)
            os.close(folder)
            self.assertEqual((done.returncode, done.stderr),
                             (1, b"ottla: cannot read standard input: Is a directory\n"))

    def test_storage_close_makes_nothing_where_no_log_directory_is(self):
        with tempfile.TemporaryDirectory() as root:
            for name in ("absent", "."):
                done = run(OTTLA, "storage", "close", os.path.join(root, name), check=False)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertEqual(os.listdir(root), [], done.stderr)

    def test_every_verb_says_how_it_is_called(self):
        overview = run(OTTLA, "--help").stdout.decode()
        verbs = [line.split()[0] for line in overview.splitlines() if line.startswith("  ")]
        self.assertIn("inspect", verbs)
        for verb in verbs:
            said = run(OTTLA, verb, "--help").stdout.decode()
            self.assertTrue(said.startswith(f"usage: ottla {verb}"), said)
        self.assertRegex(run(OTTLA, "--version").stdout.decode(), r"^ottla \d+\.\d+\.\d+$")


class Output(unittest.TestCase):
    """Commands whose output or complaints nobody takes."""

    OFFLINE = (["--help"], ["version"], ["topic", "--help"], ["config", "document"], ["inspect", "."])

    def ends(self, *words, stdin=b"", **streams):
        """Exit code and what it said on standard error."""
        streams = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **streams}
        process = subprocess.Popen([OTTLA, *words], stdin=subprocess.PIPE, **streams)
        _, said = process.communicate(stdin, timeout=60)
        return process.returncode, said

    def expect_quiet_end_and_named_error(self, *words, stdin=b""):
        reader, writer = os.pipe()
        os.close(reader)
        with self.subTest(words=words), open(writer, "wb") as closed, open("/dev/full", "wb") as full:
            self.assertEqual(self.ends(*words, stdin=stdin, stdout=closed), (0, b""))
            code, said = self.ends(*words, stdin=stdin, stdout=full)
            self.assertEqual((code, said), (1, b"ottla: cannot write to standard output: No space left on device\n"))

    def test_a_reader_that_leaves_ends_every_command_quietly_and_a_full_device_is_named(self):
        for words in self.OFFLINE:
            self.expect_quiet_end_and_named_error(*words)
        self.expect_quiet_end_and_named_error("inspect", "message", stdin=b"request 18 0 \n")
        with Broker() as broker:
            at = ["--bootstrap-server", broker.address]
            cli(broker, "topic", "create", "t")
            # More than a pipe holds: the reader leaves in the middle.
            cli(broker, "produce", "t", stdin=b"".join(b"%d %s\n" % (i, b"x" * 100) for i in range(20_000)))
            self.expect_quiet_end_and_named_error("consume", "t", "--from-beginning", *at)
            self.expect_quiet_end_and_named_error("topic", "list", *at)
            consume = subprocess.Popen([OTTLA, "consume", "t", "--from-beginning", *at], stdout=subprocess.PIPE,
                                       stderr=subprocess.PIPE)
            self.assertTrue(consume.stdout.readline().startswith(b"0 "))
            consume.stdout.close()
            self.assertEqual((consume.wait(60), consume.stderr.read()), (0, b""))
            consume.stderr.close()

    def test_complaints_that_nobody_reads_are_no_trouble(self):
        with open("/dev/full", "wb") as full:
            self.assertEqual(self.ends("frobnicate", stderr=full)[0], 2)
            self.assertEqual(self.ends("topic", "list", "--bootstrap-server", f"127.0.0.1:{free_port()}", stderr=full)[0], 1)

    def test_closed_standard_streams_are_not_given_to_files_of_the_broker(self):
        with tempfile.TemporaryDirectory() as root:
            words = [OTTLA, "start", "--override", f"log.dirs={root}/data", "--override",
                     f"listeners=PLAINTEXT://127.0.0.1:{free_port()}"]
            process = subprocess.Popen(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", *words])
            try:
                streams = self.streams_of(process, os.path.join(root, "data", "ottla-journal"))
            finally:
                process.terminate()
                self.assertEqual(process.wait(60), 0)
            self.assertEqual(streams, ["/dev/null"] * 3)

    def streams_of(self, process, appears):
        """What its first three descriptors are once it has files."""
        until = time.monotonic() + 60
        while not os.path.exists(appears):
            self.assertLess(time.monotonic(), until, "it does not start")
            self.assertIsNone(process.poll(), "it ended")
            time.sleep(0.01)
        return [os.readlink(f"/proc/{process.pid}/fd/{number}") for number in range(3)]


class Terminal(unittest.TestCase):
    """What strangers wrote moves no cursor and sets no title; in a pipe it is as it was."""

    RED = b"\x1b[31mred\x07"

    def on_a_terminal(self, *words):
        """What it shows there."""
        ours, its = pty.openpty()
        process = subprocess.Popen([OTTLA, *words], stdout=its, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        os.close(its)
        shown = b""
        with contextlib.suppress(OSError):  # How a terminal without a program behind it ends.
            while some := os.read(ours, 65536):
                shown += some
        os.close(ours)
        process.wait(60)
        return shown

    def test_records_do_not_command_it(self):
        with Broker() as broker:
            cli(broker, "produce", "t", stdin=self.RED + b"\n")
            words = ["consume", "t", "--from-beginning", "--max-messages", "1", "--bootstrap-server", broker.address]
            self.assertEqual(run(OTTLA, *words).stdout, self.RED + b"\n")
            for more in ([], ["--output", "json"], ["--keys"]):
                shown = self.on_a_terminal(*words, *more)
                self.assertNotIn(b"\x1b", shown)
                self.assertIn(b"[31mred", shown)

    def test_an_unknown_verb_does_not_either(self):
        said = run(OTTLA, b"a\x1b[31m\nline".decode(), check=False).stderr
        self.assertTrue(said.startswith(b'ottla: unknown command "a\\x1b[31m\\nline"\n'), said)


class Inspect(unittest.TestCase):
    def test_lines_are_encoded_again_or_answered_with_an_error(self):
        lines = b"request 18 0 \nrequest 18 3 056f74746c610231 00\nrequest 999 0 00\nnonsense\n\nrequest 18 0 zz\n"
        out = run(OTTLA, "inspect", "message", stdin=lines).stdout.decode().splitlines()
        self.assertEqual(len(out), 6)
        for line in out[2:]:
            self.assertTrue(line.startswith("error: "), line)

    def test_a_file_that_is_not_there_is_called_that(self):
        self.assertEqual(run(OTTLA, "inspect", "/nonexistent", check=False).stderr, b"ottla: /nonexistent: no such file\n")

    def test_no_input_makes_it_fail(self):
        garbage = os.urandom(100_000) + b"\n" + b"request 1 4 " + b"ff" * 50_000 + b"\n"
        self.assertEqual(run(OTTLA, "inspect", "message", stdin=garbage).returncode, 0)


if __name__ == "__main__":
    unittest.main()
