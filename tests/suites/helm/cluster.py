# SPDX-License-Identifier: Apache-2.0
"""A complete Kubernetes cluster: a control plane with CoreDNS, three nodes in three zones, and a node for clients.

Each machine (machine.sh) has its own namespaces and cgroups. Their network has no link to the host's, so the thread
that enters the cluster joins that network, and with it every thread and program that it starts later.
"""

import contextlib
import ctypes
import json
import os
import pathlib
import secrets
import ssl
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

from tests.support.harness import run, wait_until

SERVER = "https://10.200.0.1:6443"
NODES = 4
TIMEOUT_SECONDS = 600
VOLUMES_PER_NODE = 50
# The cluster's DNS has no cache for names in these namespaces.
UNCACHED_NAMESPACES = [f"test-{number}" for number in range(60)]
CGROUPS = pathlib.Path("/sys/fs/cgroup")
CLONE_NEWNET = 0x40000000


def wait_slowly(condition):
    """A look at the cluster costs the API server's time."""
    wait_until(lambda: time.sleep(1) or condition(), TIMEOUT_SECONDS)


def own_cgroups():
    """The folder of this process in each hierarchy of cgroup v1, by its mount option."""
    rows = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    return {option: CGROUPS / option.removeprefix("name=") / path[1:] for _, option, path in rows if option}


def remove_cgroup(top):
    def is_removed():
        with contextlib.suppress(OSError):
            for folder, _, _ in os.walk(top, topdown=False):
                os.rmdir(folder)
        return not top.exists()

    wait_until(is_removed, 120)


class Cluster(contextlib.ExitStack):
    """`write_images(path)` writes the archive that every node imports."""

    def __init__(self, write_images):
        super().__init__()
        self.write_images, self.pids = write_images, []

    def __enter__(self):
        super().__enter__()
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start()
            on_failure.pop_all()
        return self

    def start(self):
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="ottla-kube-")))
        self.folder.chmod(0o755)
        self.write_images(self.folder / "images.tar")
        self.write_credentials()
        for number in range(NODES + 1):
            self.start_machine(number)
        self.join_network()
        for number in range(1, NODES + 1):
            run("ip", "link", "add", f"node{number}", "type", "veth", "peer", "eth0", "netns", str(self.pids[number]))
            run("ip", "link", "set", f"node{number}", "master", "bridge", "up")
            run("ip", "route", "add", f"10.201.{number}.0/24", "via", f"10.200.0.1{number}")
        wait_slowly(self.is_ready)
        self.create_volumes()

    def write_credentials(self):
        key, certificate, token = self.folder / "key.pem", self.folder / "certificate.pem", secrets.token_hex(16)
        request = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes"
        names = "subjectAltName=IP:10.200.0.1,IP:10.96.0.1"
        run(*request.split(), "-addext", names, "-keyout", str(key), "-out", str(certificate))
        (self.folder / "tokens").write_text(f"{token},admin,admin,system:masters\n")
        (self.folder / "resolv.conf").write_text("nameserver 10.200.0.1\n")
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": str(certificate)}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
        }
        (self.folder / "kubeconfig").touch(0o600)
        (self.folder / "kubeconfig").write_text(json.dumps(config))

    def start_machine(self, number):
        home = self.folder / f"machine-{number}"
        home.mkdir()
        cgroups = [parent / f"{self.folder.name}-{number}" for parent in own_cgroups().values()]
        for cgroup in cgroups:
            cgroup.mkdir()
            self.callback(remove_cgroup, cgroup)
            for name in ("cpuset.cpus", "cpuset.mems"):
                if (cgroup / name).exists():
                    (cgroup / name).write_text((cgroup.parent / name).read_text())
            # Otherwise the pauses of clients would show how busy other programs keep the host.
            if (cgroup / "cpu.shares").exists():
                (cgroup / "cpu.shares").write_text("16384")
        enter = "".join(f"echo $$ >{cgroup}/cgroup.procs; " for cgroup in cgroups) + 'exec "$@"'
        unshare = "setpriv --pdeathsig KILL unshare --net --mount --pid --cgroup --uts --ipc --mount-proc --kill-child"
        script = pathlib.Path(__file__).with_name("machine.sh")
        environment = {
            "PATH": os.environ["PATH"],
            "KUBECONFIG": str(self.folder / "kubeconfig"),
            "CONTROLLERS": " ".join(own_cgroups()),
            "NODES": str(NODES),
            "UNCACHED_NAMESPACES": " ".join(UNCACHED_NAMESPACES),
        }
        with open(home / "machine.log", "wb") as log:
            command = ["bash", "-ec", enter, "-", *unshare.split(), script, self.folder, str(number)]
            process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)
        wait_until(lambda: (home / "isolated").exists() or process.poll() is not None)
        assert process.poll() is None, (home / "machine.log").read_text()
        self.pids.append(process.pid)

    def join_network(self):
        with open(f"/proc/{self.pids[0]}/ns/net", "rb") as network:
            assert ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET) == 0
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            del os.environ[name]
        os.environ["KUBECONFIG"] = str(self.folder / "kubeconfig")
        for name in ("KUBECACHEDIR", "HELM_CACHE_HOME", "HELM_CONFIG_HOME"):
            os.environ[name] = str(self.folder / name.lower())
        self.token = (self.folder / "tokens").read_text().split(",")[0]
        self.tls = ssl.create_default_context(cafile=self.folder / "certificate.pem")

    def is_ready(self):
        with contextlib.suppress(OSError):
            nodes = self.request("GET", "/api/v1/nodes")["items"]
            return sum(map(is_ready, nodes)) == NODES
        return False

    def create_volumes(self):
        default = {"storageclass.kubernetes.io/is-default-class": "true"}
        storage_class = {
            "metadata": {"name": "local", "annotations": default},
            "provisioner": "kubernetes.io/no-provisioner",
            "volumeBindingMode": "WaitForFirstConsumer",
        }
        self.request("POST", "/apis/storage.k8s.io/v1/storageclasses", storage_class)
        for number in range(1, NODES):
            on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [f"machine-{number}"]}
            for index in range(VOLUMES_PER_NODE):
                path = self.folder / f"machine-{number}/volume-{index}"
                (path / "lost+found").mkdir(0o700, parents=True)
                spec = {
                    "capacity": {"storage": "100Gi"},
                    "accessModes": ["ReadWriteOnce"],
                    "storageClassName": "local",
                    "local": {"path": str(path)},
                    "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
                }
                volume = {"metadata": {"name": f"volume-{number}-{index}"}, "spec": spec}
                self.request("POST", "/api/v1/persistentvolumes", volume)

    @contextlib.contextmanager
    def dead(self, machine):
        """Nothing reaches or leaves this machine."""
        link = machine.replace("machine-", "node")
        run("ip", "link", "set", link, "nomaster")
        try:
            yield
        finally:
            run("ip", "link", "set", link, "master", "bridge")

    def run_on(self, machine, *words):
        """Runs a program in the network of a node."""
        return run("nsenter", "--net", "--target", str(self.pids[int(machine.removeprefix("machine-"))]), *words)

    def request(self, method, path, body=None):
        """Returns JSON as an object and other content as text; None if the object does not exist."""
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(SERVER + path, data, headers, method=method)
        opener = urllib.request.build_opener(urllib.request.HTTPSHandler(context=self.tls))
        try:
            with opener.open(request, timeout=60) as page:
                return json.load(page) if page.headers.get_content_subtype() == "json" else page.read().decode()
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return None


def is_ready(pod_or_node):
    conditions = pod_or_node["status"].get("conditions", [])
    return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)
