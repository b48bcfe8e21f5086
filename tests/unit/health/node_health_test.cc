// SPDX-License-Identifier: Apache-2.0
// A rolling restart, as the script sees it that waits for /health/ready.
#include "health/node.h"

#include <gtest/gtest.h>

#include "health/new_address.h"

namespace ottla::health {
namespace {

using Reasons = std::vector<std::string>;

TEST(Health, ANodeIsReadyOnceOthersMayRelyOnItAndNotBefore) {
    NodeState health;
    EXPECT_EQ(health.why_not_ready(), Reasons{"the node is starting"});

    health.phase = Phase::serving;
    EXPECT_EQ(health.why_not_ready(),
              (Reasons{"there is no active controller", "the broker is fenced"}));

    health.active_controller = BrokerId{2};
    health.is_fenced = false;
    health.replicas = 40;
    for (int32_t index = 0; index < 5; ++index) health.out_of_sync.add("orders", index);
    EXPECT_EQ(health.why_not_ready(),
              Reasons{"5 of 40 replicas are not in sync: orders-0, orders-1, orders-2, ..."});

    health.out_of_sync = {1, {"orders-2"}};
    EXPECT_EQ(health.why_not_ready(), Reasons{"1 of 40 replicas are not in sync: orders-2"});

    health.out_of_sync = {};
    EXPECT_EQ(health.why_not_ready(), Reasons{});

    health.phase = Phase::stopping;
    EXPECT_EQ(health.why_not_ready(), Reasons{"the node is stopping"});
}

TEST(Health, AControllerAloneHasNoReplicasAndIsNeverUnfenced) {
    NodeState health{.phase = Phase::serving, .active_controller = BrokerId{1}, .is_broker = false};
    EXPECT_EQ(health.why_not_ready(), Reasons{});
    health.active_controller = kNoBroker;
    EXPECT_EQ(health.why_not_ready(), Reasons{"there is no active controller"});
}

TEST(Health, ANewAddressDelaysReadinessButIsOnlyAWarning) {
    NodeState health{.phase = Phase::serving, .active_controller = BrokerId{1}, .is_fenced = false};
    health.address_problems.emplace_back(kNewAddressProblem);
    EXPECT_EQ(health.why_not_ready(), health.address_problems);
    ASSERT_EQ(health.conditions().size(), 1U);
    EXPECT_EQ(severity_of(health.conditions().front()), Verdict::good);
}

TEST(Health, ADiskIsJudgedByItsOwnReserve) {
    const auto severity = [](int64_t free, int64_t reserve) {
        return judge_disk({"/d", false, 1000, free, reserve}).transform(severity_of);
    };
    EXPECT_EQ(severity(101, 0), std::nullopt);
    EXPECT_EQ(severity(99, 0), Verdict::good);
    EXPECT_EQ(severity(500, 490), Verdict::broken);
    EXPECT_EQ(severity(500, INT64_MAX), Verdict::broken);
}

}  // namespace
}  // namespace ottla::health
