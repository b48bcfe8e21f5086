# SPDX-License-Identifier: Apache-2.0
"""How `ottla sandbox` starts and ends, and that it leaves nothing. It covers app/sandbox."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import pty
import re
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from tests.integration.sandboxes import PROGRAM, Sandbox, state_of
from tests.support.harness import cli, free_port, wait_until

LONG_WAIT = json.dumps({"command": "wait_for_group", "group": "none", "timeout_ms": 600_000})


class Lifetime(unittest.TestCase):
    def setUp(self):
        self.temporary = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.environment = os.environ | {"TMPDIR": str(self.temporary)}

    def sandbox(self, *words, **options):
        return self.enterContext(Sandbox(*words, env=self.environment, **options))

    def run_sandbox(self, *words, lines=""):
        options = {"env": self.environment, "capture_output": True, "text": True, "timeout": 60}
        return subprocess.run([PROGRAM, "sandbox", *words], input=lines, check=False, **options)

    def expect_nothing_left(self, box):
        self.assertEqual(box.process.wait(60), 0)
        self.assertEqual({state_of(pid) for pid in box.pids}, {"X"})
        self.assertEqual(list(self.temporary.iterdir()), [])

    def test_it_ends_when_its_input_closes_also_with_a_paused_node(self):
        box = self.sandbox("--nodes", "3")
        self.assertEqual(box.folder.parent, self.temporary)
        box.do("pause", node=2)
        box.process.stdin.close()
        self.expect_nothing_left(box)
        self.assertEqual((box.process.stdout.read(), box.process.stderr.read()), ("", ""))

    def test_commands_that_were_written_before_the_end_get_responses_but_no_long_wait(self):
        done = self.run_sandbox(lines=f'{LONG_WAIT}\n{{"command": "kill", "node": 1}}')
        responses = [json.loads(line) for line in done.stdout.splitlines()[1:]]
        self.assertEqual(
            responses, [{"ok": False, "error": "the group none does not exist after 5000 ms"}, {"ok": True}]
        )
        self.assertEqual((done.returncode, list(self.temporary.iterdir())), (0, []))

    def test_a_signal_or_two_closed_pipes_end_it_during_a_command(self):
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, None):
            box = self.sandbox()
            box.write(LONG_WAIT)
            if number:
                box.process.send_signal(number)
            else:
                box.process.stdout.close()
                box.process.stdin.close()
            self.expect_nothing_left(box)

    def test_with_a_closed_output_it_serves_until_it_has_something_to_say(self):
        box = self.sandbox()
        box.process.stdout.close()
        cli(box, "topic", "create", "t")
        box.write("wrong")
        self.expect_nothing_left(box)
        done = subprocess.run(
            ["sh", "-c", '"$0" sandbox >&-', PROGRAM], env=self.environment, input=b"", capture_output=True, check=False
        )
        self.assertIn(b"cannot write to standard output", done.stderr)
        self.assertEqual((done.returncode, list(self.temporary.iterdir())), (1, []))

    def test_after_kill_9_the_nodes_end_and_the_next_sandbox_removes_the_folder(self):
        alive, box = self.sandbox(), self.sandbox("--nodes", "3")
        box.do("pause", node=1)
        box.do("kill", node=2)
        box.pids.append(box.do("start", node=2)["pid"])
        box.process.kill()
        wait_until(lambda: {state_of(pid) for pid in box.pids} == {"X"})
        self.assertTrue(box.folder.exists())
        first, second = Sandbox(env=self.environment), Sandbox(env=self.environment)
        with first, second:
            self.assertEqual(set(self.temporary.iterdir()), {alive.folder, first.folder, second.folder})
        cli(alive, "topic", "create", "t")

    def test_it_ends_with_a_killed_parent_although_its_pipes_stay_open(self):
        script = f"import subprocess; subprocess.run([{PROGRAM!r}, 'sandbox'])"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen([sys.executable, "-c", script], env=self.environment, **pipes) as parent:
            node = json.loads(parent.stdout.readline())["nodes"][0]["pid"]
            os.kill(node, signal.SIGSTOP)
            parent.kill()
            wait_until(lambda: state_of(node) == "X" and not list(self.temporary.iterdir()))
            self.assertEqual(parent.stdout.read(), b"")

    def test_it_outlives_the_thread_that_started_it(self):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            box = pool.submit(self.sandbox).result()
        box.do("stop", node=1)
        box.do("start", node=1)
        cli(box, "topic", "create", "t")

    def test_it_removes_only_what_a_dead_sandbox_of_this_user_made(self):
        def folder(name, mode):
            path = self.temporary / name
            path.mkdir()
            (path / "data").write_text("kept")
            path.chmod(mode)
            return path

        target = folder("ottla-sandbox-notes", 0o1700)
        kept = [target, folder("ottla-sandbox-" + "1" * 16, 0o700), self.temporary / ("ottla-sandbox-" + "2" * 16)]
        kept[-1].symlink_to(target)
        if os.geteuid() == 0:
            kept.append(folder("ottla-sandbox-" + "3" * 16, 0o1700))
            os.chown(kept[-1], 65534, 65534)
        (folder("ottla-sandbox-" + "4" * 16, 0o1700) / "link").symlink_to(target)
        self.assertEqual(self.run_sandbox().returncode, 0)
        self.assertEqual(set(self.temporary.iterdir()), set(kept))
        self.assertEqual({(path / "data").read_text() for path in kept}, {"kept"})

    def test_a_terminal_shows_the_addresses_and_ctrl_c_ends_it(self):
        process, terminal = pty.fork()
        if process == 0:
            os.execve(PROGRAM, [PROGRAM, "sandbox"], self.environment)
        self.addCleanup(os.close, terminal)
        shown = b""
        while b"Ctrl-C ends" not in shown:
            shown += os.read(terminal, 4096)
        self.assertRegex(shown, rb"^Bootstrap servers +127\.0\.0\.1:\d+\r\nSchema registry +http://")
        os.write(terminal, b"\x03")
        self.assertEqual(os.waitpid(process, 0)[1], 0)
        self.assertEqual(state_of(int(re.search(rb"process (\d+)", shown)[1])), "X")
        self.assertEqual(list(self.temporary.iterdir()), [])

    def test_it_ignores_the_variables_of_the_application(self):
        self.environment |= {
            "KAFKA_COMPRESSION_TYPE": "none",
            "KAFKA_NUM_PARTITIONS": "7",
            "KAFKA_OPTS": "-Djava.security.auth.login.config=/missing",
            "KAFKA_OTTLA_ENVIRONMENT_ENABLE": "true",
            "CLUSTER_ID": "production",
        }
        described = cli(self.sandbox("--topic", "t"), "topic", "describe", "t", "--output", "json")
        self.assertEqual(len(json.loads(described.stdout)), 1)

    def test_a_chosen_port_is_used_and_a_busy_one_is_named(self):
        port = free_port()
        self.assertEqual(self.sandbox("--port", str(port)).address, f"127.0.0.1:{port}")
        done = self.run_sandbox("--port", str(port))
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn(f"127.0.0.1:{port}: Address already in use", done.stderr)

    def test_a_start_that_fails_names_the_cause_and_leaves_nothing(self):
        busy = self.enterContext(contextlib.closing(socket.create_server(("127.0.0.1", 0)))).getsockname()[1]
        for words, code, cause in (
            ("--nodes 2", 2, "must be 1 or 3"),
            ("--nodes 3 --port 65534", 2, "--port"),
            ("--topic a/b", 2, "a topic name has"),
            ("--topic t:0", 2, "PARTITIONS"),
            ("--topic t --topic t:2", 2, "named twice"),
            ("--topic t:1:3", 2, "--nodes 3"),
            ("--override default.replication.factor=3", 2, "--nodes 3"),
            ("--override num.partitions", 2, "key=value"),
            ("--override num.partitions=many", 2, "num.partitions"),
            ("--override num.partition=3", 2, "did you mean num.partitions?"),
            (f"--override log.dirs={self.temporary}/data", 2, "the sandbox chooses"),
            (f"--override ottla.rest.listener=127.0.0.1:{busy}", 1, "Address already in use"),
            (f"--nodes 3 --override ottla.rest.listener=127.0.0.1:{free_port()}", 1, "Address already in use"),
            ("--topic a.b --topic a_b", 1, "cannot create the topic a"),
        ):
            with self.subTest(words):
                done = self.run_sandbox(*words.split())
                self.assertEqual((done.returncode, done.stdout), (code, ""), done.stderr)
                self.assertIn(cause, done.stderr)
                self.assertEqual(list(self.temporary.iterdir()), [])
        self.environment["TMPDIR"] += "/missing"
        self.assertRegex(self.run_sandbox().stderr, "TMPDIR.*/missing: No such file")


if __name__ == "__main__":
    unittest.main()
