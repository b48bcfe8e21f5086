# SPDX-License-Identifier: Apache-2.0
"""A share group with back-off, order by key, a delayed record and a dead letter."""

from tests.integration.group_members import ShareMember
from tests.released import workload
from tests.released.contents import LOG_END, config_lines, line, list_offset
from tests.released.deployment import eventually, expect

FEATURE = "ottla.share.waiting.bytes"
HEADING = "The share group jobs is a queue; queues.py has the state of its records."
NAME, DEAD_LETTERS = "jobs", "dlq.jobs"
GROUP_RESOURCE = 32
ACCEPT, RELEASE, REJECT = 1, 2, 3
LONGEST_BACKOFF = str(12 * workload.HOUR)
GROUP_CONFIG = {
    "ottla.share.ordering": "key",
    "ottla.share.retry.backoff.ms": LONGEST_BACKOFF,
    "ottla.share.retry.backoff.max.ms": LONGEST_BACKOFF,
    "ottla.share.max.unfinished.records": "500",
    "errors.deadletterqueue.topic.name": DEAD_LETTERS,
    "errors.deadletterqueue.copy.record.enable": "true",
}
# The offsets of the records. SAME_KEY has the key of RELEASED, and DELAYED is due in the year 2100.
ACCEPTED, RELEASED, SAME_KEY, REJECTED, ACCEPTED_EARLY, DELAYED = range(6)


def new_member(cluster):
    return ShareMember(workload.member_caller(cluster, NAME), NAME, NAME)


def acquire(member):
    """{offset: delivery count} of the next fetch that has records."""

    def attempt():
        response = member.in_session("ShareFetch", max_wait_ms=500, min_bytes=1, max_records=10, batch_size=10)
        partitions = [partition for topic in response["responses"] for partition in topic["partitions"]]
        ranges = [row for partition in partitions for row in partition["acquired_records"]]
        expect(ranges, "the queue delivers nothing")
        return {n: row["delivery_count"] for row in ranges for n in range(row["first_offset"], row["last_offset"] + 1)}

    return eventually(attempt)


def process(member, deliveries, outcomes):
    """The member must get exactly `deliveries`, as in `acquire`, and acknowledges them with `outcomes`."""
    found = {}
    while len(found) < len(deliveries):
        found |= acquire(member)
    assert found == deliveries, f"the queue delivers {found}, not {deliveries}"
    pairs = zip(deliveries, outcomes, strict=True)
    batches = [{"first_offset": n, "last_offset": n, "acknowledge_types": [outcome]} for n, outcome in pairs]
    member.in_session("ShareAcknowledge", batches)


def write(load):
    cluster = load.cluster
    delays = {"ottla.delivery.headers.enable": "true", "ottla.delivery.max.delay.ms": str(2**50)}
    workload.create_topic(cluster, DEAD_LETTERS, **{"errors.deadletterqueue.group.enable": "true"})
    workload.set_configs(cluster, GROUP_RESOURCE, NAME, GROUP_CONFIG)
    workload.create_topic(cluster, NAME, **delays)  # Last, so that its leader knows the group's settings.
    pairs = [(b"a", b"accepted"), (b"b", b"released"), (b"b", b"same-key"), (b"c", b"rejected"), (b"d", b"early")]
    load.write(NAME, 0, pairs)
    load.write(NAME, 0, [(b"e", b"delayed")], headers=[(b"ottla-deliver-at", b"%d" % workload.TIMESTAMP)])
    member = new_member(cluster)
    member.call("AlterShareGroupOffsets", member.start_at(0))
    deliveries = dict.fromkeys([ACCEPTED, RELEASED, REJECTED, ACCEPTED_EARLY], 1)
    process(member.stable(), deliveries, [ACCEPT, RELEASE, REJECT, ACCEPT])
    eventually(lambda: expect(list_offset(cluster, DEAD_LETTERS, 0, LOG_END), "the dead letter is not written"))
    load.acknowledged[DEAD_LETTERS, 0, 0] = ("committed", *pairs[REJECTED])
    member.leave()


def read(cluster):
    return sorted(config_lines(cluster, GROUP_RESOURCE, NAME))


def continue_work(cluster, lines):
    """Only a new record is delivered. Without the back-off, the released one follows, and then the next of its key."""
    lines, offset = workload.after_append(lines, NAME, b"afterwards")
    assert workload.produce(cluster, NAME, 0, [(None, b"afterwards")]) == offset
    member = new_member(cluster).stable()
    process(member, {offset: 1}, [ACCEPT])
    backoff = "ottla.share.retry.backoff.ms"
    workload.set_configs(cluster, GROUP_RESOURCE, NAME, {backoff: "1"})
    process(member, {RELEASED: 2}, [ACCEPT])
    process(member, {SAME_KEY: 1}, [ACCEPT])
    member.leave()
    workload.set_configs(cluster, GROUP_RESOURCE, NAME, {backoff: LONGEST_BACKOFF})
    return lines - {line("share-offset", NAME, NAME, 0, RELEASED)} | {line("share-offset", NAME, NAME, 0, DELAYED)}
