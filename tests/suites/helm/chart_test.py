# SPDX-License-Identifier: Apache-2.0
"""The chart under real Helm and a real control plane, with its pods as containers of the project's image."""

import contextlib
import json
import pathlib
import re
import shutil
import socket
import ssl
import tempfile
import unittest
import urllib.error

import kubelet
from control_plane import ControlPlane
from harness import OTTLA, run
from local_cluster import wait_until

ROOT = pathlib.Path(__file__).resolve().parents[3]
CHART = str(ROOT / "packaging/helm/ottla")
IMAGE = "ottla-helm-test"
PODS = ["ottla-0", "ottla-1", "ottla-2"]
TIMEOUT_SECONDS = 180
SECURE = {
    "tls": {"secretName": "tls", "nodePrincipal": "CN=ottla-node"},
    "auth": {"usersSecretName": "users", "acls": True},
}


def build_image():
    with tempfile.TemporaryDirectory() as context:
        shutil.copytree(ROOT / "docker", f"{context}/docker")
        shutil.copy(ROOT / "LICENSE", context)
        run("strip", "-o", f"{context}/docker/ottla", OTTLA)
        run("docker", "build", "-q", "-t", f"{IMAGE}:test", "-f", f"{context}/docker/Dockerfile", context, timeout=900)


def setUpModule():
    global PLANE, KUBELET
    build_image()
    unittest.addModuleCleanup(run, "docker", "rmi", f"{IMAGE}:test", check=False)
    PLANE = unittest.enterModuleContext(ControlPlane())
    KUBELET = unittest.enterModuleContext(kubelet.Kubelet(PLANE))


def helm(*words, values=None, check=True):
    given = json.dumps({"image": {"repository": IMAGE, "tag": "test"}} | (values or {})).encode()
    return run("helm", *words, "--values", "-", stdin=given, check=check, timeout=2 * TIMEOUT_SECONDS)


class Rendering(unittest.TestCase):
    VARIANTS = [
        {},
        {"replicas": 1},
        {"schemaRegistry": {"enabled": True}},
        {"remoteStorage": {"location": "s3://b/p", "secretName": "s3"}, "recovery": {"restore": True}},
        {"replicas": 7, "controllers": 5, "allowNewCluster": False, "persistence": {"storageClass": "fast"}},
        SECURE | {"external": {"enabled": True}, "rack": {"kubectlImage": "kubectl"}},
        {
            "auth": {"usersSecretName": "users"},
            "image": {"pullSecrets": ["registry"]},
            "podLabels": {"team": "a"},
            "external": {
                "enabled": True,
                "type": "LoadBalancer",
                "hosts": ["a.test", "b.test", "c.test"],
                "annotations": {"dns": "{host}"},
                "loadBalancerSourceRanges": ["10.0.0.0/8"],
            },
        },
    ]

    def test_lint_and_the_api_server_accept_every_variant(self):
        run("kubectl", "create", "namespace", "strict")
        run("kubectl", "label", "namespace", "strict", "pod-security.kubernetes.io/warn=restricted")
        for values in self.VARIANTS:
            with self.subTest(values):
                helm("lint", "--strict", CHART, values=values)
                objects = helm("template", "a" * 53, CHART, "--namespace", "strict", values=values).stdout
                run(
                    "kubectl",
                    "create",
                    "--dry-run=server",
                    "--validate=strict",
                    "--warnings-as-errors",
                    "-f",
                    "-",
                    stdin=objects,
                )

    def test_the_service_account_can_be_named_annotated_or_left_to_the_user(self):
        for creates in (True, False):
            account = {"create": creates, "name": "own", "annotations": {"eks.amazonaws.com/role-arn": "arn:r"}}
            values = {"serviceAccount": account, "rack": {"kubectlImage": "kubectl"}}
            text = helm("template", "ottla", CHART, values=values).stdout.decode()
            self.assertIn('serviceAccountName: "own"', text)
            self.assertIn('{kind: ServiceAccount, name: "own"', text)
            self.assertEqual("eks.amazonaws.com/role-arn: arn:r" in text, creates)

    def test_the_service_monitor_selects_the_service_that_has_its_port(self):
        def render(template):
            values = {"serviceMonitor": {"enabled": True}, "external": {"enabled": True}}
            objects = helm("template", "ottla", CHART, "-s", f"templates/{template}.yaml", values=values).stdout
            # This converts YAML to a stream of JSON objects, without asking the server for the kind.
            text = run("kubectl", "label", "--local", "-f", "-", "x-", "-o", "json", stdin=objects).stdout.decode()
            return json.loads("[" + text.replace("}\n{", "},{") + "]")

        spec = render("servicemonitor")[0]["spec"]
        labels = spec["selector"]["matchLabels"].items()
        (service,) = [one for one in render("services") if labels <= one["metadata"]["labels"].items()]
        self.assertIn(spec["endpoints"][0]["port"], [port["name"] for port in service["spec"]["ports"]])
        self.assertEqual(service["metadata"]["labels"][spec["jobLabel"]], "ottla")

    def test_a_pod_keeps_its_instance_label_in_a_restart(self):
        text = helm("template", "ottla", CHART, values={"serviceMonitor": {"enabled": True}}).stdout.decode()
        self.assertRegex(text, r"__meta_kubernetes_pod_name\]\s+separator: /\s+targetLabel: instance\n")

    def test_the_recording_rules_are_installed_on_request(self):
        self.assertNotIn(b"PrometheusRule", helm("template", "ottla", CHART).stdout)
        text = helm("template", "ottla", CHART, values={"serviceMonitor": {"kafkaNames": True}}).stdout.decode()
        source = pathlib.Path(CHART, "files/kafka-names.yaml").read_text(encoding="utf-8")
        self.assertEqual(re.findall("record: (.*)", text), re.findall("record: (.*)", source))

    def test_the_versions_are_the_programs(self):
        version = run(OTTLA, "version").stdout.decode().split()[1]
        chart = run("helm", "show", "chart", CHART).stdout.decode()
        self.assertEqual(re.findall(r"(?m)^(?:appV|v)ersion: (.*)", chart), [version, version])

    def test_only_an_installation_allows_a_new_cluster(self):
        for words, allowed in (([], b"true"), (["--is-upgrade"], b"false")):
            objects = helm("template", "ottla", CHART, "--no-hooks", *words).stdout
            self.assertEqual(re.findall(rb'ALLOW_NEW_CLUSTER: "(\w+)"', objects), [allowed])

    def test_readiness_waits_for_dns_caches_also_with_the_values_of_an_older_chart(self):
        for values, seconds in (({}, b"30"), ({"dnsCacheSeconds": None}, b"30"), ({"dnsCacheSeconds": 0}, b"0")):
            objects = helm("template", "ottla", CHART, values=values).stdout
            self.assertEqual(re.findall(rb"initialDelaySeconds: (\d+)", objects), [seconds])

    def test_settings_keep_their_values(self):
        config = {"log.segment.bytes": 1073741824, "log.cleaner.min.cleanable.ratio": 0.25, "x": "a\\b", "y": [1, 2]}
        config |= {"z": [1000000], "log.retention.ms": str(2**63 - 1), "broker.rack": "a\rb"}
        config |= {"ottla.first.users": ["a:1", "b:2"]}
        auth = {"usersSecretName": "users", "acls": True, "superUsers": ["User:a", "b"]}
        values = {"config": config, "image": {"tag": 20261229}, "auth": auth}
        objects = helm("template", "ottla", CHART, values=values).stdout.decode()
        for line in (
            *("log.segment.bytes=1073741824", "log.cleaner.min.cleanable.ratio=0.25", r"x=a\\b", "y=1,2", "z=1000000"),
            *("log.retention.ms=9223372036854775807", r"broker.rack=a\rb", "ottla.first.users=a:1;b:2"),
            *('"ottla:20261229"', "super.users=User:ANONYMOUS;User:a;User:b"),
        ):
            self.assertIn(f" {line}\n", objects)
        self.assertNotIn("name: ZONE", objects)

    def test_mistakes_are_named(self):
        for values, named in (
            ({"replicaCount": 3}, "replicaCount"),
            ({"controllers": 2}, "controllers"),
            ({"controllers": 5}, "has 5 controllers"),
            ({"config": {"node.id": 1}}, "sets node.id itself"),
            ({"config": {"log.retention.ms": 2**63 - 1}}, "log.retention.ms: Helm rounds"),
            ({"config": {"log.retention.ms": 604, "800": None}}, "800"),
            ({"config": {"a=b": 1}}, "not the name of a setting"),
            ({"config": {"ssl.key.password": 7}}, "ssl.key.password in quotes"),
            ({"image": {"tag": 1.10}}, "image.tag"),
            ({"auth": {"acls": True}}, "auth.usersSecretName"),
            (SECURE | {"tls": {"secretName": "tls"}}, "tls.nodePrincipal"),
            ({"external": {"enabled": True, "type": "LoadBalancer"}}, "external.hosts"),
            ({"persistence": {"size": "20GB"}}, "size"),
            ({"podLabels": {"team": 1}}, "team"),
            ({"external": {"enabled": True, "type": "NodePort", "firstNodePort": 32767}}, "firstNodePort"),
        ):
            with self.subTest(values):
                self.assertIn(named, helm("template", "ottla", CHART, values=values, check=False).stderr.decode())


class Release(unittest.TestCase):
    """Each test has a release named ottla in a namespace of its own."""

    namespaces = (f"test-{number}" for number in range(100))

    def setUp(self):
        self.namespace, self.values = next(self.namespaces), {"dnsCacheSeconds": 0}
        self.domain = f"ottla-headless.{self.namespace}.svc.cluster.local"
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run("kubectl", "create", "namespace", self.namespace)
        self.addCleanup(self.remove)
        KUBELET.starts.clear()

    def remove(self):
        if not self._outcome.success:
            for name in PODS:
                print(f"---- {name}", *self.log(name).splitlines()[-25:], sep="\n")
        KUBELET.unschedulable.clear()
        self.kubectl("delete", "statefulsets,jobs", "--all")
        self.wait(lambda: not self.pods())

    def wait(self, condition):
        wait_until(condition, TIMEOUT_SECONDS)

    def kubectl(self, *words, **options):
        return run("kubectl", "--namespace", self.namespace, *words, **options)

    def deploy(self, *words, check=True, **values):
        self.values |= values
        return helm(
            "upgrade",
            "--install",
            "ottla",
            CHART,
            "--namespace",
            self.namespace,
            f"--timeout={TIMEOUT_SECONDS}s",
            *words,
            values=self.values,
            check=check,
        )

    def pods(self):
        found = PLANE.request("GET", f"/api/v1/namespaces/{self.namespace}/pods")["items"]
        return {pod["metadata"]["name"]: pod for pod in found}

    def ready(self):
        return sorted(name for name, pod in self.pods().items() if kubelet.is_ready(pod) and "wait" not in name)

    def wait_ready(self, names=PODS):
        self.wait(lambda: self.ready() == names)

    def container(self, name):
        return KUBELET.containers[self.pods()[name]["metadata"]["uid"]]

    def log(self, name):
        return KUBELET.log(self.namespace, name)

    def ottla(self, *words, pod="ottla-0", **options):
        """As the chart's notes say."""
        return run(
            "docker",
            "exec",
            "-i",
            self.container(pod).name,
            "ottla",
            *words,
            "--bootstrap-server",
            f"{pod}.{self.domain}:9095",
            "--command-config",
            "/mnt/shared/config/node-client.properties",
            **options,
        )

    def write(self, *options):
        self.ottla("topic", "create", "orders", "--partitions", "6", *options)
        self.records = sorted(str(number).encode() for number in range(600))
        for partition in range(6):
            self.ottla("produce", "orders", "--partition", str(partition), stdin=b"\n".join(self.records[partition::6]))

    def assert_complete(self):
        self.ottla("topic", "elect-leaders")
        read = self.ottla("consume", "orders", "--from-beginning", "--max-messages", str(len(self.records))).stdout
        self.assertEqual(sorted(read.split()), self.records)

    def lose_volumes(self, *names):
        self.kubectl("delete", "--wait=false", "pvc", *(f"data-{name}" for name in names))
        self.kubectl("delete", "pods", *names)

    def wait_logged(self, name, text, times=1):
        self.wait(lambda: self.log(name).count(text) >= times)

    def evict(self, name):
        """Whether the disruption budget allows it."""
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        try:
            PLANE.request("POST", f"/api/v1/namespaces/{self.namespace}/pods/{name}/eviction?dryRun=All", eviction)
        except urllib.error.HTTPError as error:
            self.assertEqual(error.code, 429)
            return False
        return True


class Operation(Release):
    def test_pods_return_with_other_addresses_and_empty_volumes(self):
        self.deploy("--wait")
        self.write()
        brokers = json.loads(self.ottla("broker", "list", "--output", "json").stdout)
        self.assertEqual([broker["rack"] for broker in brokers], list(kubelet.ZONES.values()))
        for name in PODS:
            address = self.container(name).address
            run("docker", "kill", self.container(name).name)
            self.wait(lambda name=name, address=address: self.container(name).address != address)
            self.wait_logged(name, "is ready", 2)
            self.wait_ready()
        self.kubectl("delete", "pods", *PODS)
        self.wait_ready()
        self.assert_complete()
        for name in PODS:
            self.lose_volumes(name)
            self.wait_logged(name, "from their leaders")
            self.wait_ready()
        self.assert_complete()

    def test_a_rolling_update_and_evictions_wait_for_a_pod_that_is_not_in_sync(self):
        # Docker does not respond to a query for a stopped container, so that lookup takes the resolver's 5 s.
        self.deploy("--wait", dnsCacheSeconds=12)
        self.write()
        self.wait(lambda: self.evict("ottla-0"))
        KUBELET.starts.clear()
        self.deploy(config={"num.partitions": 2})
        self.wait(lambda: len(KUBELET.starts) == 3)
        self.wait_ready()
        self.assertEqual(KUBELET.starts, [(name, set(PODS) - {name}) for name in reversed(PODS)])
        self.assert_complete()

        # The next pod to start serves, but cannot fetch from its leaders.
        KUBELET.starts.clear()
        with self.blocked(KUBELET.next_address(), 9095):
            self.deploy(config={"num.partitions": 3}, dnsCacheSeconds=0)
            self.wait_logged("ottla-2", "is ready, serving", 3)
            self.wait(lambda: not self.evict("ottla-0"))
            for _ in range(20):
                self.ottla("topic", "create", "later", "--if-not-exists")
                self.assertEqual(self.ready(), PODS[:2])
            self.assertEqual(len(KUBELET.starts), 1)
            usable = "jsonpath={.items[*].endpoints[*].conditions.ready}"
            words = ["get", "endpointslices", "-l", "kubernetes.io/service-name=ottla", "-o", usable]
            self.wait(lambda: self.kubectl(*words).stdout == b"true true true")
        self.wait(lambda: len(KUBELET.starts) == 3)
        self.wait_ready()
        self.assert_complete()

    @contextlib.contextmanager
    def blocked(self, source, port):
        """The rule is in the other pods' own networks."""
        rule = ["INPUT", "-s", source, "-p", "tcp", "--dport", str(port), "-j", "DROP"]
        inspect = ["docker", "inspect", "--format", "{{.State.Pid}}"]
        pids = run(*inspect, *(self.container(name).name for name in PODS[:2])).stdout.decode().split()
        for pid in pids:
            run("nsenter", "--net", "--target", pid, "iptables", "-A", *rule)
        yield
        for pid in pids:
            run("nsenter", "--net", "--target", pid, "iptables", "-D", *rule)

    def test_an_upgrade_restarts_no_pod_while_another_is_down(self):
        self.deploy("--wait")
        KUBELET.unschedulable.add("ottla-0")
        self.kubectl("delete", "pod", "ottla-0")
        ready = ["get", "statefulset", "ottla", "-o", "jsonpath={.status.readyReplicas}"]
        self.wait(lambda: self.kubectl(*ready).stdout == b"2")
        self.deploy(podDisruptionBudget={"enabled": False})
        self.assertIn(b"only 2 of 3 are ready", self.deploy(config={"num.partitions": 2}, check=False).stderr)
        self.deploy(restartWhileDegraded=True)

    def test_a_bad_setting_stops_one_pod_and_the_next_upgrade_repairs_it(self):
        self.deploy("--wait")
        self.write()
        self.deploy(config={"num.partitions": "many"})
        self.wait_logged("ottla-2", "num.partitions", 2)
        self.assertEqual(self.ready(), PODS[:2])
        self.deploy("--wait", config={"num.partitions": 2})
        self.wait_ready()
        self.assert_complete()

    def test_it_grows_from_one_node(self):
        self.deploy("--wait", replicas=1)
        self.write()
        self.ottla("txn", "describe", "any", check=False)  # Creates __transaction_state.
        self.assertEqual([self.min_isr("orders"), self.min_isr("__transaction_state")], [1, 1])
        self.assertIn(b"--replication-factor 3", self.deploy("--wait", replicas=3).stdout)
        self.wait_logged("ottla-0", "stored min.insync.replicas=2 for topic")
        self.wait_ready()
        self.assertEqual([self.min_isr("orders"), self.min_isr("__transaction_state")], [2, 2])
        self.ottla("topic", "reassign", "orders", "--replication-factor", "3", "--execute")
        self.assert_complete()

        # The chart's part of growing the volumes: no pod restarts, and the quorum stays as it is.
        KUBELET.starts.clear()
        self.kubectl("delete", "statefulset", "ottla", "--cascade=orphan")
        self.deploy("--wait", persistence={"size": "50Gi"})
        self.assertEqual(KUBELET.starts, [])
        self.assertIn(b"controllers cannot change", self.deploy(controllers=3, check=False).stderr)

        KUBELET.unschedulable.update(PODS[1:])
        self.kubectl("delete", "pods", *PODS[1:])
        done = self.ottla("produce", "orders", "--timeout-ms", "3000", stdin=b"x\n", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(b"min.insync.replicas", done.stderr)

    def min_isr(self, topic):
        return int(re.search(rb"min.insync.replicas +(\d)", self.ottla("config", "describe", "topic", topic).stdout)[1])


class Creation(Release):
    WAITS = "the metadata log is empty and ottla.allow.new.cluster=false"

    def assert_no_cluster(self, names):
        """These pods wait, and stay alive."""
        for name in names:
            self.wait_logged(name, self.WAITS)
            self.wait(lambda name=name: "waiting for a majority" in self.log(name).rpartition(self.WAITS)[2])
            self.assertTrue(
                kubelet.probe(self.container(name).address, self.pods()[name]["spec"]["containers"][0], "livenessProbe")
            )
        self.wait_ready([])

    def test_empty_volumes_create_a_cluster_only_at_an_installation(self):
        self.deploy()
        self.wait_ready()
        self.lose_volumes(*PODS)
        self.assert_no_cluster(PODS)
        run("helm", "uninstall", "ottla", "--namespace", self.namespace)
        self.wait(lambda: not self.pods())
        self.deploy("--wait")
        self.write()

    def test_an_upgrade_completes_an_installation_that_timed_out(self):
        KUBELET.unschedulable.add("ottla-2")
        self.assertNotEqual(self.deploy("--timeout=10s", check=False).returncode, 0)
        self.wait_logged("ottla-0", "only when all voters are running")
        self.assertEqual(self.ready(), [])
        self.kubectl("delete", "pods", *PODS)
        KUBELET.unschedulable.clear()
        self.deploy("--wait")
        self.write()

    def lose_two_volumes(self):
        self.deploy("--wait")
        self.write()
        self.kubectl("delete", "--wait=false", "pvc", "data-ottla-1", "data-ottla-2")
        KUBELET.unschedulable.update(PODS[1:])
        run("docker", "kill", *(self.container(name).name for name in PODS[1:]))
        self.kubectl("delete", "pods", *PODS[1:])
        KUBELET.unschedulable.clear()
        self.assert_no_cluster(PODS[1:])

    def test_the_quorum_is_recovered_after_two_lost_volumes(self):
        self.lose_two_volumes()
        self.deploy(recovery={"quorum": True})
        self.kubectl("delete", "pods", *PODS)
        self.wait_ready()
        self.assert_complete()

    def test_two_lost_volumes_wait_for_the_operator(self):
        self.lose_two_volumes()
        self.deploy(recovery={"votesWithoutLog": True})
        self.kubectl("delete", "pods", *PODS[1:])
        self.wait_ready()
        self.assert_complete()

    def test_a_sole_replica_is_given_up_only_by_the_operator(self):
        self.deploy("--wait")
        self.write()
        self.ottla("topic", "create", "scratch", "--partitions", "3", "--replication-factor", "1")
        self.lose_volumes("ottla-1")
        self.wait_logged("ottla-1", "the only replica of scratch")
        lost = re.search(r"ottla\.lost\.directories=(\S{22})", self.log("ottla-1"))[1]
        KUBELET.starts.clear()
        self.deploy(recovery={"lostDirectories": [lost]})
        self.wait_ready()
        self.assertEqual({name for name, _ in KUBELET.starts}, {"ottla-1"})
        self.assert_complete()


class Security(Release):
    def put_secret(self, name, **files):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": files}
        self.kubectl("apply", "-f", "-", stdin=json.dumps(secret).encode())

    def issue_certificate(self, serial):
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        ca, ca_key, crt, key = (str(self.folder / name) for name in ("ca.crt", "ca.key", "tls.crt", "tls.key"))
        if serial == 1:
            run(*new, "-subj", "/CN=ca", "-keyout", ca_key, "-out", ca)
        run(
            *new,
            "-subj",
            "/CN=ottla-node",
            "-CA",
            ca,
            "-CAkey",
            ca_key,
            "-set_serial",
            str(serial),
            "-days",
            "90",
            "-addext",
            "basicConstraints=CA:FALSE",
            "-addext",
            f"subjectAltName=DNS:*.{self.domain}",
            "-keyout",
            key,
            "-out",
            crt,
        )
        self.put_secret("tls", **{name: (self.folder / name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")})

    def serial(self):
        context = ssl.create_default_context(cafile=self.folder / "ca.crt")
        with socket.create_connection((self.container("ottla-0").address, 9092)) as plain:
            with context.wrap_socket(plain, server_hostname=f"ottla-0.{self.domain}") as secure:
                return int(secure.getpeercert()["serialNumber"], 16)

    def as_user(self, user, password, *words, protocol="SASL_SSL"):
        settings = (
            f"security.protocol={protocol}\nsasl.mechanism=SCRAM-SHA-512\n"
            "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required "
            f'username="{user}" password="{password}";\n'
        )
        settings += "ssl.truststore.location=/etc/ottla/tls/ca.crt\n" if protocol == "SASL_SSL" else ""
        container = self.container("ottla-1").name
        run("docker", "exec", "-i", container, "bash", "-c", "cat >/tmp/client", stdin=settings.encode())
        return (
            run(
                "docker",
                "exec",
                container,
                "ottla",
                *words,
                "--bootstrap-server",
                f"ottla-0.{self.domain}:9092",
                "--command-config",
                "/tmp/client",
                "--timeout-ms",
                "5000",
                check=False,
            ).returncode
            == 0
        )

    def test_tls_users_and_acls_follow_their_secrets(self):
        self.issue_certificate(1)
        self.put_secret("users", admin="a;b: c\n", billing="first")
        self.deploy("--wait", **SECURE)
        self.write()
        self.wait(lambda: self.as_user("admin", "a;b: c", "topic", "create", "t"))
        self.assertTrue(self.as_user("billing", "first", "topic", "list"))
        self.assertFalse(self.as_user("billing", "first", "topic", "delete", "t"))
        self.assertFalse(self.as_user("billing", "wrong", "topic", "list"))
        self.assertEqual(self.serial(), 1)
        self.issue_certificate(2)
        self.put_secret("users", admin="a;b: c\n", billing="second")
        self.wait(lambda: self.as_user("billing", "second", "topic", "list") and self.serial() == 2)
        self.assertFalse(self.as_user("billing", "first", "topic", "list"))
        self.lose_volumes("ottla-2")
        self.wait_logged("ottla-2", "from their leaders")
        self.wait_ready()
        self.assert_complete()

    def registry(self, pod, scheme, *options):
        """Registers a schema from inside a pod. Returns its id, or the error code."""
        url = f"{scheme}://{pod}.{self.domain}:8081/subjects/s/versions"
        body = json.dumps({"schema": '"int"'})
        curl = ["curl", "-sS", "--noproxy", "*", "--cacert", "/etc/ottla/tls/ca.crt", "--json", body, *options, url]
        response = json.loads(run("docker", "exec", self.container("ottla-0").name, *curl).stdout)
        return response.get("id", response.get("error_code"))

    def test_the_schema_registry_is_behind_the_bootstrap_service(self):
        self.deploy("--wait", schemaRegistry={"enabled": True})
        self.assertEqual([self.registry(pod, "http") for pod in PODS], [1, 1, 1])
        port = 'jsonpath={.items[*].ports[?(@.name=="registry")].port}'
        routed = self.kubectl("get", "endpointslices", "-l", "kubernetes.io/service-name=ottla", "-o", port)
        self.assertEqual(routed.stdout, b"8081")

    def test_the_schema_registry_needs_no_login_with_tls_alone(self):
        self.issue_certificate(1)
        self.deploy("--wait", replicas=1, tls=SECURE["tls"], schemaRegistry={"enabled": True})
        self.assertEqual(self.registry("ottla-0", "https"), 1)

    def test_the_schema_registry_has_the_users_and_acls(self):
        self.issue_certificate(1)
        self.put_secret("users", admin="secret", billing="other")
        self.deploy("--wait", schemaRegistry={"enabled": True}, **SECURE)
        for pod in PODS:
            self.wait(lambda pod=pod: self.registry(pod, "https", "--user", "admin:secret") == 1)
            self.assertEqual(self.registry(pod, "https", "--user", "billing:other"), 40301)
            self.assertEqual(self.registry(pod, "https"), 401)

    def test_users_without_tls_and_clients_outside(self):
        self.put_secret("users", admin="secret")
        self.deploy("--wait", auth={"usersSecretName": "users", "acls": True}, external={"enabled": True})
        self.wait(lambda: self.as_user("admin", "secret", "topic", "create", "t", protocol="SASL_PLAINTEXT"))
        for ordinal, name in enumerate(PODS):
            address = self.container(name).address
            listing = run(
                "kcat",
                "-L",
                "-b",
                f"{address}:9094",
                "-X",
                "security.protocol=SASL_PLAINTEXT",
                "-X",
                "sasl.mechanism=SCRAM-SHA-256",
                "-X",
                "sasl.username=admin",
                "-X",
                "sasl.password=secret",
            )
            self.assertIn(f"broker {ordinal} at {kubelet.HOST_IP}:{31090 + ordinal}", listing.stdout.decode())
            service = f"{name}-external"
            port = self.kubectl("get", "service", service, "-o", "jsonpath={.spec.ports[0].nodePort}").stdout
            self.assertEqual(int(port), 31090 + ordinal)
            routed = self.kubectl(
                "get",
                "endpointslices",
                "-l",
                f"kubernetes.io/service-name={service}",
                "-o",
                "jsonpath={.items[*].endpoints[*].addresses[*]} {.items[*].ports[*].port}",
            ).stdout
            self.assertEqual(routed.decode(), f"{address} 9094")

    def test_the_init_container_may_read_its_nodes_zone(self):
        KUBELET.unschedulable.update(PODS)
        self.deploy("--no-hooks", rack={"kubectlImage": "kubectl"})
        self.wait(lambda: "ottla-0" in self.pods())
        spec = self.pods()["ottla-0"]["spec"]
        account = f"system:serviceaccount:{self.namespace}:{spec['serviceAccountName']}"
        script = spec["initContainers"][0]["command"][2].replace("kubectl", f"kubectl --as {account}")
        run("env", "NODE_NAME=machine-1", "sh", "-c", script.replace("/tmp/zone", f"{self.folder}/zone"))
        self.assertEqual((self.folder / "zone").read_text(), "zone-b")
