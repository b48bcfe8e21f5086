# SPDX-License-Identifier: Apache-2.0
"""Static quorums whose directories Kafka 4.3 has formatted keep their feature levels and SCRAM users."""
import base64
import contextlib
import pathlib
import unittest

from tests.integration.messages import Connection
from tests.support.harness import LocalCluster, ask

# Written by Kafka 4.3.1, beside meta.properties and nothing else:
#   kafka-storage format --release-version 4.0 --add-scram 'SCRAM-SHA-256=[name=admin,password=secret]'
BOOTSTRAP = base64.b64decode("""
AAAAAAAAAAAAAABHAAAAAAKXklykACAAAAAAAAABosFRjg0AAAGiwVGODf//////////////////AAAAASoAAAAIAAAAAxYAAAAAAAAAAAAAAAAAAAAA
AAAAAQAAAQAAAAAAAp8DzhEAAAAAAAMAAAGiwVGOFAAAAaLBUY4U//////////////////8AAAAEOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AGQAA
NAAAAgEoAQwADmdyb3VwLnZlcnNpb24AAQAAQAAABAE0AQwAFHRyYW5zYWN0aW9uLnZlcnNpb24AAgAA5gEAAAYB2AEBCwAGYWRtaW4BGzFqeDJuNHVl
dm9hbTd1MjkyaWU4aDl3MzYwIRDy7Dj1cIOCmdDISarHYeIhZgk+uMRUEm1IRkpmpY99IScsWsccV2qt9dVzWb592TexXAm4fbap4H0FnPuyPo9hAAAQ
AAAAAAAAAAAAAAUAAAA/AAAAAAIFhtjbACAAAAAAAAABosFRjhUAAAGiwVGOFf//////////////////AAAAARoAAAAIAAAABAYAAAAA
""")
LEVELS = {"metadata.version": 25, "group.version": 1, "transaction.version": 2}


class KafkaFormat(unittest.TestCase):
    def start(self, voters):
        cluster = LocalCluster(voters)
        for node in cluster.nodes:
            data = pathlib.Path(node.data)
            data.mkdir()
            (data / "bootstrap.checkpoint").write_bytes(BOOTSTRAP)
            (data / "meta.properties").write_text(
                f"node.id={node.number}\ndirectory.id=PXO3dtwjoZ67QbRZhEDb{node.number}w\nversion=1\n"
                "cluster.id=4L6g3nShT-eMCtK--X86sw\n", encoding="ascii")
        return self.enterContext(cluster)

    def check(self, node):
        with contextlib.closing(Connection(node.port)) as connection:
            response = connection.succeed("ApiVersions", 4, {"client_software_name": "t",
                                                             "client_software_version": "1"})
        self.assertEqual({one["name"]: one["max_version_level"] for one in response["finalized_features"]}, LEVELS)
        self.assertEqual([row["user"] for row in ask(node, "user", "list")], ["admin"])
        self.assertEqual([line for line in node.lines if "was empty" in line], [])

    def test_three_voters(self):
        for node in self.start(3).nodes:
            self.check(node)

    def test_one_voter(self):
        node = self.start(1).nodes[0]
        self.check(node)
        node.restart("kill")
        self.check(node)


if __name__ == "__main__":
    unittest.main(verbosity=2)
