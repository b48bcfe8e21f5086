# SPDX-License-Identifier: Apache-2.0
"""The fixtures `ottla_cluster` and `ottla_shared_cluster`, and the nodes' logs in the report of a failed test."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from ottla import Cluster

# By the name of the fixture that returned it, which may be the user's own.
_CLUSTERS: pytest.StashKey[dict[str, Cluster]] = pytest.StashKey()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("ottla_nodes", "the number of nodes of ottla_cluster and ottla_shared_cluster: 1 or 3", default="1")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "ottla(nodes, topics, overrides, ...): the arguments of ottla_cluster")
    config.stash[_CLUSTERS] = {}


@pytest.fixture
def ottla_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new ottla.Cluster for this test. The marker `ottla` gives its arguments."""
    arguments: dict[str, Any] = {"nodes": request.config.getini("ottla_nodes")}
    # The test's own marker wins over those of its class and module.
    for marker in reversed(list(request.node.iter_markers("ottla"))):
        if marker.args:
            pytest.fail("the marker ottla takes only keyword arguments, such as nodes=3", pytrace=False)
        arguments |= marker.kwargs
    with Cluster(**arguments) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def ottla_shared_cluster(pytestconfig: pytest.Config) -> Iterator[Cluster]:
    """One ottla.Cluster for all tests; with pytest-xdist, one for each worker."""
    with Cluster(nodes=pytestconfig.getini("ottla_nodes")) as cluster:
        yield cluster


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(request: pytest.FixtureRequest) -> Generator[None, Any, None]:
    outcome = yield
    if outcome.excinfo is None and isinstance(cluster := outcome.get_result(), Cluster):
        request.config.stash[_CLUSTERS][str(request.fixturename)] = cluster


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    stash = item.config.stash
    stash[_CLUSTERS] = {name: cluster for name, cluster in stash[_CLUSTERS].items() if not cluster.closed}
    names = getattr(item, "fixturenames", ())
    is_marked = any(marker.name == "ottla" for marker in item.own_markers)
    if is_marked and "ottla_shared_cluster" in names and "ottla_cluster" not in names:
        pytest.fail("the marker ottla cannot change ottla_shared_cluster; use ottla_cluster", pytrace=False)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if report.failed:
        names = getattr(item, "fixturenames", ())
        # Several fixtures may pass the same cluster on.
        used = {cluster: name for name, cluster in item.config.stash[_CLUSTERS].items() if name in names}
        report.sections += [(f"Ottla's log ({name})", cluster.logs()) for cluster, name in used.items()]
