# SPDX-License-Identifier: Apache-2.0
"""How each program is started, and how its figures are read.

A reader is given `get`, which returns the text at a path of the program's HTTP server. It returns the number of
brokers, the partitions of each topic, the lag of each group and the members of each group.
"""
import collections
import dataclasses
import json
import re
import typing


def samples(metrics, name, label):
    """The samples of a Prometheus metric, summed for each value of a label."""
    sums = collections.Counter()
    for key, value in re.findall(rf'^{name}{{(?:.*,)?{label}="([^"]*)".*}} (\S+)$', metrics, re.MULTILINE):
        sums[key] += int(float(value))
    return dict(sums)


def kafka_exporter(get):
    metrics = get("/metrics")
    return (len(samples(metrics, "kafka_broker_info", "id")),
            samples(metrics, "kafka_topic_partitions", "topic"),
            samples(metrics, "kafka_consumergroup_lag_sum", "consumergroup"),
            samples(metrics, "kafka_consumergroup_members", "consumergroup"))


def kminion(get):
    metrics = get("/metrics")
    topics = re.findall(r'kminion_kafka_topic_info{.*partition_count="(\d+)".*topic_name="(.*)"}', metrics)
    return (len(samples(metrics, "kminion_kafka_broker_info", "broker_id")),
            {name: int(partitions) for partitions, name in topics},
            samples(metrics, "kminion_kafka_consumer_group_topic_lag", "group_id"),
            samples(metrics, "kminion_kafka_consumer_group_members", "group_id"))


def burrow(get):
    def ask(path):
        return json.loads(get(f"/v3/kafka/ottla/{path}"))

    groups = {name: ask(f"consumer/{name}/lag")["status"] for name in ask("consumer")["consumers"]}
    groups.pop("burrow-ottla", None)  # Its own progress in __consumer_offsets, which is no group of the broker's.
    return (None,
            {name: len(ask(f"topic/{name}")["offsets"]) for name in ask("topic")["topics"]},
            {name: group["totallag"] for name, group in groups.items()},
            {name: len({one["client_id"] for one in group["partitions"]} - {""}) for name, group in groups.items()})


def redpanda_console(get):
    def ask(path):
        return json.loads(get(f"/api/{path}"))

    for page in ("cluster", "brokers/1/config", "topics-configs", "topics/numbers/partitions", "console/endpoints"):
        ask(page)
    groups = ask("consumer-groups")["consumerGroups"]
    return (len(ask("brokers")),
            {topic["topicName"]: topic["partitionCount"] for topic in ask("topics")["topics"]},
            {group["groupId"]: sum(one["summedLag"] for one in group["topicOffsets"]) for group in groups},
            {group["groupId"]: len(group["members"]) for group in groups})


def kafka_ui(get):
    def ask(path):
        return json.loads(get(f"/api/clusters/ottla/{path}"))

    if json.loads(get("/api/clusters"))[0]["status"] != "ONLINE":
        raise ValueError("the cluster is not online")
    for page in ("stats", "brokers/logdirs", "brokers/1/configs", "topics/numbers/config", "clientquotas"):
        ask(page)
    groups = ask("consumer-groups/paged")["consumerGroups"]
    return (len(ask("brokers")),
            {topic["name"]: topic["partitionCount"] for topic in ask("topics?showInternal=true")["topics"]},
            {group["groupId"]: group["consumerLag"] for group in groups},
            {group["groupId"]: group["members"] for group in groups})


def akhq(get):
    def ask(path):
        return json.loads(get(f"/api/ottla/{path}"))

    for page in ("node/1/logs", "node/1/configs", "topic/numbers/configs"):
        ask(page)
    groups = ask("group")["results"]
    return (len(ask("node")["nodes"]),
            {topic["name"]: len(topic["partitions"]) for topic in ask("topic?show=ALL")["results"]},
            {group["id"]: sum(one["offsetLag"] for one in group["offsets"]) for group in groups},
            {group["id"]: len(group.get("members", [])) for group in groups})


@dataclasses.dataclass
class Program:
    """NAME.yaml is copied to its working directory. There and in `arguments`, `run` fills in the $words."""
    name: str
    home: str
    read: typing.Callable
    arguments: str = ""
    environment: dict = dataclasses.field(default_factory=dict)
    shows_brokers: bool = True
    # Most know only classic groups. Of a KIP-848 group they show no members, and some warn of it, with Kafka too.
    # Those are given a cluster without one.
    warns_of_kip_848: bool = False
    shows_all_members: bool = False
    # Patterns of the warnings that it may log. None of them is about the broker.
    tolerated: tuple = ()


JAVA_WARNINGS = r"^WARNING: .*(Unsafe|[Rr]estricted method|loadLibrary|native-access|reporting this to the maintainers)"

PROGRAMS = [
    # Without --concurrent.enable it may drop a group's lag_sum from a scrape, with any broker.
    Program("kafka_exporter", "https://github.com/danielqsj/kafka_exporter/releases", kafka_exporter,
            "--kafka.server=$broker --web.listen-address=127.0.0.1:$port --concurrent.enable"),
    Program("kminion", "https://github.com/redpanda-data/kminion/releases", kminion,
            environment={"CONFIG_FILEPATH": "kminion.yaml"}, warns_of_kip_848=True),
    Program("burrow", "https://github.com/linkedin/Burrow/releases", burrow, "--config-dir .",
            shows_brokers=False, warns_of_kip_848=True),
    Program("redpanda-console", "https://github.com/redpanda-data/console/releases", redpanda_console,
            "-config.filepath=redpanda-console.yaml", warns_of_kip_848=True),
    Program("kafka-ui", "https://github.com/kafbat/kafka-ui/releases", kafka_ui,
            "--spring.config.additional-location=file:kafka-ui.yaml", shows_all_members=True,
            tolerated=(JAVA_WARNINGS,  # What newer Java machines say about Netty.
                       "Java vector incubator module is not readable",  # Lucene could be faster.
                       "Check for latest release is disabled",  # By kafka-ui.yaml.
                       "Authentication is disabled")),  # Its own, of web users.
    Program("akhq", "https://github.com/tchiotludo/akhq/releases", akhq,
            environment={"MICRONAUT_CONFIG_FILES": "akhq.yaml"},
            tolerated=("JwtSecurityWarning",)),  # Its web users need no token.
]
