# SPDX-License-Identifier: Apache-2.0
"""The published tables: which figures of which rows they show, and under what labels."""

from typing import NamedTuple


class Figure(NamedTuple):
    """`key` is the figure's name in the result of a round. A headline is also in the README and in the plot."""

    row: str
    key: str
    label: str
    unit: str
    is_headline: bool = False

    @property
    def is_higher_better(self) -> bool:
        return self.unit.endswith("/s")


PER_MILLION = "s/million"
# By the name of their markers in docs/BENCHMARKS.md.
BESIDE_KAFKA = {
    "tools": [
        Figure("perf-test", "in_mb_s", "`kafka-producer-perf-test`, defaults", "MB/s", True),
        Figure("perf-test", "in_cpu", "Its broker CPU", "s/GB"),
        Figure("perf-test", "out_mb_s", "`kafka-consumer-perf-test`, defaults", "MB/s", True),
        Figure("perf-test", "out_cpu", "Its broker CPU", "s/GB"),
    ],
    "codecs": [
        Figure("lz4", "cpu", "CPU for JSON records with lz4", PER_MILLION, True),
        Figure("snappy", "cpu", "snappy", PER_MILLION),
        Figure("zstd", "cpu", "zstd", PER_MILLION),
        Figure("gzip", "cpu", "gzip", PER_MILLION),
        *(Figure(codec, "tls_cpu", f"{codec} over TLS", PER_MILLION) for codec in ("lz4", "snappy", "zstd", "gzip")),
    ],
    "three-nodes": [
        Figure("everything", "cpu", "CPU of three nodes with TLS, SCRAM and lz4", PER_MILLION, True),
        Figure("everything", "p50_ms", "End-to-end p50", "ms"),
        Figure("everything", "p99_ms", "End-to-end p99", "ms"),
        Figure("replicated", "mb_s", "Replicated 64 KB batches", "MB/s"),
        Figure("replicated", "cpu", "Their CPU", "s/GB"),
    ],
    "large": [
        Figure("large", "mb_s", "A burst of 64 KB batches to 8 partitions", "MB/s"),
        Figure("large", "stored_mb_s", "Until stored", "MB/s"),
        Figure("large", "cpu", "Their CPU", "s/GB"),
        Figure("many", "mb_s", "A burst of 64 KB batches to 500 partitions", "MB/s", True),
        Figure("many", "stored_mb_s", "Until stored", "MB/s"),
        Figure("many", "bytes_per_byte", "Written per byte", "bytes"),
        Figure("quiet", "p99_ms", "A quiet client beside 32 producers, p99", "ms"),
        Figure("quiet", "bulk_mb_s", "Those producers", "MB/s"),
    ],
    "small": [
        Figure("small", "records_s", "100-byte records to 500 partitions", "records/s", True),
        Figure("small", "cpu_us", "Their CPU", PER_MILLION),
        Figure("synced", "records_s", "4 KB batches, with Kafka syncing too", "records/s"),
        Figure("transactions", "per_s", "Transactions of 256 producers", "1/s"),
        Figure("latency", "p50_ms", "2,000 records a second, end-to-end p50", "ms"),
        Figure("latency", "p99_ms", "Their p99", "ms"),
    ],
    "reading": [
        Figure("large", "read_mb_s", "First read of new records", "MB/s"),
        Figure("readers", "mb_s_1", "One consumer of cached records", "MB/s"),
        Figure("readers", "mb_s_3", "Three consumers", "MB/s"),
        Figure("readers", "cpu_3", "Their CPU", "s/GB"),
        Figure("readers-bbr", "mb_s_3", "Three consumers with BBR", "MB/s"),
        Figure("backlog", "mb_s", "kcat reads a backlog", "MB/s"),
        Figure("backlog", "lookup_us", "CPU of a lookup by time", "µs/partition"),
    ],
    "volume": [
        Figure("gp3-java", "mb_s", "Java's defaults to 100 partitions, stored", "MB/s"),
        Figure("gp3-java", "bytes_per_byte", "Written per byte", "bytes"),
        Figure("gp3-steady", "p50_ms", "Produce latency on a modelled cloud volume, p50", "ms", True),
        Figure("gp3-steady", "p99_ms", "Its p99", "ms"),
    ],
    "recovery": [
        Figure("start", "start_ms", "Start to first acknowledged record", "ms", True),
        Figure("start", "rss_mib", "Idle memory (RSS)", "MiB", True),
        Figure("start", "restart_ms", "Restart after kill -9", "ms"),
        Figure("failover", "longest_ms", "A producer's wait when one of three nodes is killed", "ms", True),
    ],
}
ALONE = {
    "volume-alone": [
        Figure("gp3-full", "mb_s", "16 KB batches to 100 partitions, 16 MB in flight", "MB/s"),
        Figure("slow-disk", "longest_ms", "A disk turns slow: the longest wait", "ms"),
        Figure("slow-disk", "p99_ms", "p99 from 3 s afterwards", "ms"),
    ],
    "commands": [
        Figure("commands", "consume_s", "`ottla consume` of the backlog", "s"),
        Figure("commands", "kcat_consume_s", "kcat consuming", "s"),
        Figure("commands", "produce_cpu", "Broker CPU for `ottla produce` of it", "s"),
        Figure("commands", "kcat_produce_cpu", "For kcat producing", "s"),
        Figure("sandbox", "ready_ms_1", "`ottla sandbox` is ready", "ms"),
        Figure("sandbox", "record_ms_1", "A group has its first record", "ms"),
        Figure("sandbox", "ready_ms_3", "Three nodes are ready", "ms"),
        Figure("sandbox", "record_ms_3", "A group has their first record", "ms"),
    ],
    "backup": [
        Figure("backup", "listing_s", "A record waits for its restore point while 1,000 pages are listed", "s"),
        Figure("backup", "replacing_s", "The same while a 60 MB copy is replaced over 1 MB/s", "s"),
        Figure("backup", "upload_mb_s", "Uploads of 8 shards with 1 GiB, at 90 MB/s a connection", "MB/s"),
        Figure("backup", "uploads_per_byte", "Uploads of each byte of 32 slow partitions, with erasures", "times"),
        Figure("backup", "idle_dollars", "Requests of three idle nodes", "$/month"),
    ],
}
DISK = Figure("disk", "mb_s", "The disk alone", "MB/s")
COMPARED = [figure for table in BESIDE_KAFKA.values() for figure in table]
ALL = [*COMPARED, *(figure for table in ALONE.values() for figure in table), DISK]
HEADLINES = [figure for figure in COMPARED if figure.is_headline]
