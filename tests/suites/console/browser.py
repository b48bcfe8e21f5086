# SPDX-License-Identifier: Apache-2.0
"""Chromium for the tests of a module that imports `setUpModule`. Every test fails on an uncaught error, a violation of
the Content-Security-Policy or a request to another origin."""
import os
import pathlib
import re
import shutil
import unittest
import urllib.parse

from playwright.sync_api import expect, sync_playwright

SCREENSHOTS = pathlib.Path(__file__).resolve().parents[3] / "build/console-screenshots"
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
    def open(self, node, route="", size="desktop", scheme="light", zone="UTC"):
        context = browser.new_context(viewport=SIZES[size], color_scheme=scheme, timezone_id=zone)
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

    def blank_page(self):
        """Without the checks of `open`."""
        page = browser.new_page()
        self.addCleanup(page.close)
        return page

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

    def press(self, name):
        dialog = self.page.locator("dialog")
        (dialog if dialog.count() else self.page).get_by_role("button", name=name, exact=True).click()

    def fill(self, values, button, *texts):
        dialog = self.page.locator("dialog")
        for label, value in values.items():
            control = (dialog if dialog.count() else self.page).get_by_label(label, exact=True)
            (control.select_option if control.evaluate("(one) => one.tagName") == "SELECT" else control.fill)(value)
        self.press(button)
        self.see(*texts)

    def confirm(self, name):
        self.press(name)
        expect(self.page.locator("dialog")).to_have_count(0)

    def screenshots(self, name):
        for size in ("phone", "desktop"):
            self.page.set_viewport_size(SIZES[size])
            self.screenshot(f"{name}-{size}")
