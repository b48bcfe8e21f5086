# SPDX-License-Identifier: Apache-2.0
"""What the clients of a chaos run did and saw, and the anomalies in it, after Jepsen's kafka workload.

Clients print one event per line. A VALUE is PRODUCER:SEQUENCE and is sent once; TRANSACTION 0 means none.

    send VALUE PARTITION TRANSACTION        before the client library gets the record
    ack VALUE OFFSET
    commit PRODUCER TRANSACTION             before the commit is requested: the outcome is unknown until one of
    committed|aborted PRODUCER TRANSACTION
    assign CONSUMER                         a rebalance: the consumer may go on at other offsets
    poll CONSUMER PARTITION OFFSET VALUE    read_committed
    error CLIENT TEXT...                    one that no fault excuses
    done PRODUCER                           it wrote successfully after the last fault and has stopped

A producer may commit each transaction's number, inside it, as the offset of a group with the producer's name.
"""
import collections

Send = collections.namedtuple("Send", "producer sequence partition transaction")
Anomaly = collections.namedtuple("Anomaly", "kind detail")


class History:
    def __init__(self, lines=()):
        self.sends, self.acks = {}, {}  # by value
        self.outcomes = {}  # by (producer, transaction): the last of commit, committed, aborted
        self.polls = collections.defaultdict(list)  # by (consumer, assignment, partition): (offset, value)
        self.assignments = collections.Counter()
        self.errors, self.done = [], set()
        for line in lines:
            self.add(line)

    def add(self, line):
        match line.split():
            case "send", value, partition, transaction:
                producer, sequence = value.split(":")
                self.sends[value] = Send(producer, int(sequence), int(partition), int(transaction))
            case "ack", value, offset:
                self.acks[value] = int(offset)
            case ("commit" | "committed" | "aborted") as outcome, producer, transaction:
                self.outcomes[producer, int(transaction)] = outcome
            case "assign", consumer:
                self.assignments[consumer] += 1
            case "poll", consumer, partition, offset, value:
                self.polls[consumer, self.assignments[consumer], int(partition)].append((int(offset), value))
            case "done", producer:
                self.done.add(producer)
            case _:
                self.errors.append(line.strip())

    def outcome(self, send):
        return self.outcomes.get((send.producer, send.transaction), "aborted") if send.transaction else None

    def promised(self):
        """Values that were acknowledged outside a transaction, or committed."""
        return {value for value, send in self.sends.items()
                if (self.outcome(send) == "committed" if send.transaction else value in self.acks)}

    def polled(self):
        return {value for polls in self.polls.values() for _, value in polls}

    def anomalies(self, log, group_offsets):
        """`log`: (partition, offset, value) of a last read_committed pass; `group_offsets`: of such producers."""
        stored = {value for _, _, value in log}
        return [*self._presence(stored), *self._positions(log), *self._order(log), *self._consumers(log),
                *self._transactions(stored, group_offsets), *(Anomaly("client error", line) for line in self.errors),
                *(Anomaly("stalled", producer) for producer in {s.producer for s in self.sends.values()} - self.done)]

    def _presence(self, stored):
        promised, polled = self.promised(), self.polled()
        yield from (Anomaly("lost", value) for value in (promised | polled) - stored)
        yield from (Anomaly("unseen", value) for value in promised & stored - polled)
        for value in stored | polled:
            if value not in self.sends:
                yield Anomaly("never sent", value)
            elif self.outcome(self.sends[value]) == "aborted":
                yield Anomaly("aborted read", value)

    def _positions(self, log):
        """Acknowledgements, polls and the log agree on one position for each value, and one value for each position."""
        acked = [(self.sends[value].partition, offset, value) for value, offset in self.acks.items() if offset >= 0]
        polled = [(key[2], offset, value) for key, polls in self.polls.items() for offset, value in polls]
        positions, values = collections.defaultdict(set), collections.defaultdict(set)
        for partition, offset, value in [*log, *acked, *polled]:
            positions[value].add((partition, offset))
            values[partition, offset].add(value)
        for kind, table in (("duplicate", positions), ("inconsistent offsets", values)):
            yield from (Anomaly(kind, f"{key}: {sorted(found)}") for key, found in table.items() if len(found) > 1)

    def _order(self, log):
        last = {}
        for partition, offset, value in sorted(log):
            if send := self.sends.get(value):
                if send.sequence < last.get((send.producer, partition), 0):
                    yield Anomaly("reordered", f"{value} at {partition, offset}")
                last[send.producer, partition] = send.sequence

    def _consumers(self, log):
        """Between two rebalances a consumer gets the records of a partition one after the other."""
        rank = {(partition, offset): index for index, (partition, offset, _) in enumerate(sorted(log))}
        for (consumer, _, partition), polls in self.polls.items():
            for (before, _), (after, _) in zip(polls, polls[1:]):
                step = f"{consumer} in partition {partition} from {before} to {after}"
                if after <= before:
                    yield Anomaly("nonmonotonic poll", step)
                elif rank.get((partition, after), 0) - rank.get((partition, before), len(log)) > 1:
                    yield Anomaly("poll skip", step)

    def _transactions(self, stored, group_offsets):
        parts = collections.defaultdict(set)
        for value, send in self.sends.items():
            if send.transaction:
                parts[send.producer, send.transaction].add(value)
        newest = {}
        for (producer, transaction), values in sorted(parts.items()):
            if values & stored:
                newest[producer] = transaction
                if values - stored:
                    yield Anomaly("torn transaction", f"{transaction} of {producer} lacks {sorted(values - stored)}")
        for producer, transaction in newest.items():
            if group_offsets.get(producer, transaction) != transaction:
                yield Anomaly("torn transaction", f"{transaction} is the last of {producer} in the log, "
                                                  f"but its group offset is {group_offsets.get(producer)}")
