# SPDX-License-Identifier: Apache-2.0
"""Real scrapes on a made-up time axis, so that promtool can evaluate the unchanged alert rules over them.

Each scrape counts as one step after the one before. No result depends on how long a step really took.
"""
import json
import math
import pathlib
import tempfile
import time
import urllib.request

from tests.support.harness import run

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


def promtool_test(rule_files, inputs, checks):
    """Evaluates the rules once a minute, over samples that are a minute apart."""
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump({"rule_files": list(map(str, rule_files)), "evaluation_interval": "1m",
                   "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": checks}]}, file)
        file.flush()
        done = run("promtool", "test", "rules", file.name, check=False)
    assert done.returncode == 0, (done.stdout + done.stderr).decode()


def input_series(series, values):
    """None stands for a scrape that lacks the series."""
    words = ("stale" if value is None else "NaN" if math.isnan(value) else f"{value:f}" for value in values)
    return {"series": series, "values": " ".join(words)}


def value_check(expression, minute, value):
    return {"expr": expression, "eval_time": f"{minute}m", "exp_samples": [{"labels": "{}", "value": value}]}


def firing_check(alert, minute, firing):
    return value_check(f'count(count(ALERTS{{alertname="{alert}",alertstate="firing"}})) or vector(0)', minute,
                       int(firing))


class Recording:
    def __init__(self, *nodes, rule_files=(RULES,)):
        self.nodes = nodes
        self.rule_files = rule_files
        self.checks = []
        self.starts = {}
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
                elif name == "process_start_time_seconds":
                    value = self.starts.setdefault((number, value), 60 * len(self.minutes))
                elif name in ("ottla_group_lag_seconds", "ottla_group_lag_min_seconds", "ottla_mirror_lag_seconds"):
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
        self.checks += [{"expr": f"absent({name})", "eval_time": f"{len(self.minutes) - 1}m", "exp_samples": []}
                        for name in names]

    def expect_value(self, expression, value):
        self.checks.append(value_check(expression, len(self.minutes) - 1, value))

    def verify(self):
        rules = "".join(file.read_text(encoding="utf-8") for file in self.rule_files)
        assert all(f"alert: {alert}\n" in rules for _, alert, _ in self.expectations), "an alert does not exist"
        used = {series for minute in self.minutes for series in minute if series.partition("{")[0] in rules}
        inputs = [input_series(series, [minute.get(series) for minute in self.minutes]) for series in sorted(used)]
        checks = [firing_check(alert, minute, firing) for minute, alert, firing in self.expectations]
        promtool_test(self.rule_files, inputs, checks + self.checks)
