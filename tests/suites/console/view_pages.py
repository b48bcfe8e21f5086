# SPDX-License-Identifier: Apache-2.0
"""What the pages show on three nodes: all that is there, with its age, and within reach. browser_test.py runs these."""
import contextlib
import json
import re

from browser import SCREENSHOTS, setUpModule  # noqa: F401
from tests.integration.console_client import Node, SecuredCluster
from tests.integration.messages import Connection
from tests.support.harness import cli, free_port, is_ready, wait_until
from playwright.sync_api import expect
from shop import now
from tests.integration.wire import batch, record, seal
from three_nodes import ThreeNodes

FAULTS = ("fail", "refuse", "hang", "lose")
DAY_MS = 86_400_000
OLD = re.compile(r"The gray data is \d+ (s|min)")


class Views(ThreeNodes):
    def connect(self, number):
        return self.enterContext(contextlib.closing(Connection(self.cluster.nodes[number - 1].port)))

    def create(self, topic, partitions=1):
        """Returns a connection to the leader of each partition."""
        clients = {number: self.connect(number) for number in (1, 2, 3)}
        clients[1].create_topic(topic, partitions, replicas=3)
        leaders = clients[1].partitions(topic)
        return [clients[leaders[partition][0]] for partition in range(partitions)]

    def write(self, leaders, topic, partition, values, timestamp=None):
        records = batch(values, timestamp or now())
        wait_until(lambda: leaders[partition].produce(topic, records, partition=partition)[0] == 0)

    def coordinator(self, key, key_type):
        found = self.connect(1).succeed("FindCoordinator", 3, {"key": key, "key_type": key_type})
        return self.connect(found["node_id"])

    def transact(self, name, leaders, topics, values):
        """Writes to partition 0 of the first topic. Returns the function that ends the transaction."""
        client = self.coordinator(name, 1)
        given = client.succeed("InitProducerId", 1, {"transactional_id": name, "transaction_timeout_ms": 900_000})
        ids = {"transactional_id": name, "producer_id": given["producer_id"], "producer_epoch": given["producer_epoch"]}
        added = ids | {"topics": [{"name": topic, "partitions": [0]} for topic in topics]}
        client.succeed("AddPartitionsToTxn", 1, {f"v3_and_below_{key}": value for key, value in added.items()},
                       retried={3, 14, 15, 16, 51})
        payload = b"".join(record(at, value) for at, value in enumerate(values))
        records = seal(len(values), payload, now(), (ids["producer_id"], ids["producer_epoch"], 0), codec=0x10)
        leaders[0].succeed("Produce", 7, {
            "transactional_id": name, "acks": -1, "timeout_ms": 30000,
            "topic_data": [{"name": topics[0], "partition_data": [{"index": 0, "records": records}]}]})
        return lambda: client.succeed("EndTxn", 1, ids | {"committed": True})

    def open_tail(self, topic):
        self.open(self.node, "users")
        self.go("topics", topic)
        self.press("Live tail")
        self.see("· live", within=".record-list footer")

    def is_gray(self, locator):
        return locator.evaluate("""(one) => {
            for (; one; one = one.parentElement) if (getComputedStyle(one).filter.includes("grayscale")) return true;
            return false;
        }""")


class NothingLeftOut(Views):
    @classmethod
    def new_cluster(cls):
        cluster = super().new_cluster()
        for node in cluster.nodes:
            node.overrides.append(f"schema.registry.listener=127.0.0.1:{free_port()}")
        return cluster

    def test_the_tail_accounts_for_every_record_through_wrong_clocks_markers_and_faults(self):
        leaders = self.create("clicks", 12)
        self.open_tail("clicks")
        self.page.evaluate("""() => {
            const list = document.querySelector("div.records");
            window.seen = new Set();
            const note = () => list.querySelectorAll("button").forEach((row) => seen.add(row.dataset.key));
            new MutationObserver(note).observe(list, {childList: true, subtree: true});
        }""")
        produced = 0

        def expect_all_counted():
            footer = self.page.locator(".record-list footer")
            expect(footer).to_contain_text(f"live · {produced:,} new")
            shown, skipped = (int(one.replace(",", "")) for one in
                              re.search(r"([\d,]+) shown, ([\d,]+) skipped", footer.inner_text()).groups())
            self.assertEqual((shown + skipped, shown), (produced, self.page.evaluate("seen.size")))
            expect(footer).to_be_in_viewport(ratio=1)

        for partition in range(12):
            self.write(leaders, "clicks", partition, [b"burst"] * 417, now() + 1_800_000)
        produced += 12 * 417
        expect_all_counted()
        self.write(leaders, "clicks", 5, [b"from yesterday"], now() - DAY_MS)
        produced += 1
        expect(self.page.locator("button.record").first).to_contain_text("from yesterday")

        for kind in FAULTS:
            with self.subTest(kind):
                fault = self.fault("Records", kind, when=lambda params: params["partitions"])
                self.write(leaders, "clicks", 1, [kind.encode()])
                produced += 1
                fault.wait()
                if kind == "hang":
                    self.see("not live", "does not respond")
                    fault.end()
                expect(self.page.locator("button.record").first).to_contain_text(kind)
                expect_all_counted()

        # The markers of these transactions lie among the offsets that the tail skips.
        held = self.fault("Metadata", "hang", times=None)
        held.wait(2)
        for number in range(3):
            self.transact(f"clicker-{number}", leaders, ["clicks"], [b"paid"] * 300)()
        produced += 900
        counting = self.fault("Records", "lose", when=lambda params: "onlyCount" in params)
        held.end()
        counting.wait()
        expect_all_counted()
        self.screenshots("tail")

    def recreate(self, topic, counts):
        """Gives the new topic so many records in each partition."""
        self.connect(1).delete_topic(topic)

        def is_gone(node):
            url = f"{self.origin}/api/calls/Metadata?node={node}"
            return not self.page.request.post(url, data={"topics": [{"name": topic}]}).json()["topics"][0]["partitions"]

        wait_until(lambda: all(map(is_gone, (1, 2, 3))))
        leaders = self.create(topic, len(counts))
        for partition, count in enumerate(counts):
            self.write(leaders, topic, partition, [b"second"] * count)

    def test_the_tail_and_a_search_start_over_in_a_topic_that_was_created_again(self):
        leaders = self.create("reborn", 2)
        for partition in range(2):
            self.write(leaders, "reborn", partition, [b"first"] * 40)
        self.open_tail("reborn")
        values = self.page.locator("button.record .value")
        # The tail does not see that the topic is missing. One new end is below its position, and one is above.
        held = self.fault("Metadata", "hang", times=None)
        held.wait(2)
        self.recreate("reborn", [25, 60])
        held.end()
        self.see("deleted and created again", "85 records · live · 85 new: 85 shown, 0 skipped")
        expect(values).to_have_text(["second"] * 85)

        self.press("Live tail")
        self.fill({"Search": "second"}, "Search", "50 records")
        expect(self.page.get_by_text("deleted and created again")).to_have_count(0)
        self.recreate("reborn", [1, 2, 3])
        self.press("Load more")
        self.see("The search has started over", "6 records · 6 searched")

        # The topic changes between a search's Metadata request and its first read.
        held = self.fault("Records", "hang", times=None)
        self.press("Search")
        held.wait()
        self.recreate("reborn", [4, 4, 4])
        held.end()
        self.see("The search has started over", "12 records · 12 searched")

    def test_the_tail_continues_from_an_end_that_went_back(self):
        leaders = self.create("cut")
        self.write(leaders, "cut", 0, [b"record"] * 10)
        self.open_tail("cut")
        is_truncated = True

        def truncate(route):
            body = route.fetch().json()
            if is_truncated and route.request.post_data_json["topics"][0]["partitions"][0]["timestamp"] == -1:
                body["topics"][0]["partitions"][0]["offset"] = 4
            route.fulfill(json=body)

        self.page.route("**/api/calls/ListOffsets*", truncate)
        self.addCleanup(self.page.unroute_all, behavior="ignoreErrors")
        self.see("Partition 0 was truncated to offset 4", "4 records · live")
        is_truncated = False
        self.see("about 6 new: 6 shown")
        expect(self.page.locator("button.record .offset")).to_have_text([str(at) for at in range(9, -1, -1)])

    def test_the_tail_finds_a_truncation_after_which_the_log_has_grown_again(self):
        first, second, third = self.cluster.nodes
        configs = {"unclean.leader.election.enable": "true", "min.insync.replicas": "1"}
        self.connect(1).succeed("CreateTopics", 7, {"timeout_ms": 30_000, "topics": [{
            "name": "regrown", "num_partitions": -1, "replication_factor": -1,
            "assignments": [{"partition_index": 0, "broker_ids": [2, 3]}],
            "configs": [{"name": name, "value": value} for name, value in configs.items()]}]})
        cli(first, "produce", "regrown", stdin=b"kept\n" * 4)
        self.open_tail("regrown")
        self.take_down(third)
        cli(first, "produce", "regrown", stdin=b"lost\n" * 6)
        self.see("live · 6 new: 6 shown")
        held = self.fault("Metadata", "hang", times=None)
        held.wait(2)
        self.take_down(second)
        third.start()
        wait_until(lambda: is_ready(third) and self.connect(3).partitions("regrown")[0][0] == 3)
        self.write([self.connect(3)], "regrown", 0, [b"new"] * 8)
        lost = self.fault("OffsetForLeaderEpoch", "lose")
        held.end()
        lost.wait()
        self.see("Partition 0 was truncated to offset 4", "about 14 new: 14 shown")
        expect(self.page.locator("button.record .value")).to_have_text(["new"] * 8 + ["kept"] * 4)

    def test_a_search_finds_what_the_page_shows(self):
        leaders = self.create("people", 3)
        values = [json.dumps({"name": "Müller 😀", "customer": {"id": 987654}}), '{"path":"a\\/b","paid":"true"}',
                  '{"name":"Jürgen","customer":{"id":"987655"}}', '{"orderId":"o-1"}']
        for number, value in enumerate([*map(str.encode, values), b"b\0\xff\xfe"]):
            self.write(leaders, "people", number % 3, [value])
        schema = b'syntax = "proto3"; message Order { string order_id = 1; int64 total_cents = 2; }'
        cli(self.node, "schema", "register", "people-value", "-", "--type=protobuf", stdin=schema)
        cli(self.node, "produce", "people", "--encode", stdin=b'{"order_id": "o-1", "total_cents": 250}')
        self.open(self.node, "users")
        self.go("topics", "people")
        cases = [("Müller ", "", ["987654"]), ("😀", "", ["987654"]), ("J\\u00fcrgen", "", ["987655"]),
                 ("a/b", "", ["path"]), ('"name": "Jürgen"', "", ["987655"]), ("00 ff fe", "", ["62 00"]),
                 ("", 'customer.id = "987654"', ["987654"]), ("", 'customer.id != "987654"', ["987655"]),
                 ("", "customer.id ~ 7654", ["987654"]), ("", "paid = true", ["path"]),
                 ("", "order_id = o-1", ["totalCents"]), ("", "total_cents > 100", ["totalCents"]), ("Meier", "", [])]
        for search, conditions, found in cases:
            with self.subTest(search + conditions):
                self.fill({"Search": search, "JSON filter": conditions}, "Search", "6 searched")
                expect(self.page.locator("button.record .value")).to_contain_text(found)
                expect(self.page.locator("button.record")).to_have_count(len(found))
        self.see("No record matches")

    def test_a_search_that_paused_or_failed_says_so_and_goes_on(self):
        leaders = self.create("haystack", 3)
        for partition in range(3):
            self.write(leaders, "haystack", partition, [b"needle"] + [b"hay"] * 999)
        page = self.open(self.node, "users")
        self.go("topics", "haystack")
        self.see("50 records")
        for kind in FAULTS:
            with self.subTest(kind):
                # The page's first load may still be reading.
                fault = self.fault("Records", kind, node=2, when=lambda params: params.get("search") == "needle")
                self.fill({"Search": "needle"}, "Search")
                fault.wait()
                if kind == "hang":
                    page.clock.set_system_time(now() / 1000 + 11)
                    fault.end()
                self.see("No match so far" if kind == "hang" else "Cannot load this")
                expect(page.locator("main")).not_to_contain_text("No record matches")
                self.press("Load more" if kind == "hang" else "Try again")
                self.see("3 records · 3,000 searched")

    def test_a_group_names_its_members_and_the_transaction_that_it_waits_for(self):
        topics = [f"ledger-{letter}" for letter in "abcdefghijkl"]
        leaders = self.create(topics[0], 2)
        for topic in topics[1:]:
            self.create(topic)
        self.write(leaders, topics[0], 0, [b"settled"])
        for group, offset in (("auditors", 1), ("slow", 0), ("uncommitted-readers", 2)):
            self.coordinator(group, 0).succeed("OffsetCommit", 7, {"group_id": group, "topics": [
                {"name": topics[0], "partitions": [{"partition_index": 0, "committed_offset": offset}]}]})
        commit = self.transact("month-end", leaders, topics, [b"open"] * 3)
        page = self.open(self.node, "groups")
        expect(self.row("Open transaction")).to_contain_text(["auditors"])
        expect(self.row("Open transaction")).to_have_count(1)
        self.coordinator("auditors", 0).succeed("ConsumerGroupHeartbeat", 1, {
            "group_id": "auditors", "member_id": "member-7", "instance_id": "pod-3", "rebalance_timeout_ms": 60_000,
            "subscribed_topic_names": topics[:1], "topic_partitions": []})
        self.go("groups", "auditors")
        self.see("ledger-a (0) belongs to the transaction month-end")
        expect(self.row("Open transaction")).to_contain_text(re.compile(r"pod-3.*member-7.*127\.0\.0\.1"))
        self.screenshots("group-held")
        page.get_by_role("link", name="month-end").click()
        page.get_by_label("Filter by id or topic").fill("ledger-l")
        page.get_by_text("and 7 more").click()
        self.fault("ListTransactions", "refuse", node=2)
        self.see("The data of broker 2 is missing")
        expect(page.get_by_text("The data of broker 2 is missing")).to_have_count(0)
        if page.locator("details[open]").count() == 0:  # Broker 2 was its coordinator.
            page.get_by_text("and 7 more").click()
        expect(self.row("month-end").get_by_role("link")).to_have_count(12)
        commit()
        self.go("groups", "auditors")
        self.see("High watermark")
        expect(page.get_by_text("open transaction")).to_have_count(0)

    def test_the_quotas_of_clients_that_have_left_are_listed(self):
        entities = [[("user", "bob"), ("client-id", "gone")], [("user", None)], [("ip", "192.0.2.7")]]
        entries = [{"entity": [{"entity_type": kind, "entity_name": name} for kind, name in entity],
                    "ops": [{"key": key, "value": 102_400}]} for entity, key in
                   zip(entities, ("producer_byte_rate", "consumer_byte_rate", "connection_creation_rate"), strict=True)]
        self.connect(1).succeed("AlterClientQuotas", 1, {"entries": entries})
        self.open(self.node, "clients")
        expect(self.row("user bob, client id gone")).to_contain_text("producer_byte_rate 100 KiB/s")
        self.see("default user", "address 192.0.2.7")
        self.screenshots("quotas")
        self.row("client id gone").get_by_role("button", name="Edit").click()
        self.fill({"Consumed bytes per second": "100 KiB/s"}, "Preview", "none → 100 KiB/s")
        self.confirm("Save")
        self.row("client id gone").get_by_role("button", name="Remove").click()
        self.see("100 KiB/s → none", within="dialog")
        self.confirm("Remove")
        expect(self.row("client id gone")).to_have_count(0)


class OldData(Views):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for topic, partitions in (("orders", "12"), ("payments", "6")):
            cli(cls.node, "topic", "create", topic, "--partitions", partitions)
        cli(cls.node, "group", "reset-offsets", "billing", "--topic", "orders", "--to-earliest", "--execute")

    def test_a_page_whose_refresh_fails_or_hangs_keeps_its_data_in_gray_with_its_age(self):
        page = self.open(self.node, "users")
        pages = [(["overview"], "3 of 3", "hang"), (["topics"], "payments", "fail"), (["groups"], "billing", "lose"),
                 (["groups", "billing"], "orders", "refuse"), (["brokers", "2"], "Online", "hang"),
                 (["topics", "orders", "partitions"], "Broker 3", "lose"), (["clients"], "no quotas", "fail")]
        for route, text, kind in pages:
            with self.subTest(route=route, kind=kind), contextlib.ExitStack() as faults:
                self.go(*route)
                shown = page.locator(".card").get_by_text(text).first
                expect(shown).to_be_visible()
                fault = self.fault(r"\w+", kind, times=None)
                faults.callback(fault.end)
                self.see(OLD, "Too many console calls" if kind == "refuse" else "Node 1, which serves this console")
                wait_until(lambda shown=shown: self.is_gray(shown))
                fault.end()
                expect(page.get_by_text(OLD)).to_have_count(0)
                self.assertFalse(self.is_gray(shown))

    def test_what_a_first_load_has_drawn_turns_gray_if_the_rest_hangs(self):
        page = self.open(self.node, "users")
        fault = self.fault("TopicStats", "hang", times=None)
        self.addCleanup(fault.end)
        self.go("brokers", "2")
        shown = page.locator(".card").get_by_text("Online").first
        expect(shown).to_be_visible()
        wait_until(lambda: self.is_gray(shown))

    def test_the_overview_of_a_dead_node_claims_nothing(self):
        page = self.open(self.node)
        self.see("The cluster is healthy", "Follower")
        expect(page.locator(".four .value")).to_contain_text(["3 of 3", re.compile("^2$"), re.compile("^18$")])
        metrics = [page.request.get(f"http://127.0.0.1:{node.admin}/metrics").text() for node in self.cluster.nodes]
        self.assertRegex("".join(metrics), r"(?m)^ottla_cluster_partitions 21$")
        self.take_down(self.node)
        self.see(OLD, "Node 1, which serves this console, does not respond")
        self.assertTrue(self.is_gray(page.get_by_text("Ready", exact=True).first))
        self.assertNotRegex(page.locator("main").inner_text(), "healthy|no leader|is missing")
        self.screenshots("serving-node-dead")
        self.node.start()
        self.see("The cluster is healthy")
        expect(page.get_by_text(OLD)).to_have_count(0)

    def test_with_a_broker_down_health_promises_only_what_is_possible(self):
        page = self.open(self.node, "users")
        self.go("brokers", "3")
        self.see("Online")
        self.take_down(self.cluster.nodes[2])
        self.see("Broker 3 is down", OLD)
        self.screenshot("broker-down")
        self.go("overview")
        self.see("one more failure stops writes", "its replicas cannot move elsewhere", "no other broker can take it",
                 "18 under-replicated")
        self.assertNotRegex(page.locator("main").inner_text(), "broker drain|are replaced in")
        page.screenshot(path=SCREENSHOTS / "one-of-three-down.png", full_page=True)


class RevokedRights(Views):
    @classmethod
    def new_cluster(cls):
        return SecuredCluster(3)

    def test_an_idle_tail_stops_being_live_with_its_acl(self):
        cli(self.node, "produce", "payments", stdin=b"paid\n")
        cli(self.node, "user", "set", "alice", stdin=b"wonderland\n")
        for operation in ("describe", "read"):
            cli(self.node, "acl", "allow", "alice", operation, "topic:payments")
        self.open(self.node, "topics")
        self.see("Log in")
        self.fill({"User": "alice", "Password": "wonderland"}, "Log in", "payments")
        self.go("topics", "payments")
        self.press("Live tail")
        self.see("1 record · live")
        cli(self.node, "acl", "deny", "alice", "read", "topic:payments")
        self.see(OLD, "not live")
        self.assertTrue(self.is_gray(self.page.locator("button.record")))
        self.screenshot("tail-revoked")


class DeadSource(Views):
    def test_a_mirror_whose_source_is_dead_is_stalled_also_after_a_restart(self):
        source = self.enterContext(Node())
        cli(source, "produce", "remote", stdin=b"x\n")
        cli(self.node, "mirror", "create", "east", "--source", source.address)
        self.open(self.node, "mirrors")
        expect(self.row("east").locator("[data-label=Lag]")).to_have_text("0")
        expect(self.row("east").locator(".badge.good")).to_have_text("Mirroring")
        source.kill()
        expect(self.row("east").locator(".badge.bad")).to_have_text("Stalled")
        expect(self.row("east").locator("[data-label=Lag]")).to_have_text("–")
        self.go("mirrors", "east")
        expect(self.row("remote").locator(".badge.bad")).to_have_text("Stalled")
        self.screenshots("mirror-stalled")
        for node in self.cluster.nodes:
            node.restart("stop")
            wait_until(lambda: all(map(is_ready, self.cluster.nodes)))
        page = self.open(self.node, "mirrors")
        expect(self.row("east")).to_have_count(1)
        self.assertEqual(page.locator("tbody .badge.good").count(), 0)
        expect(self.row("east").locator(".badge.bad")).to_have_text("Stalled")
        expect(self.row("east").locator("[data-label=Lag]")).to_have_text("–")
        self.go("mirrors", "east")
        expect(self.row("remote").locator(".badge.bad")).to_have_text("Stalled")


class ChartsAfterAStart(Views):
    def test_the_small_charts_begin_with_the_saved_history(self):
        leaders = self.create("steady", 3)
        page = self.open(self.node)
        self.see("peak")
        expect(page.locator(".traffic").first).not_to_contain_text("unknown")

        def is_saved():
            for partition in range(3):
                self.write(leaders, "steady", partition, [b"x" * 1000] * 3)
            series = page.request.post(f"{self.origin}/api/calls/History", data={"spanMs": 60_000}).json()["series"]
            return len([value for value in series.get("produced", []) if value]) >= 3

        wait_until(is_saved, limit=120)
        for node in self.cluster.nodes:
            node.restart("stop")
            wait_until(lambda: all(map(is_ready, self.cluster.nodes)))
        for route in (["overview"], ["brokers", "2"], ["topics", "steady", "partitions"]):
            self.go(*route)
            self.see(re.compile(r"peak (≥ )?[\d.]+ KiB/s"))
            wait_until(lambda: page.locator(".traffic").first.locator("title", has_not_text="Unknown").count() >= 50)
            self.screenshot(f"{route[0]}-restarted")


class Reach(Views):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for topic in ("orders", "payments", "gone"):
            cli(cls.node, "produce", topic, "--header", "a=b", stdin=b"x\n" * 60)
        cli(cls.node, "topic", "delete", "gone")
        cli(cls.node, "group", "reset-offsets", "billing", "--topic", "orders", "--to-earliest", "--execute")

    def test_nothing_is_hidden_or_off_the_screen_in_a_small_window(self):
        pages = [(["overview"], "Follower"), (["topics"], "payments"), (["topics", "orders"], "50 records"),
                 (["topics", "orders", "settings"], "Default"), (["topics", "orders", "partitions"], "Broker"),
                 (["trash"], "gone"), (["groups"], "billing"), (["groups", "billing"], "orders"),
                 (["clients"], "no quotas"), (["brokers", "2"], "Online"), (["history"], "Broker 1 started")]
        page = self.open(self.node, "users")
        for width, height in ((911, 440), (390, 844), (320, 568)):
            page.set_viewport_size({"width": width, "height": height})
            for route, text in pages:
                with self.subTest(width=width, route=route):
                    self.go(*route)
                    self.see(text, within="main")
                    self.screenshot(f"{'-'.join(route)}-{width}")
                    self.assertEqual(page.evaluate("""[...document.querySelectorAll("nav a, td, button.record > *")]
                        .filter((one) => one.textContent && !one.closest("[hidden]"))
                        .filter((one) => !one.checkVisibility() || one.getBoundingClientRect().right > innerWidth)
                        .map((one) => one.textContent)"""), [])
        for height in (440, 250):
            page.set_viewport_size({"width": 911, "height": height})
            for control in page.locator("aside :is(a, button)").all():
                control.scroll_into_view_if_needed()
                expect(control).to_be_in_viewport(ratio=0.9)

    def test_the_focus_outlasts_sorting_refreshes_faults_and_navigation(self):
        page = self.open(self.node, "topics")

        def activate(control):
            control.focus()
            page.keyboard.press("Enter")

        size = page.get_by_role("button", name="Size")
        for order in ("descending", "ascending"):
            activate(size)
            expect(page.locator(f"th[aria-sort={order}] button")).to_be_focused()
        orders = page.get_by_role("link", name="orders")
        orders.focus()
        for kind in FAULTS:
            fault = self.fault("Topics", kind)
            cli(self.node, "topic", "create", f"empty-{kind}")  # It moves the row down.
            fault.wait()
            fault.end()
            self.see(f"empty-{kind}")
            expect(orders).to_be_focused()
        page.keyboard.press("Enter")
        activate(page.get_by_role("button", name="Load more"))
        self.see("60 records", within=".record-list footer")
        expect(page.locator(".record-list")).to_be_focused()
        settings = page.locator(".tabs").get_by_role("link", name="Settings")
        activate(settings)
        self.see("retention.ms")
        expect(settings).to_be_focused()
        edit = page.get_by_role("button", name="Edit retention.ms")
        activate(edit)
        cli(self.node, "config", "alter", "topic", "orders", "--set", "retention.ms=7200000")
        expect(self.row("7200000")).to_have_count(1)
        page.keyboard.press("Escape")
        expect(edit).to_be_focused()
        activate(edit)
        self.fill({"Value": "3 days"}, "Preview")
        self.confirm("Save")
        expect(self.row("259200000 3 days")).to_have_count(1)
        expect(edit).to_be_focused()
