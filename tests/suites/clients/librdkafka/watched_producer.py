# SPDX-License-Identifier: Apache-2.0
"""What a transactional application of librdkafka needs to outlast the restart of a broker."""

import collections
import concurrent.futures
import json
import sys

from confluent_kafka import KafkaException, Producer


def retry(call, *arguments):
    while True:
        try:
            return call(*arguments)
        except KafkaException as problem:
            if not problem.args[0].retriable():
                raise
            print(call.__name__, problem, file=sys.stderr)


class WatchedProducer(Producer):
    """A transactional producer that notices when send_offsets_to_transaction hangs in the library (docs/CLIENTS.md)."""

    def __init__(self, settings):
        self.statistics = collections.deque(maxlen=5)
        self.caller = concurrent.futures.ThreadPoolExecutor(1)
        super().__init__(settings | {"statistics.interval.ms": 500, "stats_cb": self.statistics.append})
        retry(self.init_transactions)

    def is_silent(self):
        """No request was sent or outstanding for two seconds, so it is not a broker that the call waits for."""
        self.poll(0)
        samples = [json.loads(text) for text in self.statistics]
        waits = any(broker["waitresp_cnt"] for sample in samples for broker in sample["brokers"].values())
        return len(samples) == self.statistics.maxlen and len({sample["tx"] for sample in samples}) == 1 and not waits

    def send_offsets(self, offsets, group):
        """False if the call hangs."""
        call = self.caller.submit(retry, self.send_offsets_to_transaction, offsets, group)
        while concurrent.futures.wait([call], 3).not_done:
            if self.is_silent():
                return False
        call.result()
        return True
