// SPDX-License-Identifier: Apache-2.0
#include "server/client_quotas.h"

#include <gtest/gtest.h>

namespace ottla::broker {
namespace {

using namespace std::chrono_literals;
using enum metadata::QuotaType;

constexpr Instant kNow{1h};

TEST(ClientQuotas, WhoSharesAQuotaSharesItsMeterAndNobodyElse) {
    ClientQuotas quotas({});
    const metadata::QuotaShare all{.user = "ann", .limit = 100};
    const metadata::QuotaShare one{.user = "ann", .client_id = "app", .limit = 100};
    EXPECT_EQ(quotas.record(produced_bytes, all, 900, kNow), Duration());
    EXPECT_EQ(quotas.record(produced_bytes, one, 900, kNow), Duration());
    EXPECT_EQ(quotas.record(consumed_bytes, all, 900, kNow), Duration());
    EXPECT_EQ(quotas.record(produced_bytes, all, 200, kNow), 1s);
}

TEST(ClientQuotas, ANewLimitActsOnWhatWasCountedBefore) {
    ClientQuotas quotas({});
    metadata::QuotaShare share{.user = "ann", .limit = 100};
    EXPECT_EQ(quotas.record(produced_bytes, share, 1000, kNow), Duration());
    share.limit = 50;
    EXPECT_EQ(quotas.record(produced_bytes, share, 0, kNow), 10s);
}

TEST(ClientQuotas, TheBurstIsWhatMayBeDoneAtOnce) {
    ClientQuotas quotas({});
    const metadata::QuotaShare share{.user = "ann", .limit = 70};
    EXPECT_EQ(quotas.record(consumed_bytes, share, quotas.burst(share), kNow), Duration());
    EXPECT_GT(quotas.record(consumed_bytes, share, 1, kNow), Duration());
}

}  // namespace
}  // namespace ottla::broker
