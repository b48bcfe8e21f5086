# SPDX-License-Identifier: Apache-2.0
"""Users, access rules, quotas and delegation tokens that Ottla and Apache Kafka share, with SASL_SSL everywhere: in a
directory that changes hands both ways, and in a mixed cluster whose active controller is now the one, now the other."""
import base64

import doors
import either
import kills
import world
from api_rules import acl
from either import ADMIN, Client
from rules import ACLS
from tests.integration import wire
from tests.integration.messages import error_codes
from tests.support.harness import wait_until
from tests.support.kafka import suite
from tests.support.kafka.suite import equal

SCRAM = "SCRAM-SHA-512"
LIMITED = ("limited", "limited-secret")
TOPIC_AUTHORIZATION_FAILED = 29
QUOTA = 100


class Site:
    """The ways into one node."""

    def __init__(self, node, certificates):
        self.node, self.certificates = node, certificates

    def client(self, user=ADMIN):
        return Client(self.node.port, user, self.certificates["ca.pem"])

    def door(self, user=ADMIN, mechanism="PLAIN"):
        return world.Door(self.node, self.certificates, "SASL_SSL", mechanism, user, address=self.node.address)

    def topics_seen_by(self, user, options=""):
        door = self.door(user, SCRAM)
        door.java["sasl.jaas.config"] = world.login("scram.ScramLoginModule", user, options)
        return door.tool(doors.TOPICS, "--list", check=False).strip()

    def described(self):
        """Everything, as administrators see it."""
        door = self.door()
        text = door.tool(ACLS, "--list") + door.tool(doors.CONFIGS, "--describe", "--entity-type", "users")
        tokens = self.client().must("DescribeDelegationToken", 3)["tokens"]
        return sorted(text.splitlines()), sorted(tokens, key=lambda token: token["token_id"])


class Tenant:
    """A SCRAM user with a topic of his name, a rule for it, a quota and a delegation token."""

    def __init__(self, site, name):
        self.name, self.user, admin = name, (name, f"{name}-secret"), site.client()
        admin.make_topic(name)
        doors.make_user(site.door(), self.user, SCRAM)
        admin.must("CreateAcls", 3, creations=[acl(name, "topic.all", resource=name)])
        admin.must("AlterClientQuotas", 1, entries=[dict(entity=[dict(entity_type="user", entity_name=name)],
                                                         ops=[dict(key="producer_byte_rate", value=QUOTA)])])
        made = admin.must("CreateDelegationToken", 3, owner_principal_type="User", owner_principal_name=name,
                          renewers=[dict(principal_type="User", principal_name=ADMIN[0])], max_lifetime_ms=-1)
        self.hmac, self.token = made["hmac"], (made["token_id"], base64.b64encode(made["hmac"]).decode())

    def seen_by_token(self, site):
        return site.topics_seen_by(self.token, ' tokenauth="true"')

    def check_access(self, site):
        wait_until(lambda: self.seen_by_token(site) == self.name,
                   what=f"the token of {self.name} at node {site.node.number}")
        equal(self.name, site.topics_seen_by(self.user), "topics")
        assert "Authentication failed" in site.topics_seen_by((self.name, "wrong"))

    def check_quota(self, site):
        data = dict(name=self.name, partition_data=[dict(records=wire.batch([b"x" * 20 * QUOTA]))])
        answer = site.client(self.user).ask("Produce", 9, acks=1, timeout_ms=30_000, topic_data=[data])
        assert answer["throttle_time_ms"] > 0, answer


def settings_of(certificates, *users):
    return (either.plain_everywhere("SASL_SSL", *users) | either.scram_for_clients()
            | either.stores(certificates, "node")
            | {"delegation.token.secret.key": "master"})


def run_handover(checks, certificates):
    # The tenants have a PLAIN password too, for the client that reads throttle times.
    settings = settings_of(certificates, *((name, f"{name}-secret") for name in ("of-kafka", "of-ottla")))
    with either.cluster(["kafka"], settings | {"ottla.audit.topic": "audit"}) as (node,):
        site, tenants = Site(node, certificates), []
        for successor in ("ottla", "kafka"):
            with checks.check(f"users, rules, quotas and tokens of {node.system} are the same under {successor}"):
                for tenant in tenants:
                    site.client().must("RenewDelegationToken", 2, hmac=tenant.hmac, renew_period_ms=3_600_000)
                tenants.append(Tenant(site, f"of-{node.system}"))
                tenants[-1].check_access(site)
                before = site.described()
                node.become(successor)
                equal(before, site.described(), "what administrators see")
                for tenant in tenants:
                    tenant.check_access(site)
                    tenant.check_quota(site)
        with checks.check("a token that Ottla made and Kafka ended stays ended under Ottla"):
            site.client().must("ExpireDelegationToken", 2, hmac=tenants[-1].hmac, expiry_time_period_ms=-1)
            node.become("ottla")
            assert "Authentication failed" in tenants[-1].seen_by_token(site)


def lead_quorum(sites, system):
    """Restarts whoever leads the metadata quorum until it is a node of `system`."""
    for _ in range(30):
        asked = [dict(topic_name="__cluster_metadata", partitions=[{}])]
        answer = sites[0].client().must("DescribeQuorum", 1, topics=asked)
        leader = sites[answer["topics"][0]["partitions"][0]["leader_id"] - 1].node
        if leader.system == system:
            return
        leader.restart("stop")
        kills.wait_in_sync(sites[0].door(), "t")
    raise AssertionError(f"{system} never leads")


def check_forwarding(site, prefix):
    """The controller judges the client, not the broker that passes his request on."""
    for name, code in ((f"limited-{prefix}", 0), ("forbidden", TOPIC_AUTHORIZATION_FAILED)):
        topic = dict(name=name, num_partitions=1, replication_factor=1)
        equal({code}, error_codes(site.client(LIMITED).ask("CreateTopics", 7, topics=[topic], timeout_ms=60_000)), name)


def run_mixed(checks, certificates):
    # Kafka first: a leader that stops names its successors by their log's end, then by id, so the last may never lead.
    with either.cluster(["kafka", "ottla", "ottla"], settings_of(certificates, LIMITED)) as nodes:
        sites = [Site(node, certificates) for node in nodes]
        kafka, ottla = sites[0], sites[-1]
        ottla.client().make_topic("t", kills.PARTITIONS)
        own_topics = acl("limited", "topic.create", resource="limited-") | dict(resource_pattern_type=4,
                                                                                host="127.0.0.1")
        ottla.client().must("CreateAcls", 3, creations=[own_topics, acl("limited", "topic.all", resource="t")])
        wait_until(lambda: all(site.client(LIMITED).partitions("t") for site in sites), what="the rules on every node")
        writer = ottla.door(LIMITED)
        writer.address = kills.addresses(nodes)
        with checks.check("the mixed cluster replicates every record meanwhile"), kills.writing(writer, "t"):
            for system, entrance in (("ottla", kafka), ("kafka", ottla)):
                with checks.check(f"a controller of {system} serves and judges what a broker of the other passes on"):
                    lead_quorum(sites, system)
                    check_forwarding(entrance, system)
                    tenant = Tenant(entrance, f"under-{system}")
                    for site in (ottla, kafka):
                        tenant.check_access(site)
                    equal(kafka.described(), ottla.described(), "what administrators see")
                kills.wait_in_sync(writer, "t")
                kills.wait_for_writes(writer, "t")


def run(checks, folder):
    if suite.TARGET == "ottla":
        certificates = world.Certificates(f"{folder}/with-kafka").issue("node", "/CN=node")
        run_handover(checks, certificates)
        run_mixed(checks, certificates)
