# SPDX-License-Identifier: Apache-2.0
"""A Java and a librdkafka client in pods, which produce and consume until they are stopped, and what they report."""

import os
import pathlib
import shutil
import sys
import tempfile

from cluster import wait_slowly
from tests.suites.cluster import librdkafka
from tests.support.harness import run

HERE = pathlib.Path(__file__).resolve().parent
CLIENTS = ("java", "librdkafka")


def prepare():
    """Fetches the clients, which is impossible inside the cluster's network. Returns the Java client's jars."""
    kafka = str(HERE.parents[1] / "support/kafka/kafka.sh")
    run(kafka, "install", timeout=1800)
    jars = pathlib.Path(run(kafka, "jars").stdout.decode().strip())
    return [*jars.glob("kafka-clients-*.jar"), *jars.glob("slf4j-api-*.jar")]


def install(cluster, jars):
    folder = cluster.folder / "clients"
    folder.mkdir()
    for file in (*jars, HERE / "traffic_client.py"):
        shutil.copy(file, folder)
    run("javac", "-J-XX:TieredStopAtLevel=1", "-cp", f"{folder}/*", "-d", str(folder), str(HERE / "Traffic.java"))
    cluster.request("POST", "/api/v1/namespaces", {"metadata": {"name": "clients"}})
    wait_slowly(lambda: cluster.request("GET", "/api/v1/namespaces/clients/serviceaccounts/default"))


class Traffic:
    """Each client has the topic of its own name, with `suffix`. `settings` has more settings for each, as KEY=VALUE."""

    def __init__(self, cluster, bootstrap, settings, suffix):
        self.cluster, self.settings, self.suffix = cluster, settings, suffix
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=cluster.folder / "clients"))
        self.seen = dict.fromkeys(CLIENTS, 0)
        self.pod = "/api/v1/namespaces/clients/pods/" + self.start_pod(bootstrap)
        wait_slowly(lambda: all(self.is_flowing(client) for client in CLIENTS))
        self.pauses()

    def start_pod(self, bootstrap):
        """The containers get Java and Python from the machine."""
        java, programs = pathlib.Path(shutil.which("java")).resolve(), self.folder.parent
        commands = {
            "java": f"{java} -Xmx96m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '{programs}/*:{programs}' Traffic",
            "librdkafka": f"env PYTHONPATH={librdkafka.FOLDER} {sys.executable} {programs}/traffic_client.py",
        }
        paths = ["/usr", *map(str, pathlib.Path("/etc").glob("java*")), str(librdkafka.FOLDER), str(programs)]
        containers = []
        for client, command in commands.items():
            words = f"{bootstrap} {client}{self.suffix} {self.folder}/stop {self.settings.get(client, '')}"
            containers.append(
                {
                    "name": client,
                    "image": "registry.test/sandbox:1",
                    "command": ["/bin/sh", "-c", f"exec {command} {words} >{self.folder}/{client}"],
                    "resources": {"requests": {"cpu": "50m"}},
                    "volumeMounts": [
                        {"name": f"v{number}", "mountPath": path, "readOnly": path != str(programs)}
                        for number, path in enumerate(paths)
                    ],
                }
            )
        spec = {
            "nodeName": "machine-4",
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "containers": containers,
            "volumes": [{"name": f"v{number}", "hostPath": {"path": path}} for number, path in enumerate(paths)],
        }
        pod = {"metadata": {"generateName": "traffic-"}, "spec": spec}
        return self.cluster.request("POST", "/api/v1/namespaces/clients/pods", pod)["metadata"]["name"]

    def events(self, client):
        path = self.folder / client
        return [line.split(" ", 3) for line in path.read_text().split("\n")[:-1]] if path.exists() else []

    def is_flowing(self, client):
        """The newest record of every partition was read without a stall."""
        reads = [event for event in self.events(client)[self.seen[client] :] if event[0] == "read"][-12:]
        return len({int(event[1]) % 6 for event in reads}) == 6 and all(float(event[2]) < 5 for event in reads)

    def pauses(self):
        """The longest times from a send to its acknowledgement and to the consumer, since the last call."""
        first, self.seen = self.seen, {client: len(self.events(client)) for client in CLIENTS}
        wait_slowly(lambda: all(self.is_flowing(client) for client in CLIENTS))
        longest = {}
        for client in CLIENTS:
            events = self.events(client)
            self.seen[client] = len(events)
            for kind in ("write", "read"):
                longest[f"{client} {kind}"] = max(float(one[2]) for one in events[first[client] :] if one[0] == kind)
        return longest

    def report(self, event):
        """Prints the pauses, and returns the longest."""
        pauses = self.pauses()
        figures = ", ".join(f"{name} {seconds:.1f} s" for name, seconds in pauses.items())
        print(f"pauses: {event}: {figures} (load {os.getloadavg()[0]:.0f})", flush=True)
        return max(pauses.values())

    def finish(self):
        """No write has failed, and every record was read, from no other offset than its acknowledged one."""
        (self.folder / "stop").touch()
        wait_slowly(lambda: self.cluster.request("GET", self.pod)["status"]["phase"] in ("Succeeded", "Failed"))
        for client in CLIENTS:
            events = self.events(client)
            assert not (errors := [one for one in events if one[0] == "error"]), f"{client}: {errors[:3]}"
            written, read = ({(one[1], one[3]) for one in events if one[0] == kind} for kind in ("write", "read"))
            assert written == read, f"{client} did not read what it wrote: {sorted(written ^ read)[:10]}"

    def remove(self):
        self.cluster.request("DELETE", self.pod)
