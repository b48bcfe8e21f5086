# SPDX-License-Identifier: Apache-2.0
"""A stand-in for the scheduler, the kubelets, DNS and storage, which runs each pod as a Docker container.

A container gets its pod's command, environment, volumes, user, read-only root and DNS name, and a new address at every
start. Its probes are requested, and the results reported. A claim is a folder that lives as long as the claim.
"""

import base64
import contextlib
import dataclasses
import datetime
import http.client
import os
import re
import subprocess
import threading
import time
import traceback

from harness import run

NETWORK, SUBNET = "ottla-helm", "10.73"
ZONES = {"machine-0": "zone-a", "machine-1": "zone-b", "machine-2": "zone-c"}
HOST_IP = "127.0.0.1"
RESTART_DELAY_SECONDS = 2


@dataclasses.dataclass
class Container:
    process: subprocess.Popen
    name: str
    address: str
    started: float
    is_stopping: bool = False
    status: dict = None


def probe(address, container, name):
    """Whether the container's HTTP probe of that name succeeds."""
    request = container[name]["httpGet"]
    port = next(port["containerPort"] for port in container["ports"] if port["name"] == request["port"])
    with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(address, port, timeout=2)) as one:
        one.request("GET", request["path"])
        return one.getresponse().status == 200
    return False


def passes_readiness_probe(container, spec):
    """Stricter than a kubelet: one failure counts, whatever the probe's failureThreshold."""
    if "readinessProbe" not in spec:
        return True
    is_due = time.monotonic() >= container.started + spec["readinessProbe"].get("initialDelaySeconds", 0)
    return is_due and probe(container.address, spec, "readinessProbe")


def field(pod, path):
    if label := re.fullmatch(r"metadata\.labels\['(.*)'\]", path):
        return pod["metadata"]["labels"].get(label[1], "")
    return {"metadata.name": pod["metadata"]["name"], "status.hostIP": HOST_IP}[path]


class Kubelet:
    def __init__(self, plane):
        self.plane, self.request, self.folder = plane, plane.request, plane.folder
        self.containers = {}  # by the pod's uid
        self.unschedulable = set()  # names of pods
        self.starts = []  # for each start of a broker: its pod's name, and the names of the ready pods
        self.used_addresses = 0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.loop)

    def __enter__(self):
        # Internal, so that Docker forwards no DNS query. Other containers get addresses from the upper half.
        run(
            "docker",
            "network",
            "create",
            "--internal",
            "--subnet",
            f"{SUBNET}.0.0/16",
            "--ip-range",
            f"{SUBNET}.128.0/17",
            "--gateway",
            f"{SUBNET}.0.1",
            NETWORK,
        )
        for name, zone in ZONES.items():
            labels = {"topology.kubernetes.io/zone": zone}
            self.request("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}})
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()
        for container in self.containers.values():
            run("docker", "rm", "-fv", container.name, check=False)
            container.process.wait()
        run("docker", "network", "rm", NETWORK)

    def loop(self):
        while not self.ended.wait(0.3):
            try:
                pods = self.request("GET", "/api/v1/pods")["items"]
                for pod in pods:
                    self.sync(pod, pods)
            except (OSError, AssertionError) as error:
                if getattr(error, "code", None) != http.HTTPStatus.CONFLICT:  # The pod has changed since the list.
                    traceback.print_exc(limit=-1)

    def next_address(self):
        return f"{SUBNET}.{self.used_addresses // 250}.{self.used_addresses % 250 + 2}"

    def get(self, pod, kind, name):
        return self.request("GET", f"/api/v1/namespaces/{pod['metadata']['namespace']}/{kind}/{name}")

    def log(self, namespace, name):
        """Of all containers that pods of this name have had."""
        path = self.folder / f"{namespace}.{name}.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def sync(self, pod, pods):
        meta = pod["metadata"]
        path = f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}"
        container = self.containers.get(meta["uid"])
        code = container.process.poll() if container else None
        if "deletionTimestamp" in meta:
            if container is None or code is not None:
                self.request("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": meta["uid"]}})
            elif not container.is_stopping:
                signal = "TERM" if "hostname" in pod["spec"] else "KILL"
                container.is_stopping = run("docker", "kill", "-s", signal, container.name, check=False).returncode == 0
            elif time.time() > datetime.datetime.fromisoformat(meta["deletionTimestamp"]).timestamp():
                run("docker", "kill", container.name, check=False)  # The grace period is over.
        elif "nodeName" not in pod["spec"]:
            if meta["name"] not in self.unschedulable:
                ordinal = int(meta["labels"].get("apps.kubernetes.io/pod-index", 0))
                target = {"kind": "Node", "name": list(ZONES)[ordinal % len(ZONES)]}
                self.request("POST", f"{path}/binding", {"metadata": {"name": meta["name"]}, "target": target})
        elif code == 0 and pod["spec"]["restartPolicy"] != "Always":
            self.report(pod, path, container, "Succeeded", False)
        elif container is None or (code is not None and time.monotonic() > container.started + RESTART_DELAY_SECONDS):
            self.start(pod, pods)
        else:
            self.volumes(pod)  # Changes of Secrets and ConfigMaps reach running pods.
            is_ready = code is None and passes_readiness_probe(container, pod["spec"]["containers"][0])
            self.report(pod, path, container, "Running", is_ready)

    def report(self, pod, path, container, phase, is_ready):
        if container.status != (phase, is_ready):
            now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            conditions = [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}]
            status = {
                "phase": phase,
                "conditions": conditions,
                "podIP": container.address,
                "podIPs": [{"ip": container.address}],
            }
            self.request("PATCH", f"{path}/status", {"metadata": {"uid": pod["metadata"]["uid"]}, "status": status})
            container.status = (phase, is_ready)

    def environment(self, pod, container):
        variables = {}
        for source in container.get("envFrom", []):
            found = self.get(pod, "configmaps", source["configMapRef"]["name"])
            assert found or source["configMapRef"].get("optional")
            variables |= (found or {}).get("data", {})
        for one in container.get("env", []):
            source = one.get("valueFrom")
            variables[one["name"]] = field(pod, source["fieldRef"]["fieldPath"]) if source else one.get("value", "")
        return variables

    def volumes(self, pod):
        folders = {}
        for volume in pod["spec"].get("volumes", []):
            owner, files = pod, {}
            if claim := volume.get("persistentVolumeClaim"):
                owner = self.get(pod, "persistentvolumeclaims", claim["claimName"])
            elif source := volume.get("configMap"):
                found = self.get(pod, "configmaps", source["name"]) or {"data": {}}
                files = {name: text.encode() for name, text in found["data"].items()}
            elif source := volume.get("secret"):
                found = self.get(pod, "secrets", source["secretName"])
                files = {name: base64.b64decode(text) for name, text in found["data"].items()}
            assert owner, f"the claim of {pod['metadata']['name']} does not exist yet"
            folder = folders[volume["name"]] = self.folder / f"{owner['metadata']['uid']}.{volume['name']}"
            if not folder.exists():
                folder.mkdir()
                os.chown(folder, 0, pod["spec"]["securityContext"]["fsGroup"])
                folder.chmod(0o2775)
                if claim:
                    (folder / "lost+found").mkdir(0o700)
            for name, content in files.items():
                if not (folder / name).exists() or (folder / name).read_bytes() != content:
                    (folder / ".new").write_bytes(content)
                    (folder / ".new").chmod(0o644)
                    (folder / ".new").rename(folder / name)
        return folders

    def start(self, pod, pods):
        meta, spec = pod["metadata"], pod["spec"]
        (container,) = spec["containers"]
        address, user = self.next_address(), spec["securityContext"]
        self.used_addresses += 1
        name = f"{NETWORK}-{address}"
        words = [
            "docker",
            "run",
            "--rm",
            "--name",
            name,
            "--network",
            NETWORK,
            "--ip",
            address,
            "--no-healthcheck",
            "--user",
            f"{user['runAsUser']}:{user['runAsGroup']}",
            "--cap-drop",
            "ALL",
            "--read-only",
            "--security-opt",
            "no-new-privileges",
            "--entrypoint",
            container["command"][0],
        ]
        if "hostname" in spec:
            dns_name = f"{spec['hostname']}.{spec['subdomain']}.{meta['namespace']}.svc.cluster.local"
            words += ["--hostname", spec["hostname"], "--network-alias", dns_name]
            self.starts.append((meta["name"], {one["metadata"]["name"] for one in pods if is_ready(one)}))
        for variable, value in self.environment(pod, container).items():
            words += ["--env", f"{variable}={value}"]
        folders = self.volumes(pod)
        for mount in container.get("volumeMounts", []):
            mode = "ro" if mount.get("readOnly") else "rw"
            words += ["--volume", f"{folders[mount['name']]}:{mount['mountPath']}:{mode}"]
        with open(self.folder / f"{meta['namespace']}.{meta['name']}.log", "ab") as log:
            process = subprocess.Popen([*words, container["image"], *container["command"][1:]], stdout=log, stderr=log)
        self.containers[meta["uid"]] = Container(process, name, address, time.monotonic())


def is_ready(pod):
    conditions = pod["status"].get("conditions", [])
    is_reported = any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)
    return is_reported and "deletionTimestamp" not in pod["metadata"]
