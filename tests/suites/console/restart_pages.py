# SPDX-License-Identifier: Apache-2.0
"""The history's pages while brokers restart and die. browser_test.py runs these tests."""
import subprocess
import threading

from browser import SCREENSHOTS, BrowserTest, setUpModule  # noqa: F401
from tests.support.harness import LocalCluster, cli, is_ready, wait_until
from playwright.sync_api import expect


class Restarts(BrowserTest):
    def drawn(self, chart):
        """Of the chart's first line, the values of the steps that are drawn, with None for the unknown ones."""
        return self.page.get_by_role("img", name=chart, exact=True).evaluate("""(canvas) => {
            const line = Chart.getChart(canvas)?.data.datasets[0];
            const steps = line?.data.map(({y}, at) => [y, line.pointHoverRadius[at]]) ?? [];
            return steps.filter(([y]) => y !== null).map(([y, isDrawn]) => (isDrawn ? y : null));
        }""")

    def test_the_history_outlasts_a_rolling_restart_and_a_dead_brokers_part_is_unknown(self):
        cluster = self.enterContext(LocalCluster())
        first, _, third = cluster.nodes
        for topic in ("steady", "gone"):
            cli(cluster, "topic", "create", topic, "--partitions", "3")
        producer = subprocess.Popen(["kcat", "-P", "-E", "-q", "-b", cluster.address, "-t", "steady", "-K:"],
                                    stdin=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0)
        self.enterContext(producer)
        self.addCleanup(producer.kill)
        is_over = threading.Event()

        def feed():
            while not is_over.wait(0.1):
                producer.stdin.write(b"".join(b"%d:%s\n" % (key, b"x" * 330) for key in range(30)))

        feeder = threading.Thread(target=feed)
        feeder.start()
        self.addCleanup(feeder.join)
        self.addCleanup(is_over.set)
        page = self.open(first, "users")
        self.go("topics", "steady", "history")
        wait_until(lambda: len([value for value in self.drawn("Produced") if value]) >= 3, limit=120)
        before = self.drawn("Produced")
        cli(cluster, "config", "alter", "topic", "steady", "--set", "retention.ms=3600000")
        cli(cluster, "topic", "delete", "gone")
        for node in cluster.nodes:
            node.restart("stop")
            wait_until(lambda: all(map(is_ready, cluster.nodes)))
        page.reload()
        wait_until(lambda: self.drawn("Produced")[:len(before) - 1] == before[:-1])
        self.go("history")
        for text in ("retention.ms: (not set) → 3600000", "Topic gone was deleted"):
            expect(self.row(text)).to_have_count(1)
            expect(self.row(text)).to_contain_text("by User:ANONYMOUS from 127.0.0.1")
        page.screenshot(path=SCREENSHOTS / "history-restarted.png", full_page=True)

        third.kill()
        self.go("topics", "steady", "history")
        self.see("Broker 3 does not respond")
        self.assertEqual(self.drawn("Produced")[:len(before)], [None] * len(before), "not the sum of two brokers")
        wait_until(lambda: all(self.drawn("Produced")[-2:]), limit=120)
        self.assertIn(None, self.drawn("Produced"))
        self.screenshots("topic-history-one-down")
        self.go("overview")
        self.see("gray is unknown")
        self.screenshot("overview-one-down")
        third.start()
        self.go("topics", "steady", "history")
        wait_until(lambda: self.drawn("Produced")[:len(before) - 1] == before[:-1])
        self.screenshot("topic-history-returned")
