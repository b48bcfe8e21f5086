# SPDX-License-Identifier: Apache-2.0
"""A share group that has rejected every record of some new topics."""
import collections

from tests.support.harness import ask, cli, run, wait_until


def values(node, topic):
    return run("kcat", "-C", "-q", "-e", "-b", node.address, "-t", topic).stdout.splitlines()


class DeadLetters:
    """`counts` has the number of records for each topic."""

    def __init__(self, cluster, group, counts, partitions=1, queue_partitions=1):
        self.node, self.counts, queue = cluster.nodes[0], counts, f"dlq.{group}"
        self.queue = queue
        cli(self.node, "topic", "create", queue, "--partitions", str(queue_partitions),
            "--config", "errors.deadletterqueue.group.enable=true")
        cli(self.node, "config", "alter", "group", group, "--set=share.auto.offset.reset=earliest",
            f"--set=errors.deadletterqueue.topic.name={queue}")
        for topic, count in counts.items():
            cli(self.node, "topic", "create", topic, "--partitions", str(partitions))
            cli(self.node, "produce", topic, "--key-separator", ":",
                stdin=b"".join(b"%d:%d\n" % (number, number) for number in range(count)))
            cli(self.node, "consume", topic, "--share", "--group", group, "--reject", "--max-messages", str(count))
        wait_until(lambda: self.written() == sum(counts.values()))

    def written(self):
        return sum(row["log_end"] for row in ask(self.node, "topic", "describe", self.queue))

    def copies(self, topic):
        """How many records were sent back how often."""
        return collections.Counter(times - 1 for times in collections.Counter(values(self.node, topic)).values())

    def assert_each_sent_once(self):
        found = {topic: self.copies(topic) for topic in self.counts}
        assert found == {topic: {1: count} for topic, count in self.counts.items()}, found
