# SPDX-License-Identifier: Apache-2.0
"""What the tests of the chart share: the cluster, its images, and a release named ottla in a namespace of its own."""

import contextlib
import itertools
import json
import pathlib
import re
import tempfile
import time
import unittest
import urllib.error

import images
import traffic
from cluster import TIMEOUT_SECONDS, UNCACHED_NAMESPACES, Cluster, is_ready, wait_slowly
from tests.suites.upgrade import old_release
from tests.support.harness import OTTLA, run

CHART = str(images.ROOT / "packaging/helm/ottla")
REPOSITORY = "registry.test/ottla"
VERSION = run(OTTLA, "version").stdout.decode().split()[1]
OLD_VERSION = list(old_release.COMMITS)[-1]
PODS = ["ottla-0", "ottla-1", "ottla-2"]
# A client that tries a stale address waits at least this long.
STALL_SECONDS = 10
SECURE = {
    "tls": {"secretName": "tls", "nodePrincipal": "CN=ottla-node"},
    "auth": {"usersSecretName": "users", "acls": True},
}


@contextlib.contextmanager
def start_cluster(cache):
    programs = {
        OTTLA: [f"{REPOSITORY}:{VERSION}"],
        old_release.program(OLD_VERSION): [f"{REPOSITORY}:{OLD_VERSION}"],
    }
    base, jars = images.base_layer(cache), traffic.prepare()
    with Cluster(lambda path: images.write_archive(path, base, programs)) as Release.cluster:
        traffic.install(Release.cluster, jars)
        yield


def helm(*words, values=None, check=True):
    given = json.dumps({"image": {"repository": REPOSITORY}} | (values or {})).encode()
    return run("helm", *words, "--values", "-", stdin=given, check=check, timeout=2 * TIMEOUT_SECONDS)


class Release(unittest.TestCase):
    cluster: Cluster
    # Otherwise the cluster's DNS has no cache for the release, and the chart is told so.
    has_dns_cache = False
    numbers = itertools.count()
    wait = staticmethod(wait_slowly)

    def new_namespace(self):
        number = next(self.numbers)
        return f"cached-{number}" if self.has_dns_cache else UNCACHED_NAMESPACES[number]

    def setUp(self):
        self.namespace = self.new_namespace()
        self.values = {"resources": {"requests": {"cpu": "50m"}, "limits": {"memory": "512Mi"}}}
        if not self.has_dns_cache:
            self.values |= {"dnsCacheSeconds": 0, "clientDnsCacheSeconds": 0}
        self.domain = f"ottla-headless.{self.namespace}.svc.cluster.local"
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.cluster.request("POST", "/api/v1/namespaces", {"metadata": {"name": self.namespace, "labels": labels}})
        self.addCleanup(self.remove)

    def remove(self):
        if not self._outcome.result.wasSuccessful():
            listing = self.kubectl("get", "pods,events", "-o", "wide").stdout.decode()
            logs = [f"---- {name}\n" + "\n".join(self.log(name).splitlines()[-25:]) for name in self.pods()]
            print(f"==== {self.id()}", listing[:1500], listing[-3000:], *logs, sep="\n", flush=True)
        self.kubectl("delete", "statefulsets,jobs,services,pods", "--all", "--grace-period=1", "--wait=false")

    def kubectl(self, *words, **options):
        return run("kubectl", "--namespace", self.namespace, *words, **{"timeout": TIMEOUT_SECONDS} | options)

    def helm(self, *words, check=True):
        """Without values."""
        return run("helm", *words, "--namespace", self.namespace, check=check, timeout=2 * TIMEOUT_SECONDS)

    def deploy(self, *words, check=True, chart=CHART, **values):
        """Keeps the values for the next call, unless it fails."""
        options = ["--namespace", self.namespace, f"--timeout={TIMEOUT_SECONDS}s", *words]
        given = self.values | values
        if chart != CHART:
            given.pop("clientDnsCacheSeconds", None)  # The old chart's schema lacks it.
        done = helm("upgrade", "--install", "ottla", chart, *options, values=given, check=check)
        if done.returncode == 0:
            self.values |= values
        return done

    def old_chart(self):
        git = ["git", "-c", "safe.directory=*", "-C", str(images.ROOT)]
        archive = run(*git, "archive", old_release.COMMITS[OLD_VERSION], "packaging/helm")
        run("tar", "-x", "-C", str(self.folder), stdin=archive.stdout)
        return str(self.folder / "packaging/helm/ottla")

    def refusal(self, *words, **values):
        """What an upgrade that fails says, or its check. It must have changed no pod and no ConfigMap."""

        def state():
            files = {one["metadata"]["name"]: one.get("data") for one in self.get("configmaps")["items"]}
            return files, (self.get("statefulsets/ottla", "apis/apps/v1") or {}).get("spec")

        before = state()
        done = self.deploy(*words, check=False, **values)
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(state(), before)
        return done.stderr.decode() + self.log("ottla-upgrade-check")

    def refused_rollback(self, *words):
        """What the check of a rollback to the first revision says. The rollback is then ended as the manual says."""
        uids = self.uids()
        self.assertNotEqual(self.helm("rollback", "ottla", "1", *words, check=False).returncode, 0)
        said, history = self.log("ottla-rollback-check"), json.loads(self.helm("history", "ottla", "-o", "json").stdout)
        (deployed,) = (one["revision"] for one in history if one["status"] == "deployed")
        self.helm("rollback", "ottla", str(deployed), "--no-hooks")
        self.assertEqual(self.uids(), uids)
        return said

    def get(self, path, api="api/v1"):
        return self.cluster.request("GET", f"/{api}/namespaces/{self.namespace}/{path}")

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.get("pods")["items"]}

    def brokers(self):
        return {name: pod for name, pod in self.pods().items() if re.fullmatch(r"ottla-\d", name)}

    def uids(self):
        return {name: pod["metadata"]["uid"] for name, pod in self.brokers().items()}

    def address(self, name):
        return self.pods()[name]["status"]["podIP"]

    def ready(self):
        pods = self.brokers().items()
        return sorted(name for name, pod in pods if is_ready(pod) and "deletionTimestamp" not in pod["metadata"])

    def wait_ready(self, names=PODS):
        self.wait(lambda: self.ready() == names)

    def is_updated(self):
        current = self.get("statefulsets/ottla", "apis/apps/v1")
        status, replicas = current["status"], current["spec"]["replicas"]
        is_seen = status.get("observedGeneration") == current["metadata"]["generation"]
        return is_seen and status.get("updatedReplicas") == status["replicas"] == replicas == len(self.ready())

    def wait_updated(self):
        """Meanwhile at most one pod is down. One that is being deleted may still serve."""

        def is_done():
            up = [name for name, pod in self.brokers().items() if is_ready(pod)]
            self.assertGreaterEqual(len(up), self.values.get("replicas", 3) - 1, "two pods are down")
            return self.is_updated()

        self.wait(is_done)

    def endpoints(self):
        """The pods to which the bootstrap Service leads."""
        slices = self.get("endpointslices?labelSelector=kubernetes.io/service-name=ottla", "apis/discovery.k8s.io/v1")
        found = [one for item in slices["items"] for one in item["endpoints"] or []]
        return sorted(one["targetRef"]["name"] for one in found if one["conditions"]["ready"])

    def log(self, name, previous=False):
        with contextlib.suppress(urllib.error.HTTPError):
            return self.get(f"pods/{name}/log?previous={str(previous).lower()}") or ""
        return ""

    def wait_logged(self, name, text):
        self.wait(lambda: text in self.log(name))

    def output_in(self, pod, command):
        """Whether or not the command fails."""
        return self.kubectl("exec", pod, "--", *command.split(), check=False).stdout.decode()

    def ottla(self, *words, pod="ottla-0", **options):
        """As the chart's notes say."""
        login = ["--command-config", "/mnt/shared/config/node-client.properties"]
        server = ["--bootstrap-server", f"{pod}.{self.domain}:9095"]
        options.setdefault("stdin", b"")
        return self.kubectl("exec", "-i", pod, "--", "ottla", *words, *server, *login, **options)

    def write(self, *options):
        self.ottla("topic", "create", "orders", "--partitions", "3", *options)
        self.records = sorted(str(number).encode() for number in range(600))
        for partition in range(3):
            self.ottla("produce", "orders", "--partition", str(partition), stdin=b"\n".join(self.records[partition::3]))

    def assert_complete(self):
        self.ottla("topic", "elect-leaders", check=False)
        read = self.ottla("consume", "orders", "--from-beginning", "--max-messages", str(len(self.records))).stdout
        self.assertEqual(sorted(read.split()), self.records)

    def start_traffic(self, settings=None, suffix=""):
        for client in traffic.CLIENTS:
            self.ottla("topic", "create", client + suffix, "--partitions", "6")
        clients = traffic.Traffic(
            self.cluster, f"ottla.{self.namespace}.svc.cluster.local:9092", settings or {}, suffix
        )
        self.addCleanup(clients.remove)
        return clients

    def assert_no_stall(self, clients, event):
        self.assertLess(clients.report(event), STALL_SECONDS, event)

    def delete_pods(self, *names, options=()):
        """kubectl's own wait can miss a pod that has been replaced under the same name, and then never ends."""
        old = {self.uids()[name] for name in names}
        self.kubectl("delete", "pods", "--wait=false", *names, *options)
        self.wait(lambda: old.isdisjoint(self.uids().values()))

    def lose_volumes(self, *names):
        self.kubectl("delete", "--wait=false", "pvc", *(f"data-{name}" for name in names))
        self.delete_pods(*names)

    def kill_container(self, name):
        """The node stops, and the kubelet starts it again in the same pod."""

        def restarts():
            return self.pods()[name]["status"]["containerStatuses"][0]["restartCount"]

        before = restarts()
        self.kubectl("exec", name, "--", "bash", "-c", "kill 1", check=False)
        self.wait(lambda: restarts() > before)

    def evict(self, name, dry_run=False):
        """Whether the disruption budget allows it."""
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        path = f"/api/v1/namespaces/{self.namespace}/pods/{name}/eviction{'?dryRun=All' * dry_run}"
        try:
            self.cluster.request("POST", path, eviction)
        except urllib.error.HTTPError as error:
            self.assertEqual(error.code, 429)
            return False
        return True

    @contextlib.contextmanager
    def at_most(self, count):
        """Meanwhile no broker's pod is created beyond this number."""
        self.kubectl("create", "quota", "pods", f"--hard=pods={count}", "--scopes=NotTerminating")
        self.wait(lambda: "used" in self.get("resourcequotas/pods")["status"])
        yield
        self.kubectl("delete", "quota", "pods")
        # Any change ends the backoff of the StatefulSet's controller.
        self.kubectl("annotate", "statefulset", "ottla", "--overwrite", f"test/woken={time.time()}")

    def put_secret(self, name, **files):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": files}
        self.kubectl("apply", "-f", "-", stdin=json.dumps(secret).encode())

    def issue_certificate(self, serial, secret="tls", domain=None):
        new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split()
        ca, ca_key, crt, key = (str(self.folder / name) for name in ("ca.crt", "ca.key", "tls.crt", "tls.key"))
        if serial == 1:
            run(*new, "-subj", "/CN=ca", "-keyout", ca_key, "-out", ca)
        names = f"subjectAltName=DNS:*.{domain or self.domain},DNS:ottla.{self.namespace}.svc.cluster.local"
        signed = ["-CA", ca, "-CAkey", ca_key, "-set_serial", str(serial), "-days", "90"]
        extensions = ["-addext", "basicConstraints=CA:FALSE", "-addext", names]
        run(*new, "-subj", "/CN=ottla-node", *signed, *extensions, "-keyout", key, "-out", crt)
        self.put_secret(secret, **{name: (self.folder / name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")})
