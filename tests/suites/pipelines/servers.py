# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL and OpenSearch, each on a free loopback port with a temporary directory."""

import os
import pathlib
import re
import signal
import zipfile

from tests.suites.clients import toolchains
from tests.support.harness import Broker, free_port, run

HERE = pathlib.Path(__file__).resolve().parent


def unprivileged(directory):
    """The prefix of a command that refuses to run as root. Its user becomes the owner of the directory."""
    if os.geteuid() != 0:
        return []
    run("chown", "-R", "nobody", directory)
    return ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]


class Postgres(Broker):
    READY = re.compile("ready to accept connections")

    def command(self):
        toolchains.install("postgresql")
        programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
        prefix = unprivileged(self.directory)
        options = ["--username=postgres", "--auth=trust", "--encoding=UTF8", "--no-locale", "--no-sync"]
        run(*prefix, f"{programs}/initdb", *options, self.data)
        listener = ["-h", "127.0.0.1", "-p", str(self.port), "-k", ""]
        return [*prefix, programs / "postgres", "-D", self.data, *listener, "--wal_level=logical", "--fsync=off"]

    def kill(self):
        """SIGKILL would leave its shared memory behind."""
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()
        super().kill()

    def psql(self):
        url = f"postgresql://postgres@{self.address}/postgres?client_encoding=UTF8"
        return ["psql", "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", url]

    def execute(self, statements):
        run(*self.psql(), stdin=statements.encode())


class OpenSearch(Broker):
    """The distribution without optional modules, which the OpenSearch project publishes for tests."""

    VERSION = "2.19.6"
    READY = re.compile(r"recovered \[0\] indices")

    def command(self):
        build = toolchains.build_directory(HERE)
        archive = build / f"opensearch-{self.VERSION}.zip"
        if not archive.exists():
            toolchains.install("default-jdk-headless", "maven")
            artifact = f"org.opensearch.distribution.integ-test-zip:opensearch:{self.VERSION}:zip"
            toolchains.call(
                "mvn", "-q", "-B", "dependency:copy", f"-Dartifact={artifact}", f"-DoutputDirectory={build}"
            )
        with zipfile.ZipFile(archive) as files:
            files.extractall(self.directory)
        home = pathlib.Path(self.directory, archive.stem)
        java = ["java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", f"{home}/lib/*"]
        java += [f"-Dopensearch.path.home={home}", f"-Dopensearch.path.conf={home}/config"]
        java += [f"-Djava.io.tmpdir={self.directory}", "-Djava.security.manager=allow", "-Dlog4j2.disable.jmx=true"]
        settings = ["-Enetwork.host=127.0.0.1", f"-Ehttp.port={self.port}", f"-Etransport.port={free_port()}"]
        settings += ["-Ediscovery.type=single-node", "-Ecluster.routing.allocation.disk.threshold_enabled=false"]
        return [*unprivileged(self.directory), *java, "org.opensearch.bootstrap.OpenSearch", *settings]
