# SPDX-License-Identifier: Apache-2.0
"""Tests of a user, some of which fail on purpose. wheel_test.py runs them with `ottla_nodes = 3`."""

import ottla
import pytest

seen = {}


def test_first(ottla_cluster, ottla_shared_cluster):
    assert len(ottla_cluster.nodes) == len(ottla_shared_cluster.nodes) == 3
    seen.update(own=ottla_cluster, shared=ottla_shared_cluster)


@pytest.mark.ottla(nodes=3, topics=["orders"])
class TestMarkers:
    @pytest.mark.ottla(nodes=1)
    def test_second(self, ottla_cluster, ottla_shared_cluster):
        assert len(ottla_cluster.nodes) == ottla_cluster.leader("orders", 0) == 1
        assert ottla_shared_cluster is seen["shared"]
        assert not seen["own"].folder.exists()


def test_fails_with_the_shared_cluster(ottla_shared_cluster):
    pytest.fail("on purpose")


@pytest.fixture
def own_cluster():
    with ottla.Cluster() as cluster:
        yield cluster


@pytest.fixture
def broken_application(own_cluster):
    pytest.fail("on purpose")


def test_fails_in_a_fixture(broken_application):
    pass


def test_fails_without_a_cluster():
    pytest.fail("on purpose")


@pytest.mark.ottla(nodes=1)
def test_marks_the_shared_cluster(ottla_shared_cluster):
    pass
