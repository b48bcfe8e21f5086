# SPDX-License-Identifier: Apache-2.0
"""What Helm renders from the chart, and whether the API server accepts it."""

import json
import pathlib
import re
import unittest

from release import CHART, SECURE, helm
from tests.support.harness import OTTLA, run


class Rendering(unittest.TestCase):
    VARIANTS = [
        {},
        {"replicas": 1},
        {"resources": {"requests": None, "limits": {"cpu": 2, "ephemeral-storage": "1Gi", "example.com/card": 1}}},
        {"schemaRegistry": {"enabled": True}},
        {"remoteStorage": {"location": "s3://b/p", "secretName": "s3"}, "recovery": {"restore": True}},
        {"replicas": 7, "controllers": 5, "allowNewCluster": False, "persistence": {"storageClass": "fast"}},
        SECURE | {"external": {"enabled": True, "firstNodePort": 31390}, "rack": {"kubectlImage": "kubectl"}},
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
        run("kubectl", "create", "serviceaccount", "--namespace", "strict", "own")
        for values in self.VARIANTS:
            with self.subTest(values):
                helm("lint", "--strict", CHART, values=values)
                render = ["template", "a" * 53, CHART, "--namespace", "strict"]
                hooks = ["--api-versions", "apps/v1/StatefulSet", "-s", "templates/check-hooks.yaml"]
                objects = helm(*render, values=values).stdout
                objects += helm(*render, *hooks, values=values | {"serviceAccount": {"name": "own"}}).stdout
                create = "kubectl create --dry-run=server --validate=strict --warnings-as-errors -f -"
                run(*create.split(), stdin=objects)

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

    def test_a_new_address_waits_for_dns_caches_also_with_the_values_of_an_older_chart(self):
        for values, milliseconds in (
            ({}, b"60000"),
            ({"dnsCacheSeconds": None, "clientDnsCacheSeconds": None}, b"60000"),
            ({"dnsCacheSeconds": 5}, b"35000"),
        ):
            objects = helm("template", "ottla", CHART, values=values).stdout
            self.assertEqual(set(re.findall(rb"ottla.address.change.delay.ms=(\d+)", objects)), {milliseconds})

    def test_the_output_of_helm_template_has_no_pod_for_kubectl_to_apply(self):
        self.assertNotIn(b"kind: Pod\n", helm("template", "ottla", CHART).stdout)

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

    def test_sizes_are_compared_in_bytes(self):
        for size, count in (("1.5Gi", 3 << 29), ("1536Mi", 3 << 29), ("2k", 2000), ("3T", 3 * 10**12), ("512", 512)):
            objects = helm("template", "ottla", CHART, values={"persistence": {"size": size}}).stdout.decode()
            self.assertIn(f'volumeBytes: "{count}"', objects)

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
            ({"podLabels": {"app.kubernetes.io/name": "kafka"}}, "selector, which cannot change"),
            ({"external": {"enabled": True, "type": "NodePort", "firstNodePort": 32767}}, "firstNodePort"),
        ):
            with self.subTest(values):
                self.assertIn(named, helm("template", "ottla", CHART, values=values, check=False).stderr.decode())
