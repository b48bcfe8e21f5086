# SPDX-License-Identifier: Apache-2.0
"""Real scrapes on a made-up time axis, so that promtool can evaluate the unchanged alert rules over them.

Each scrape counts as one step after the one before. No result depends on how long a step really took.
"""
import json
import pathlib
import tempfile
import time
import urllib.request

from harness import run

RULES = pathlib.Path(__file__).resolve().parents[3] / "docs/monitoring/alerts.yaml"
# Lag in seconds grows in real time, of which a test has milliseconds.
LAG_SPEEDUP = 1_000_000


def scrape(node, query=""):
    """{series: value}; None if the node does not respond."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.admin}/metrics{query}", timeout=60) as page:
            lines = page.read().decode().splitlines()
    except OSError:
        return None
    return {series: float(value) for series, _, value in (line.rpartition(" ") for line in lines if line[0] != "#")}


def total(node, prefix):
    return sum(value for series, value in (scrape(node) or {}).items() if series.startswith(prefix))


class Recording:
    def __init__(self, *nodes, rule_files=(RULES,)):
        self.nodes = nodes
        self.rule_files = rule_files
        self.series = []
        self.minutes = []
        self.expectations = []

    def record(self, minutes=1):
        """Scrapes every node once, and holds the result for that many minutes."""
        samples = {}
        for number, node in enumerate(self.nodes):
            scraped = scrape(node)
            for series, value in ({"up": 0} if scraped is None else scraped | {"up": 1}).items():
                name, _, labels = series.rstrip("}").partition("{")
                if name == "ottla_certificate_expiry_timestamp_seconds":
                    value -= time.time()  # promtool's clock starts at 0.
                elif name in ("ottla_group_lag_seconds", "ottla_mirror_lag_seconds"):
                    value *= LAG_SPEEDUP
                labels = ",".join(filter(None, [labels, f'job="ottla",instance="{number}"']))
                samples[f"{name}{{{labels}}}"] = value
        self.minutes += [samples] * minutes

    def repeat(self, action, minutes=15):
        for _ in range(minutes):
            action()
            self.record()

    def expect(self, *alerts, firing=True):
        self.expectations += [(len(self.minutes) - 1, alert, firing) for alert in alerts]

    def expect_quiet(self, *alerts):
        self.expect(*alerts, firing=False)

    def expect_series(self, *names):
        self.series += [(len(self.minutes) - 1, name) for name in names]

    def verify(self):
        rules = "".join(file.read_text(encoding="utf-8") for file in self.rule_files)
        assert all(f"alert: {alert}\n" in rules for _, alert, _ in self.expectations), "an alert does not exist"
        used = {series for minute in self.minutes for series in minute if series.partition("{")[0] in rules}
        inputs = [{"series": series, "values": " ".join(f"{minute[series]:f}" if series in minute else "stale"
                                                        for minute in self.minutes)} for series in sorted(used)]
        checks = [{"expr": f'count(count(ALERTS{{alertname="{alert}",alertstate="firing"}})) or vector(0)',
                   "eval_time": f"{minute}m", "exp_samples": [{"labels": "{}", "value": int(firing)}]}
                  for minute, alert, firing in self.expectations]
        checks += [{"expr": f"absent({name})", "eval_time": f"{minute}m", "exp_samples": []}
                   for minute, name in self.series]
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            json.dump({"rule_files": list(map(str, self.rule_files)), "evaluation_interval": "1m",
                       "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": checks}]}, file)
            file.flush()
            done = run("promtool", "test", "rules", file.name, check=False)
        assert done.returncode == 0, (done.stdout + done.stderr).decode()
