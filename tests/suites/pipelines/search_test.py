# SPDX-License-Identifier: Apache-2.0
"""Apache Camel polls PostgreSQL over JDBC, and rsyslog indexes the topic in OpenSearch.

Camel's producer is idempotent and is not restarted, so the topic must have each row once. rsyslog commits its offsets
periodically, so the index must have each row at least once.
"""

import json
import re
import unittest

from pipeline import PARTITIONS, ROWS_PER_STEP, Writer, http, insert, killed, row, stored, wait_for_rows
from servers import HERE, OpenSearch, Postgres
from tests.suites.clients import toolchains
from tests.support.harness import Broker, LocalCluster, cli

TOPIC = "orders"
MAX_DOCUMENTS = 1_000_000


class Camel(Broker):
    READY = re.compile(r"Apache Camel .* started in")

    def command(self):
        return [*toolchains.java(HERE / "camel", "ottla.JdbcSource"), *self.overrides]


class Rsyslog(Broker):
    READY = re.compile(r"origin software=.* start")

    def command(self):
        toolchains.install("rsyslog-kafka", "rsyslog-elasticsearch")
        variables = [f"PWD={self.directory}", *self.overrides]
        return ["env", *variables, "/usr/sbin/rsyslogd", "-n", "-iNONE", "-f", HERE / "rsyslog.conf"]


def documents(search):
    return [hit["_source"] for hit in http(search, f"GET /orders/_search?size={MAX_DOCUMENTS}")["hits"]["hits"]]


class JdbcToOpenSearch(unittest.TestCase):
    def test_every_row_is_indexed_while_each_broker_is_killed(self):
        with LocalCluster() as cluster, Postgres() as database, OpenSearch() as search:
            cli(cluster, "topic", "create", TOPIC, "--partitions", str(PARTITIONS))
            database.execute("create table orders (id int primary key, note text, sent bool default false)")
            http(search, "PUT /orders", {"settings": {"max_result_window": MAX_DOCUMENTS}})

            def arrived():
                return [one["id"] for one in documents(search)]

            with (
                Camel(f"jdbc:postgresql://{database.address}/postgres?user=postgres", cluster.address, TOPIC),
                Rsyslog(f"BOOTSTRAP={cluster.address}", f"SEARCH={search.address}"),
            ):
                with Writer(database, insert) as writer:
                    wait_for_rows(arrived, ROWS_PER_STEP)
                    for node in cluster.nodes:
                        with killed(cluster, node):
                            wait_for_rows(arrived, writer.end + ROWS_PER_STEP)
                wait_for_rows(arrived, writer.end)

                rows = [row(number) for number in range(writer.end)]
                self.assertEqual(sorted(map(json.loads, stored(cluster, TOPIC)), key=lambda one: one["id"]), rows)
                indexed = documents(search)
                self.assertEqual([one for one in indexed if one != rows[one["id"]]], [])
                print(f"{len(rows)} rows, {len(indexed) - len(rows)} repeated in the index")
