# SPDX-License-Identifier: Apache-2.0
"""The checks of the client scenario (driver.py): what members printed, and what the topics hold at the end."""
import collections

Record = collections.namedtuple("Record", "partition offset value")
Commit = collections.namedtuple("Commit", "partition offset")
KEYS = 7


def check_sequence(expected, actual, what):
    for index, (wanted, found) in enumerate(zip(expected, actual)):
        assert str(wanted) == found, f"{what}: record {index} is {found}, not {wanted}"
    assert len(expected) == len(actual), f"{what}: {len(actual)} records, not {len(expected)}"


def check_numbers(records, sent, partitions):
    """Each number below `sent` once, in its partition, in order."""
    for partition in range(partitions):
        values = [record.value for record in records if record.partition == partition]
        check_sequence(range(partition, sent, partitions), values, f"partition {partition}")


def check_none_lost(records, sent, partitions):
    """Each number below `sent` in its partition, and nothing else; in any order and any number of times."""
    wanted = {(number % partitions, str(number)) for number in range(sent)}
    found = {(record.partition, record.value) for record in records}
    assert wanted == found, f"lost: {sorted(wanted - found)[:10]}, never sent: {sorted(found - wanted)[:10]}"


def check_counts(records, sent):
    """Values are `KEY COUNT`: each key counts from 1 to its total without a gap or a repeat."""
    rows = [record.value.split() for record in records]
    for key in range(KEYS):
        total = len(range(key, sent, KEYS))
        check_sequence(range(1, total + 1), [count for name, count in rows if name == str(key)], f"key {key}")


class History:
    def __init__(self):
        self.events = collections.defaultdict(list)
        self.highest = {}
        self.partial_line = ""

    def add(self, text):
        *lines, self.partial_line = (self.partial_line + text).split("\n")
        for line in lines:
            kind, group, member, partition, offset, *value = line.split()
            event = {"record": Record, "committed": Commit}[kind](int(partition), int(offset), *value)
            self.events[group].append(event)
            if kind == "record":
                self.highest[group, member] = max(self.newest(group, member), int(event.value))

    def newest(self, group, member):
        return self.highest.get((group, member), -1)

    def check_deliveries(self, group, stored):
        """The group got every stored record, and none that is not stored at that offset."""
        got = {event for event in self.events[group] if isinstance(event, Record)}
        assert not set(stored) - got, f"never delivered: {sorted(set(stored) - got)[:5]}"
        assert not got - set(stored), f"delivered, but not stored: {sorted(got - set(stored))[:5]}"

    def check_commits(self, group):
        """Without transactions a record may come again, but never after its commit was acknowledged."""
        committed = {}
        for event in self.events[group]:
            end = committed.get(event.partition, 0)
            if isinstance(event, Commit):
                committed[event.partition] = max(end, event.offset)
            else:
                assert event.offset >= end, f"{event} was delivered after the commit of offset {end}"
        assert committed, "no member reported a commit"
