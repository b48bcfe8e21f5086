// SPDX-License-Identifier: Apache-2.0
// A rolling restart, as the script sees it that waits for /health/ready.
#include "features/observability/health.h"

#include <gtest/gtest.h>

namespace ottla::admin {
namespace {

using Reasons = std::vector<std::string>;

TEST(Health, ANodeIsReadyOnceOthersMayRelyOnItAndNotBefore) {
    Health health;
    EXPECT_EQ(health.why_not_ready(), Reasons{"the node is starting"});

    health.phase = Phase::serving;
    EXPECT_EQ(health.why_not_ready(),
              (Reasons{"there is no active controller", "the broker is fenced"}));

    health.active_controller = BrokerId{2};
    health.is_fenced = false;
    health.cluster.replicas = 40;
    health.cluster.behind = 5;
    health.cluster.named = {"orders-0", "orders-1", "orders-2"};
    EXPECT_EQ(health.why_not_ready(),
              Reasons{"5 of 40 replicas are not in sync: orders-0, orders-1, orders-2, ..."});

    health.cluster.behind = 1;
    health.cluster.named = {"orders-2"};
    EXPECT_EQ(health.why_not_ready(), Reasons{"1 of 40 replicas are not in sync: orders-2"});

    health.cluster.behind = 0;
    EXPECT_EQ(health.why_not_ready(), Reasons{});

    health.phase = Phase::stopping;
    EXPECT_EQ(health.why_not_ready(), Reasons{"the node is stopping"});
}

TEST(Health, AControllerAloneHasNoReplicasAndIsNeverUnfenced) {
    Health health{.phase = Phase::serving, .active_controller = BrokerId{1}, .is_broker = false};
    EXPECT_EQ(health.why_not_ready(), Reasons{});
    health.active_controller = kNoBroker;
    EXPECT_EQ(health.why_not_ready(), Reasons{"there is no active controller"});
}

}  // namespace
}  // namespace ottla::admin
