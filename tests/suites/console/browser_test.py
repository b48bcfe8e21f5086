# SPDX-License-Identifier: Apache-2.0
"""The console's pages in Chromium, against real nodes."""
import contextlib
import http.server
import json
import os
import re
import subprocess
import tempfile
import threading
import time
import unittest

from browser import SCREENSHOTS, SIZES, BrowserTest, setUpModule  # noqa: F401
from certificate_pages import Certificates  # noqa: F401
from change_pages import Flow, Previews, Rights  # noqa: F401
from tests.integration import tiered
from tests.integration.console_client import AUTHORIZER, Console, Node, SecuredCluster
from tests.integration.coordinator_failure_test import write_malformed
from tests.integration.group_members import SETTINGS, ShareMember, StreamsMember, caller, counting_topology
from tests.integration.load_views_test import SMALL, create_queue, make_dead_letters
from tests.integration.messages import Connection
from tests.support.harness import OTTLA, LocalCluster, ask, cli, free_port, is_ready, wait_until
from playwright.sync_api import expect
from redrive_pages import LongRedrives, Redrives  # noqa: F401
from restart_pages import Restarts  # noqa: F401
from shop import MARKUP, ODD_NAME, ORDERS, Shop, now
from tests.integration.wire import record, seal
from view_pages import ChartsAfterAStart, DeadSource, NothingLeftOut, OldData, Reach, RevokedRights  # noqa: F401


class Mirrors(BrowserTest):
    def test_a_mirror_shows_its_partitions_groups_and_problems(self):
        source, node = self.enterContext(Node()), self.enterContext(Node())
        for target, topic in ((source, "orders"), (source, "both"), (node, "both")):
            cli(target, "topic", "create", topic)
        cli(source, "produce", "orders", stdin=b"x\n")
        cli(source, "consume", "orders", "--group", MARKUP, "--from-beginning", "--max-messages", "1")
        cli(node, "mirror", "create", "east", "--source", source.address)
        for size in SIZES:
            self.open(node, size=size)
            self.go("mirrors")
            self.see("east", "Mirroring")
            self.go("mirrors", "east")
            self.see("orders", MARKUP, "Mirrored", "Obstacle", "a local topic has this name", source.address)
            self.screenshot(f"mirror-{size}")


class GroupTypes(BrowserTest):
    def test_share_groups_show_their_delivery_and_streams_groups_their_tasks(self):
        node = self.enterContext(Node(*SETTINGS, "group.streams.num.standby.replicas=1"))
        cli(node, "topic", "create", "orders")
        cli(node, "produce", "orders", stdin=b"x\n" * 10)
        call = caller(self.enterContext(contextlib.closing(Connection(node.port))))
        topology = counting_topology("totals", "orders")
        first = StreamsMember(call, "totals", topology).stable().commit("orders", 4)
        second = StreamsMember(call, "totals", topology, MARKUP)
        for member in (second, first) * 3:
            member.beat()
        self.open(node, "groups")
        ShareMember(call, "jobs", "orders").work()
        expect(self.row("jobs").locator("td")).to_contain_text(["jobs", "Stable", "share", "1", "8"])
        expect(self.row("totals").locator("td")).to_contain_text(["totals", "Stable", "streams", "2", "6"])
        self.go("groups", "jobs")
        self.see("In flight", "Redeliveries")
        expect(self.row("orders").first.locator("td")).to_have_text(
            ["orders", "0", "1", "0", "10", "3", "1", "8", re.compile(".")])
        for size, viewport in SIZES.items():
            self.page.set_viewport_size(viewport)
            for group, texts in (("jobs", ["In flight"]), ("totals", ["Topology", "1_0", "totals-repartition"])):
                self.go("groups", group)
                self.see(*texts)
                self.screenshot(f"group-{group}-{size}")


class Schemas(BrowserTest):
    def test_records_are_decoded_and_searched_and_versions_are_compared_by_field(self):
        node = self.enterContext(Node(f"schema.registry.listener=127.0.0.1:{free_port()}"))

        def order(*address):
            inner = {"type": "record", "name": "Address", "fields": [{"name": "city", "type": "string"}, *address]}
            fields = [{"name": "total", "type": "long" if address else "int"}, {"name": "to", "type": ["null", inner]}]
            return json.dumps({"type": "record", "name": "Order", "doc": MARKUP, "fields": fields})

        zip_code = {"name": "zip", "type": "int"}
        for subject, schema in ((MARKUP, order()), ("orders-value", order()),
                                ("orders-value", order(zip_code | {"default": 0}))):
            cli(node, "schema", "register", subject, "-", "--type=avro", stdin=schema.encode())
        cli(node, "topic", "create", "orders")
        lines = [json.dumps({"total": total, "to": {"city": MARKUP}}) for total in (7, 4711, 90)]
        cli(node, "produce", "orders", "--encode", stdin="\n".join(lines).encode())
        cli(node, "produce", "orders", stdin=b"\0\0\0\0\x63unknown")
        for size in SIZES:
            page = self.open(node, "schemas", size)
            self.see(MARKUP, "orders-value")
            self.screenshot(f"subjects-{size}")
            self.go("topics", "orders", "records", "0", "3")
            self.see("Cannot decode this with its schema", within="dialog")
            page.get_by_role("button", name="Close").click()
            page.get_by_label("JSON filter").fill("total > 100 and to.zip = 0")
            page.get_by_label("JSON filter").press("Enter")
            self.see("1 record · 4 searched")
            page.locator("button.record").click()
            self.see('"total": 4711', "Avro", within="dialog")
            self.screenshot(f"decoded-{size}")
            page.get_by_role("link", name="orders-value, version 2").click()
            self.see("It is backward compatible", "It is not forward compatible", "total is int in the old schema")
            expect(page.locator(".removed").first).to_contain_text('{"name": "total", "type": "int"}')
            expect(page.locator(".added", has_text="zip")).to_have_count(1)
            self.screenshot(f"subject-{size}")
            page.get_by_role("button", name="Check a change").click()
            page.get_by_label("New schema").fill(order(zip_code, {"name": "street", "type": "string"}))
            page.get_by_role("button", name="Check", exact=True).click()
            self.see("would reject this schema", "to.street has no default value", within="dialog")
            self.screenshot(f"schema-check-{size}")
            page.get_by_role("button", name="Close").click()
            page.get_by_label("Show").select_option("1")
            expect(page.locator("pre.schema")).to_have_count(1)
        self.open(self.enterContext(Node()), "schemas")
        self.see("The schema registry is off")


class BalancerAndQueues(BrowserTest):
    def test_moves_and_waiting_records_are_shown_with_their_causes(self):
        cluster = self.enterContext(LocalCluster())
        cli(cluster, "topic", "create", "jobs", "--config", "ottla.delivery.headers.enable=true")
        cli(cluster, "config", "alter", "group", "workers", "--set=share.auto.offset.reset=earliest",
            "--set=ottla.share.ordering=key", "--set=ottla.share.retry.backoff.ms=300000")
        cli(cluster, "produce", "jobs", "--key", "k", stdin=b"x\n" * 4)
        cli(cluster, "produce", "jobs", "--deliver-at", "1h", stdin=(b"x" * 900_000 + b"\n") * 2)
        cli(cluster, "consume", "jobs", "--share", "--group", "workers", "--max-messages", "1", "--release")
        self.open(cluster.nodes[0], size="phone")
        self.go("groups", "workers")
        self.see("1 in back-off", "2 delayed", "3 behind their key")
        self.screenshot("queue-phone")
        cluster.join()
        cli(cluster, "config", "alter", "brokers", "--set=ottla.balancer.bytes.per.second=1",
            "--set=ottla.balancer.mode=full", "--set=ottla.balancer.disk.max.percent=100")
        cli(cluster, "broker", "decommission", "3", "--execute", "--no-wait")
        self.go("overview")
        self.see("Moving", "3 → 4", "Running", "it starts in", "Decommissioning")
        for size, viewport in SIZES.items():
            self.page.set_viewport_size(viewport)
            self.row("3 → 4").first.scroll_into_view_if_needed()
            self.screenshot(f"balancer-{size}")


class Tiering(BrowserTest):
    def test_a_topic_shows_both_tiers_and_the_overview_a_missing_store(self):
        store = self.enterContext(tempfile.TemporaryDirectory()) + "/store"
        os.mkdir(store)
        node = self.enterContext(Node(*tiered.FAST, f"ottla.remote.storage={store}"))
        tiered.create(node, "archive")
        tiered.produce(node, "archive", ["x" * 1000] * 3000)
        tiered.wait_until_remote(node, "archive")
        for size in SIZES:
            self.open(node, "topics", size).get_by_role("link", name="archive").click()
            self.see("Local size", "Remote size", "2.9 MiB")
            self.screenshot(f"tiered-{size}")
        os.rename(store, store + ".gone")
        tiered.produce(node, "archive", ["x" * 1000] * 3000)
        self.go("")
        self.see("cannot use the remote store", "are not uploaded yet")


class Pages(BrowserTest):
    @classmethod
    def setUpClass(cls):
        stack = cls.enterClassContext(contextlib.ExitStack())
        cls.cluster = stack.enter_context(LocalCluster())
        cls.node = cls.cluster.nodes[0]
        cls.shop = Shop(cls.cluster, stack)
        cls.shop.start_traffic()
        cls.shop.start_consumer("analytics", "analytics-1", "clickstream", "payments")
        cls.shop.start_consumer("warehouse", MARKUP, "inventory.updates", "shipments")

    def test_every_page_at_both_widths_in_light_and_dark(self):
        pages = [("overview", ["overview"], ["The cluster is healthy", "3 of 3", "Follower", "peak"]),
                 ("broker", ["brokers", "2"], ["Online", "admin.listener", "peak"]),
                 ("history", ["history"], ["Disk saturation", "Steps of 10 s"]),
                 ("clients", ["clients"], [MARKUP, "analytics-1", "KiB/s"]),
                 ("topic-history", ["topics", "clickstream", "history"], ["Steps of 10 s"]),
                 ("topics", ["topics"], ["inventory.updates"]),
                 ("records", ["topics", "orders"], ["50 records", f"{ORDERS} records"]),
                 ("hostile", ["topics", "hostile"], [MARKUP, "62 00 ff fe", "evil\\u202egnp.exe\\u001b[2J", "peak"]),
                 ("partitions", ["topics", "orders", "partitions"], ["Broker 3"]),
                 ("consumers", ["topics", "orders", "consumers"], ["billing"]),
                 ("groups", ["groups"], ["billing", ODD_NAME, "Stable"]),
                 ("group", ["groups", "warehouse"], [MARKUP, "member joined", "shipments: 0, 1, 2"]),
                 ("odd-group", ["groups", ODD_NAME], [ODD_NAME, "hostile"]),
                 ("transactions", ["transactions"], [MARKUP, "checkout-7", "Ongoing"]),
                 ("settings", ["settings"], ["log.dirs"]),
                 ("acls", ["acls"], ["no authorizer"])]
        for size in SIZES:
            for scheme in ("light", "dark"):
                page = self.open(self.node, size=size, scheme=scheme)
                for name, route, texts in pages:
                    self.go(*route)
                    self.see(*texts)
                    self.screenshot(f"{name}-{size}-{scheme}")
                red = int(re.findall(r"\d+", page.evaluate("getComputedStyle(document.body).backgroundColor"))[0])
                self.assertEqual(red < 128, scheme == "dark")
                self.go("topics", "orders")
                page.locator("button.record").first.click()
                self.see("trace-id", '"currency": "EUR"', within="dialog")
                self.screenshot(f"record-{size}-{scheme}")
                page.close()

    def expect_orders(self, numbers):
        expect(self.page.locator("button.record .value")).to_contain_text([f'"order": {90_000 + n},' for n in numbers])
        expect(self.page.locator("button.record")).to_have_count(len(numbers))

    def test_records_are_merged_by_time_and_searched_on_all_brokers(self):
        page = self.open(self.node)
        self.go("topics", "orders")
        self.expect_orders(range(ORDERS - 1, ORDERS - 51, -1))
        page.get_by_role("button", name="Load more").click()
        self.expect_orders(range(ORDERS - 1, ORDERS - 101, -1))
        page.get_by_label("Start").select_option("oldest")
        self.expect_orders(range(50))
        page.get_by_label("Partition").select_option("4")
        page.get_by_label("Start").select_option("offset")
        page.get_by_label("Offset").fill("97")
        page.get_by_label("Offset").press("Enter")
        self.expect_orders([586, 592, 598])
        page.get_by_label("Partition").select_option("")
        page.get_by_label("Start").select_option("time")
        self.expect_orders(range(50))
        page.get_by_label("Start").select_option("newest")
        page.get_by_label("Search").fill('"ORDER": 9001')
        page.get_by_label("Search").press("Enter")
        self.expect_orders(range(19, 9, -1))
        self.see(f"{ORDERS} searched")

    def test_the_tail_shows_new_records(self):
        page = self.open(self.node)
        self.go("topics", "emails.outbox")
        page.get_by_role("button", name="Live tail").click()
        self.see("0 records · live")
        for number in range(3):
            self.shop.write("emails.outbox", number % 2, b"mail %d" % number)
            self.see(f"mail {number}")
        expect(page.locator("button.record .value")).to_have_text(["mail 2", "mail 1", "mail 0"])

    def test_a_record_is_shown_whole_and_as_text(self):
        page = self.open(self.node)
        self.go("topics", "hostile")
        page.locator("button.record", has_text="long").click()
        self.see("12345678901234567890", "xEND", within="dialog")
        page.keyboard.press("Escape")
        page.locator("button.record", has_text="onerror").click()
        expect(page.locator("dialog :is(pre, .mono dt, .mono dd)")).to_have_text([MARKUP] * 4)
        self.screenshot("markup")
        page.keyboard.press("Escape")
        page.locator("button.record", has_text="62 00").click()
        with page.expect_download() as download:
            page.get_by_role("button", name="Download").last.click()
        self.assertEqual(download.value.path().read_bytes(), b"b\0\xff\xfe")

    def test_lag_in_records_and_seconds_and_rates(self):
        self.open(self.node, "groups")
        cells = self.row("billing").locator("td")
        expect(cells.nth(5)).to_have_text("60")
        expect(cells.nth(6)).to_have_text(re.compile(r"^([2-9]|\d\d) min \d+ s$"))
        self.go("topics")
        expect(self.row("clickstream").locator(".rate")).to_have_text([re.compile(r"KiB/s")] * 2)
        expect(self.row("orders").locator("td").nth(3)).to_have_text(str(ORDERS))
        expect(self.page.get_by_role("button", name="New topic")).to_have_count(0)

    def test_a_group_of_the_consumer_protocol(self):
        self.shop.coordinator("modern", 0).succeed("ConsumerGroupHeartbeat", 1, {
            "group_id": "modern", "member_id": "m1", "rebalance_timeout_ms": 60_000,
            "subscribed_topic_names": ["customers"], "topic_partitions": []})
        self.open(self.node)
        self.go("groups", "modern")
        self.see("consumer protocol", "member joined", "m1")

    def test_other_sites_get_nothing(self):
        class Blank(http.server.BaseHTTPRequestHandler):
            def do_GET(self):  # noqa: N802
                self.send_response(200)
                self.send_header("Content-Type", "text/html")
                self.end_headers()

            def log_message(self, *_):
                pass

        site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Blank)
        threading.Thread(target=site.serve_forever).start()
        self.addCleanup(site.server_close)
        self.addCleanup(site.shutdown)
        page = self.blank_page()
        post = """(url) => fetch(url, {method: "POST", body: "{}", headers: {"Content-Type": "application/json"}})
            .then((response) => response.status, () => "blocked")"""
        page.goto(f"http://other.test:{site.server_port}/")
        self.assertEqual(page.evaluate(post, f"http://127.0.0.1:{self.node.admin}/api/calls/Topics"), "blocked")
        # After a rebinding, the attacker's page has this origin.
        page.goto(f"http://rebind.test:{self.node.admin}/health/live")
        self.assertEqual(page.evaluate(post, "/api/calls/Topics"), 421)

    @unittest.skipUnless(os.environ.get("OTTLA_README_SCREENSHOT"), "it takes 5 minutes, and writes docs/console.png")
    def test_take_the_screenshot_of_the_readme(self):
        time.sleep(305)
        page = self.open(self.node)
        self.see("The cluster is healthy", "Follower", "peak")
        page.screenshot(path=SCREENSHOTS.parents[1] / "docs/console.png")


class Failures(BrowserTest):
    def test_the_overview_says_what_is_wrong_and_what_to_do(self):
        cluster = self.enterContext(LocalCluster())
        first, second, third = cluster.nodes
        cli(cluster, "topic", "create", "replicated", "--partitions", "3")
        cli(cluster, "topic", "create", "single", "--partitions", "3", "--replication-factor", "1",
            "--config", "min.insync.replicas=1")
        wait_until(lambda: all(map(is_ready, cluster.nodes)))
        for partition in "012":
            cli(cluster, "produce", "single", "--partition", partition, stdin=b"x\n" * 10)
        cli(cluster, "group", "reset-offsets", "readers", "--topic", "single", "--to-earliest", "--execute")
        page = self.open(first)
        self.see("The cluster is healthy")
        # The charts do not compare the brokers in the cluster's first sample.
        wait_until(lambda: Console(first.admin).call("TopicStats")["brokers"].count(3) >= 2)
        third.kill()
        self.see("Broker 3 is down", "1 partition without a leader", "under-replicated")
        self.see("Voter 3 is lagging or down", "1 partition has no leader", "peak ≥")
        expect(self.row("Node 3")).to_contain_text("Unreachable")
        self.screenshot("one-down")
        page.get_by_role("link", name="See the topics").first.click()
        self.see("1 offline", "3 under-replicated")
        self.go("topics", "replicated", "partitions")
        self.see("3: out of sync")
        self.go("groups")
        self.see("1 partition offline", "≥ 20")
        self.go("groups", "readers")
        self.see("without 1 offline partition", "≥ 20")
        self.screenshot("partial-lag")
        second.kill()
        self.go("overview")
        self.see("There is no active controller", "Node 1 is not ready", "Broker 2")
        self.screenshot("two-down")
        self.go("history")
        for text in ("There is no active controller", "Broker 2 does not respond"):
            expect(self.row(text).first).to_contain_text("seen by broker 1")
        self.see("Broker 3 was fenced without a controlled shutdown")
        page.screenshot(path=SCREENSHOTS / "history-two-down.png", full_page=True)
        first.kill()
        self.see("does not respond")


class Warnings(BrowserTest):
    def test_the_preview_warns_of_removing_the_last_acl_where_none_means_everyone(self):
        settings = "ottla.console.writable=true", "super.users=User:ANONYMOUS", "allow.everyone.if.no.acl.found=true"
        node = self.enterContext(Node(AUTHORIZER, *settings))
        cli(node, "acl", "allow", "bob", "read", "topic:alone", "topic:pay.eu")
        cli(node, "acl", "allow", "eve", "read", "topic:pay*")
        for resource, warnings in (("alone", 1), ("pay.eu", 0)):
            page = self.open(node, "acls")
            self.row(resource).get_by_role("button", name="Delete").click()
            self.see(resource, within="dialog")
            expect(page.locator("dialog").get_by_text("This can widen access")).to_have_count(warnings)

    def test_a_list_says_that_a_coordinator_cannot_load(self):
        node = self.enterContext(Node("offsets.topic.num.partitions=1"))
        cli(node, "topic", "create", "t")
        cli(node, "group", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
        offset = write_malformed(node, "__consumer_offsets")
        node.restart("stop")
        self.open(node, "groups")
        self.see("This list is incomplete", "__consumer_offsets-0")
        self.go("groups", "g")
        self.see("cannot load")
        self.go()
        self.see(f"cannot load at offset {offset}")


class Login(BrowserTest):
    def test_a_user_logs_in_and_sees_and_changes_only_what_its_acls_allow(self):
        node = self.enterContext(SecuredCluster(1, "ottla.console.writable=true")).nodes[0]
        for topic in ("team.a", "described", "hidden"):
            cli(node, "produce", topic, stdin=b"in-the-clear\n")
        cli(node, "user", "set", "alice", stdin="wünderland\n".encode())
        for rule in (["alice", "all", "topic:team.*"], ["alice", "describe", "topic:described", "cluster"],
                     [MARKUP, "read", f"group:{MARKUP}"]):
            cli(node, "acl", "allow", *rule)
        page = self.open(node, "topics")
        for password, result in (("wrong", "not valid"), ("wünderland", "team.a")):
            page.get_by_label("User").fill("alice")
            page.get_by_label("Password").fill(password)
            page.get_by_role("button", name="Log in").click()
            self.see(result)
            self.screenshot("login" if password == "wrong" else "logged-in")
        expect(page.locator("tbody a")).to_have_text(["described", "team.a"])
        self.go("topics", "described")
        self.see("Not allowed", "1 partition")
        self.go("topics", "team.a")
        self.see("in-the-clear")
        self.go("acls")
        self.see(f"User:{MARKUP}", "Allow All")
        self.screenshot("acls")

        self.go("topics")
        page.get_by_role("button", name="New topic").click()
        self.fill({"Name": "foreign"}, "Preview", "Your ACLs do not allow")
        self.fill({"Name": "team.b"}, "Preview")
        self.fill({}, "Create", "There are no records here")
        self.go("topics", "team.b", "settings")
        page.get_by_role("button", name="Edit retention.ms").click()
        page.get_by_label("Value", exact=True).fill("3600000")
        self.screenshot("edit-setting")
        self.press("Preview")
        self.confirm("Save")
        expect(self.row("retention.ms").first).to_contain_text("3600000 1 h")
        page.get_by_role("button", name="Delete topic").click()
        page.get_by_label("Type its name").fill("team.b")
        page.get_by_role("button", name="Delete", exact=True).click()
        expect(page.locator("tbody a")).to_have_text(["described", "team.a"])
        page.get_by_role("button", name="Log out").click()
        self.see("Use the credentials of a Kafka user")


class Work(BrowserTest):
    @classmethod
    def setUpClass(cls):
        stack = cls.enterClassContext(contextlib.ExitStack())
        cls.cluster = LocalCluster()
        for node in cls.cluster.nodes:
            node.overrides += ["ottla.console.writable=true", AUTHORIZER, "super.users=User:ANONYMOUS"]
        cls.node = stack.enter_context(cls.cluster).nodes[0]
        cls.shop = Shop(cls.cluster, stack)

    def test_a_record_is_produced_where_its_key_belongs(self):
        page = self.open(self.node)
        self.go("topics", "clickstream")
        self.press("Produce record")
        self.fill({"Key": "2147483648", "Key format": "int32"}, "Preview", "fits into 32 bits")
        self.fill({"Key": "41", "Value": "{", "Value format": "json"}, "Preview", "The value is not JSON")
        self.fill({"Value": json.dumps({"ü": MARKUP}), "Headers": "a=b=c\n\nd"}, "Preview", "Line 3 of the headers")
        self.screenshots("produce")
        self.fill({"Headers": "a=b=c"}, "Preview", "cannot be taken back")
        self.screenshots("produce-preview")
        self.assertEqual({row["log_end"] for row in ask(self.node, "topic", "describe", "clickstream")}, {0})
        self.fill({}, "Produce", "offset 0", "int32", "b=c")
        cli(self.node, "produce", "clickstream", "--key-separator", ":", stdin=b"\0\0\0):same\n\0\0\0+:other\n")
        page.keyboard.press("Escape")
        for search in ({"Search": "41"}, {"Search": "", "JSON filter": "key < 43"}):
            self.fill(search, "Search", "2 records · 3 searched")
            expect(page.locator("button.record .key")).to_have_text(["int3241"] * 2)
            self.assertEqual(len(set(page.locator("button.record .partition").all_inner_texts())), 1)
        self.fill({"Keys as": "hex"}, "Search", "00 00 00 29")

    def test_searches_and_records_have_urls(self):
        page = self.open(self.node, zone="Asia/Kolkata")
        self.go("topics", "orders")
        self.fill({"JSON filter": "order > 1 or total < 2"}, "Search", "Cannot read the filter")
        conditions = "order >= 90010 and $.order < 90023 and currency = EUR and items[0].sku ~ 'sku-'"
        self.fill({"Start": "time", "Partition": "4", "JSON filter": conditions}, "Search", "3 records", " +05:30")
        self.screenshots("filter")
        search = page.url
        page.locator("button.record").first.click()
        other = self.open(self.node, zone="America/St_Johns")
        other.goto(page.url)
        self.see('"order": 90010', "offset 1", re.compile(r"\.\d{3} -0[23]:30"), within="dialog")
        other.keyboard.press("Escape")
        self.see("3 records · 100 searched")
        self.assertEqual(re.sub("time=[^&]*", "", other.url), re.sub("time=[^&]*", "", search))
        self.fill({"JSON filter": "order = 90016"}, "Search", "1 record ·")
        other.go_back()
        self.see("3 records")
        self.go("topics", "orders", "records", "4", "9999")
        self.see("There is no record at this offset")

    def test_aborted_and_open_records_are_marked_also_behind_an_open_transaction(self):
        topic, ends = "fraud.alerts", {}
        for name in ("pending", "dropped", "kept"):
            producer = self.shop.begin_transaction(name, topic, [0])
            records = seal(1, record(0, name.encode()), now(), (producer, 0, 0), codec=0x10)
            self.shop.clients[self.shop.leaders[topic][0][0]].succeed("Produce", 7, {
                "transactional_id": name, "acks": -1, "timeout_ms": 30000,
                "topic_data": [{"name": topic, "partition_data": [{"index": 0, "records": records}]}]})
            ends[name] = {"transactional_id": name, "producer_id": producer, "committed": name == "kept"}
        page = self.open(self.node)
        self.go("topics", topic)
        self.press("Live tail")
        values = page.locator("button.record .value")
        expect(values).to_have_text(["Openkept", "Opendropped", "Openpending"])
        for name in ("dropped", "kept"):
            self.shop.coordinator(name, 1).succeed("EndTxn", 1, ends[name])
        expect(values).to_have_text(["kept", "Aborteddropped", "Openpending"])
        self.screenshots("marks")

    def test_offsets_are_reset_to_a_time_as_it_is_shown(self):
        def offsets():
            return [row["offset"] for row in ask(self.node, "group", "describe", "billing")]

        page = self.open(self.node, zone="Asia/Kolkata")
        self.go("topics", "orders", "records", "2", "50")
        shown = page.locator("dialog dd").first.inner_text()
        expected = [51, 51, 50, 50, 50, 50]
        self.go("groups", "billing")
        self.see("High watermark")
        self.press("Reset offsets")
        self.fill({"Reset to": "time", "Time": "2026-02-30 10:00"}, "Preview", "is not a time like")
        self.fill({"Time": shown}, "Preview", "read 238 records again, and skip 0")
        self.screenshots("reset")
        self.assertEqual(offsets(), [90] * 6)
        self.confirm("Reset")
        self.assertEqual(offsets(), expected)
        self.press("Reset offsets")
        self.fill({"Partitions": "0, 4-6", "Reset to": "shift", "Records": "1,000"}, "Preview", "no partition 6")
        self.fill({"Partitions": "0, 4-5"}, "Preview", "outside the log in 3 partitions")
        self.confirm("Reset")
        self.assertEqual(offsets(), [100, 51, 50, 50, 100, 100])
        plan = ask(self.node, "group", "reset-offsets", "billing", "--all-topics", "--to-datetime", shown)
        self.assertEqual([row["new_offset"] for row in plan], expected)

    def test_share_and_streams_groups_are_reset_once_they_are_empty(self):
        node = self.enterContext(Node(*SETTINGS, "ottla.console.writable=true"))
        cli(node, "produce", "orders", stdin=b"x\n" * 10)
        call = caller(self.enterContext(contextlib.closing(Connection(node.port))))
        share = ShareMember(call, "jobs", "orders")
        share.work()
        streams = StreamsMember(call, "totals", counting_topology("totals", "orders")).stable().commit("orders", 4)
        for member in (share, streams):
            self.open(node)
            self.go("groups", member.group)
            self.press("Reset offsets")
            self.fill({"Reset to": "offset", "Offset": "7"}, "Preview", "Stop its consumers first")
            member.leave()
            self.press("Preview")
            self.confirm("Reset")
            expect(self.page.locator(".stat", has_text="Lag").locator(".value")).to_have_text("3")

    def test_only_the_previewed_records_are_deleted(self):
        for number in range(9):
            self.shop.write("customers", number % 3, b"old")
        self.open(self.node)
        self.go("topics", "customers")
        self.press("Delete records")
        self.fill({"Offset": "4"}, "Preview", "ends at offset 3")
        self.fill({"Delete": "end"}, "Preview", "9 records in 3 partitions will be lost")
        self.screenshots("delete-records")
        self.shop.write("customers", 1, b"late")
        self.fill({}, "Delete", "The name does not match")
        self.fill({"Type the topic's name to confirm": "customers"}, "Delete")
        expect(self.page.locator("button.record .value")).to_have_text(["late"])

    def test_acls_are_added_changed_and_deleted(self):
        page = self.open(self.node, "acls")
        cli(self.node, "acl", "allow", "bob", "read", "topic:pay")
        self.press("New ACL")
        self.fill({"Principal": "bob*", "Resource name": "pay"}, "Preview", "must be one user")
        self.fill({"Principal": "CN=a, OU=b"}, "Preview", "without spaces")
        self.fill({"Principal": "bob", "Resource name": "pay,hr"}, "Preview", "is not the name of one topic")
        self.fill({"Resource name": "pay*"}, "Preview", "leave out the *")
        self.fill({"Resource name": "pay", "Pattern": "Prefix", "Host": "app-1"}, "Preview", "must be an IP address")
        self.screenshots("acl-form")
        self.fill({"Host": "192.0.2.7"}, "Preview", 'Allow Read on every topic that starts with "pay" for User:bob')
        self.confirm("Save")
        self.row("Prefix").get_by_role("button", name="Edit").click()
        self.fill({"Permission": "Deny"}, "Preview")
        self.confirm("Save")
        expect(self.row("Prefix")).to_contain_text(["Deny Read"])
        self.screenshots("acls-writable")
        self.row("Prefix").get_by_role("button", name="Delete").click()
        expect(page.locator("dialog[open]")).to_contain_text("This can widen access")
        self.confirm("Delete")
        expect(page.locator("tbody .badge")).to_have_text(["Allow Read"])

    def test_a_topic_is_created_with_settings(self):
        self.open(self.node, "topics")
        self.press("New topic")
        settings = "Settings, one per line"
        self.fill({"Name": "tuned", settings: "retention.ms=1\nretention.ms=2"}, "Preview", "more than once")
        self.fill({settings: "cleanup.policy=tidy"}, "Preview", "Nothing was changed", "tidy")
        self.fill({settings: " retention.ms = 86400000\r\n\ncleanup.policy=compact"}, "Preview", "1 day")
        self.screenshots("create-topic")
        self.confirm("Create")
        self.assertEqual(ask(self.node, "topic", "describe", "tuned")[0]["settings"],
                         {"retention.ms": "86400000", "cleanup.policy": "compact"})


class Incident(BrowserTest):
    @classmethod
    def setUpClass(cls):
        cls.stack = cls.enterClassContext(contextlib.ExitStack())
        cls.cluster = LocalCluster()
        for node in cls.cluster.nodes:
            node.overrides += ["ottla.console.writable=true", f"schema.registry.listener=127.0.0.1:{free_port()}",
                               *SMALL]
        cls.node = cls.stack.enter_context(cls.cluster).nodes[0]
        cls.cluster.nodes[2].restart("stop")
        wait_until(lambda: is_ready(cls.cluster.nodes[2]))
        cls.shop = Shop(cls.cluster, cls.stack)
        cls.shop.start_traffic()
        cls.shop.start_consumer("analytics", MARKUP, "clickstream")

    def point_at(self, chart, pattern):
        canvas = self.page.get_by_role("img", name=chart, exact=True)

        def shows_value():
            for from_right in (60, 40, 20):
                canvas.hover(position={"x": canvas.bounding_box()["width"] - from_right, "y": 60})
            return re.search(pattern, canvas.locator("+ .tip").inner_text())

        wait_until(shows_value)

    def test_the_history_has_values_under_the_pointer_and_marks_events(self):
        cli(self.cluster, "config", "alter", "group", MARKUP, "--set", "share.auto.offset.reset=earliest")
        page = self.open(self.node, "history")
        self.see("Broker 3 restarted", f"Group {MARKUP} changed: share.auto.offset.reset")
        for chart, unit in (("Disk use", "%"), ("Disk saturation", "%"), ("Fetch latency at the log end", " m?s"),
                            ("Produce latency", " m?s"), ("Produced", " KiB/s"), ("Requests", "K?/s"), ("CPU", "%"),
                            ("Connections", "")):
            self.point_at(chart, rf"Broker 2: [\d.]+{unit}")
        self.point_at("Busiest topics", r"clickstream: [\d.]+ KiB/s")
        page.screenshot(path=SCREENSHOTS / "history-pointer.png", full_page=True)
        self.go("groups", "billing")
        self.point_at("Lag", "Lag: 60")
        page.route("**/calls/Node*", lambda route: route.fulfill(json=route.fetch().json() | {"brokers": [{"id": 4}]}))
        self.see("Broker 4 does not respond, so its part is missing")
        page.unroute_all(behavior="ignoreErrors")

        def as_after_a_day(route):
            history = route.fetch().json()
            history["startedAt"] -= 86_400_000
            steps = range(route.request.post_data_json["spanMs"] // history["step"])
            history["series"]["produced"] = [at % 200 * 10_000 for at in steps]
            route.fulfill(json=history)

        self.go("users")
        page.route("**/calls/History*", as_after_a_day)
        self.go("history")
        self.see("Steps of 120 s")
        self.screenshot("history-day")
        page.unroute_all(behavior="ignoreErrors")

    def test_a_client_that_changes_its_id_is_one_row_and_gets_a_quota_by_its_user(self):
        for number in range(3000):
            with contextlib.closing(Connection(self.node.port)) as client:
                client.client_id = f"job-{number}"
                client.call("ApiVersions", 3, {"client_software_name": "cron", "client_software_version": "1"})
                client.call("Metadata", 1, {"topics": []})
        self.open(self.node, "clients")
        row = self.page.locator("tbody tr").first
        expect(row).to_contain_text(re.compile(r"\(changing ids\)3,000 ids like job-\d+.*\d%"))
        self.screenshots("clients-changing-ids")
        row.get_by_role("button", name="Quota").click()
        expect(self.page.locator("dialog option")).to_have_text(["All clients of User:ANONYMOUS"])

    def test_a_topic_names_its_clients_and_one_gets_a_quota(self):
        self.open(self.node, "users")
        self.go("topics", "clickstream", "clients")
        expect(self.row("wire")).to_contain_text("writes clickstream")
        expect(self.row(MARKUP)).to_contain_text("librdkafka")
        self.row(MARKUP).get_by_role("button", name="Quota").click()
        self.fill({"Consumed bytes per second": "1,5"}, "Preview", "must be a number of bytes")
        self.screenshots("quota")
        self.fill({"Consumed bytes per second": "2 KiB"}, "Preview", "none → 2.0 KiB/s")
        self.confirm("Save")
        self.assertEqual([(row["user"], row["client_id"]) for row in ask(self.cluster, "quota", "list")],
                         [("ANONYMOUS", MARKUP)])
        self.see("Throttled")
        self.screenshots("topic-clients")
        self.row(MARKUP).get_by_role("button", name="Quota").click()
        self.fill({"Consumed bytes per second": "none"}, "Preview", "2.0 KiB/s → none")
        self.confirm("Save")

    def test_a_queue_shows_what_is_late_and_its_dead_letters_are_redriven_by_cause(self):
        create_queue(self.node, "ottla.share.max.unfinished.records=100")
        make_dead_letters(self.node, MARKUP.encode())
        cli(self.node, "produce", "jobs", "--deliver-at", "1h", stdin=b"later\n" * 300)
        worker = self.enterContext(subprocess.Popen(
            [OTTLA, "consume", "jobs", "--share", "--group", "workers", "--bootstrap-server", self.node.address]))
        self.addCleanup(worker.kill)
        page = self.open(self.node, "groups")
        expect(self.row("workers").locator("td")).to_have_text(
            ["workers", "Stable", "share", "1", re.compile("."), "0", "0 s"])
        cli(self.node, "produce", "jobs", stdin=b"now\n" * 5000)
        expect(self.row("workers").locator("td")).to_contain_text(["Late", "5,000"])
        self.go("topics", "dlq.jobs")
        self.see("Offset rejected by client.", "jobs-0 @ 2")
        expect(page.locator("div.records")).not_to_contain_text("null")
        self.screenshots("dead-letter-topic")
        self.go("groups", "workers")
        self.see("300 more are not due yet", "3 not redriven", MARKUP, "ottla.share.ordering", "max.delay.ms of jobs")
        page.screenshot(path=SCREENSHOTS / "late-queue.png", full_page=True)
        self.press("Redrive")
        self.fill({"Cause": "rejected"}, "Preview", "Rejected, to jobs")
        self.screenshots("redrive")
        self.confirm("Send 2 records")
        self.see("Sent 2 records again", "1 not redriven")
        page.get_by_role("link", name="jobs-0 @ 1").click()
        self.see("ottla-expires-at", within="dialog")

    def test_partitions_are_added_and_a_topic_is_undeleted(self):
        key = "customer-4f1c2a9e-77b0-4c35-9d1e-0a6b8c"
        self.shop.write("fraud.alerts", 0, b"kept", key.encode())
        page = self.open(self.node, "users")
        self.go("topics", "fraud.alerts")
        self.press("Add partitions")
        self.fill({"New total": "1"}, "Preview", "2 or more")
        self.fill({"New total": "4"}, "Preview", "1 → 4")
        self.confirm("Add 3 partitions")
        self.see("4 partitions")
        self.go("trash")
        cli(self.cluster, "topic", "delete", "fraud.alerts")
        self.row("fraud.alerts").get_by_role("button", name="Undelete").click()
        self.fill({"Name": "orders"}, "Preview", "already exists")
        self.screenshots("undelete")
        self.fill({"Name": "fraud.alerts"}, "Preview")
        self.confirm("Undelete")
        cli(self.cluster, "consume", "fraud.alerts", "--from-beginning", "--max-messages", "1")
        page.get_by_role("link", name="fraud.alerts").click()
        self.see("kept", key)
        self.assertTrue(page.locator("button.record .key").evaluate("(one) => one.scrollWidth <= one.clientWidth"))

    def test_a_schema_version_is_registered(self):
        cli(self.node, "schema", "register", "totals", "-", "--type=avro", stdin=b'"int"')
        self.open(self.node, "schemas").get_by_role("link", name="totals").click()
        self.press("New version")
        self.fill({"New schema": '"string"'}, "Preview", "would reject this schema")
        self.fill({"New schema": '"long"'}, "Preview", "It is backward compatible")
        self.screenshots("register")
        self.confirm("Register")
        self.see("Version 2", "Changes from version 1")

    def test_a_user_is_added_and_deleted(self):
        self.open(self.node, "users")
        self.press("New user")
        self.fill({"Name": MARKUP, "Password": "a", "Password again": "b"}, "Preview", "The passwords differ")
        self.fill({"Password again": "a"}, "Preview", "SCRAM-SHA-512")
        self.confirm("Save")
        self.see(MARKUP)
        self.screenshots("users")
        self.assertEqual([row["user"] for row in ask(self.node, "user", "list")], [MARKUP] * 2)
        self.row(MARKUP).get_by_role("button", name="Delete").click()
        self.fill({"Type its name to confirm": MARKUP}, "Delete", "There are no SCRAM users")

    def test_totals_errors_and_addresses_are_shown_whole(self):
        self.shop.commit("partial", "orders", {0: 90})
        page = self.open(self.node, "groups")
        expect(self.row("partial").locator("td")).to_contain_text(["5 partitions without a commit", "≥ 10"])
        self.go("groups", "partial")
        self.see("and up to 500 in 5 partitions without a commit")
        self.screenshots("uncommitted")
        self.go("topics", "no such name")
        self.see("letters, digits, dots")
        page.set_viewport_size({"width": 1100, "height": 900})
        self.go("overview")
        self.assertEqual(page.get_by_text(self.node.address).evaluate("(one) => one.getClientRects().length"), 1)


class ManyTopics(BrowserTest):
    def test_ten_thousand_topics_are_paged_filtered_and_sorted(self):
        node = self.enterContext(Node())
        with contextlib.closing(Connection(node.port, 600)) as client:
            for first in range(0, 10_000, 2000):
                topics = [{"name": f"topic-{number}", "num_partitions": 1, "replication_factor": 1}
                          for number in range(first, first + 2000)]
                client.succeed("CreateTopics", 4, {"topics": topics, "timeout_ms": 600_000})
        cli(node, "produce", "topic-7777", stdin=b"x" * 5000 + b"\n")
        for size in SIZES:
            page = self.open(node, "topics", size)
            self.see("10,000 topics", "1–50 of 10,000")
            page.get_by_role("button", name="Next").click()
            expect(page.locator("tbody a")).to_have_text([f"topic-{number}" for number in range(50, 100)])
            page.get_by_role("button", name="Size").click()
            expect(page.locator("tbody a").first).to_have_text("topic-7777")
            self.screenshot(f"many-{size}")
            page.get_by_label("Filter topics").fill("c-999")
            expect(page.locator("tbody tr")).to_have_count(11)


if __name__ == "__main__":
    unittest.main()
