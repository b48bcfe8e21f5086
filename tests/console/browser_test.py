# SPDX-License-Identifier: Apache-2.0
"""The console's pages in Chromium, against real nodes. Every test fails on an uncaught error, a violation of the
Content-Security-Policy or a request to another origin."""
import contextlib
import http.server
import os
import pathlib
import re
import shutil
import threading
import time
import unittest
import urllib.parse

from console_client import Node, SecuredCluster
from group_members import SETTINGS, ShareMember, StreamsMember, caller, counting_topology
from harness import cli
from local_cluster import LocalCluster, is_ready, wait_until
from messages import Connection
from playwright.sync_api import expect, sync_playwright
from shop import MARKUP, ODD_NAME, ORDERS, Shop

SCREENSHOTS = pathlib.Path(__file__).resolve().parents[2] / "build/console-screenshots"
SIZES = {"desktop": {"width": 1440, "height": 900}, "phone": {"width": 375, "height": 812}}
TIMEOUT_MS = int(os.environ.get("OTTLA_BROWSER_TIMEOUT_MS", 60_000))
# Two names lead to this machine, and no other name resolves.
FLAGS = ["--host-resolver-rules=MAP rebind.test 127.0.0.1, MAP other.test 127.0.0.1, "
         "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
         "--disable-background-networking", "--no-proxy-server"]
browser = None


def setUpModule():  # noqa: N802
    global browser
    playwright = unittest.enterModuleContext(sync_playwright())
    browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=FLAGS)
    unittest.addModuleCleanup(browser.close)
    expect.set_options(timeout=TIMEOUT_MS)
    SCREENSHOTS.mkdir(parents=True, exist_ok=True)


class BrowserTest(unittest.TestCase):
    def open(self, node, route="", size="desktop", scheme="light"):
        context = browser.new_context(viewport=SIZES[size], color_scheme=scheme, timezone_id="UTC")
        context.set_default_timeout(TIMEOUT_MS)
        self.page, self.origin = context.new_page(), f"http://127.0.0.1:{node.admin}"
        faults = []
        self.addCleanup(lambda: self.assertEqual(faults, []))
        self.addCleanup(context.close)
        self.page.on("pageerror", lambda error: faults.append(error.stack))
        self.page.on("console", lambda message: re.search("Content.Security.Policy|Trusted", message.text)
                     and faults.append(message.text))
        self.page.on("request", lambda request: self.origin not in request.url and faults.append(request.url))
        self.go(route)
        return self.page

    def go(self, *parts):
        self.page.goto(f"{self.origin}/#/" + "/".join(urllib.parse.quote(part, safe="") for part in parts))

    def see(self, *texts, within="body"):
        for text in texts:
            expect(self.page.locator(within)).to_contain_text(text, use_inner_text=True)

    def row(self, text):
        return self.page.locator("tbody tr", has_text=text)

    def screenshot(self, name):
        """Also checks that the page needs no sideways scrolling, and that no text has become markup."""
        self.page.screenshot(path=SCREENSHOTS / f"{name}.png")
        self.assertEqual(self.page.evaluate("""[...document.querySelectorAll("html, .scroll, dialog")]
            .filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.innerText.slice(0, 80))"""), [], name)
        self.assertEqual(self.page.evaluate('[window.injected, document.querySelector("b, img[src=x]")]'), [None, None])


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
        page = browser.new_page()
        self.addCleanup(page.close)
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
        page = self.open(first)
        self.see("The cluster is healthy")
        third.kill()
        self.see("Broker 3 is down", "1 partition without a leader", "ottla broker drain 3", "under-replicated")
        self.screenshot("one-down")
        page.get_by_role("link", name="See the topics").first.click()
        self.see("1 offline", "3 under-replicated")
        self.go("topics", "replicated", "partitions")
        self.see("3: out of sync")
        second.kill()
        self.go("overview")
        self.see("There is no active controller", "Node 1 is not ready", "Broker 2")
        self.screenshot("two-down")
        first.kill()
        self.see("does not respond")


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
        for name, result in (("foreign", "Your ACLs do not allow"), ("team.b", "There are no records here")):
            page.get_by_label("Name").fill(name)
            page.get_by_role("button", name="Create").click()
            self.see(result)
        self.go("topics", "team.b", "settings")
        page.get_by_role("button", name="Edit retention.ms").click()
        page.get_by_label("Value").fill("3600000")
        self.screenshot("edit-setting")
        page.get_by_role("button", name="Save").click()
        self.see("3600000 1 h 0 min")
        page.get_by_role("button", name="Delete topic").click()
        page.get_by_label("Type its name").fill("team.b")
        page.get_by_role("button", name="Delete", exact=True).click()
        expect(page.locator("tbody a")).to_have_text(["described", "team.a"])
        page.get_by_role("button", name="Log out").click()
        self.see("Use the credentials of a Kafka user")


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
