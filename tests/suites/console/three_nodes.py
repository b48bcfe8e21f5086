# SPDX-License-Identifier: Apache-2.0
"""Three real nodes for the tests of one class, and faults between the page and the node that serves it."""
import contextlib
import re

from browser import BrowserTest
from tests.support.harness import LocalCluster, is_ready, wait_until


class Fault:
    """Disturbs the requests that it matches. `hits` counts them.

    fail    the connection breaks before the node gets the request
    refuse  the node responds that it is busy, and does nothing
    hang    the request is held, until the page gives up or `end` delivers it
    lose    the node serves the request, and the connection breaks before the response
    """

    def __init__(self, page, kind, times, matches):
        assert kind in ("fail", "refuse", "hang", "lose"), kind
        self.page, self.kind, self.left, self.matches = page, kind, times, matches
        self.hits, self.held = 0, []

    def handle(self, route):
        if self.left == 0 or not self.matches(route.request):
            route.fallback()
            return
        if self.left is not None:
            self.left -= 1
        if self.kind == "hang":
            self.held.append(route)
        elif self.kind == "refuse":
            route.fulfill(status=429, json={"error": "THROTTLING_QUOTA_EXCEEDED",
                                            "message": "too many console calls are running"})
        else:
            if self.kind == "lose":
                route.fetch()
            route.abort("connectionreset")
        self.hits += 1

    def wait(self, hits=1):
        """Playwright runs the handlers only during its own calls."""
        wait_until(lambda: self.page.evaluate("true") and self.hits >= hits)

    def end(self):
        """Later requests pass, and those that hang are delivered if the page still waits for them."""
        self.left = 0
        while self.held:
            self.held.pop(0).fallback()


class ThreeNodes(BrowserTest):
    """`cluster` is writable and has the class's `settings`. `node` is node 1. A test restarts what it has stopped."""

    settings = ()

    @classmethod
    def new_cluster(cls):
        return LocalCluster()

    @classmethod
    def setUpClass(cls):
        cls.stack = cls.enterClassContext(contextlib.ExitStack())
        cls.cluster = cls.new_cluster()
        for node in cls.cluster.nodes:
            node.overrides += ["ottla.console.writable=true", "offsets.topic.num.partitions=3", *cls.settings]
        cls.node = cls.stack.enter_context(cls.cluster).nodes[0]
        wait_until(lambda: all(map(is_ready, cls.cluster.nodes)))

    def fault(self, call, kind, times=1, node=None, when=None):
        """For the open page. `call` is a regular expression for the names of calls, and `times=None` means always.
        `node` is the broker that a call is addressed to, and `when` tests its parameters."""

        def matches(request):
            is_addressed = node is None or request.url.endswith(f"?node={node}")
            return is_addressed and (when is None or when(request.post_data_json))

        page, fault = self.page, Fault(self.page, kind, times, matches)
        page.route(re.compile(rf"/api/calls/(?:{call})(?:\?|$)"), fault.handle)
        self.addCleanup(lambda: page.is_closed() or page.unroute_all(behavior="ignoreErrors"))
        return fault

    def take_down(self, node):
        """Kills the node, and starts it again after the test unless the test has done so."""

        def bring_back():
            if node.process is None:
                node.start()
            wait_until(lambda: all(map(is_ready, self.cluster.nodes)))

        self.addCleanup(bring_back)
        node.kill()
