// SPDX-License-Identifier: Apache-2.0
#include "features/telemetry/client_table.h"

#include <gtest/gtest.h>

#include "base/uuid.h"

namespace ottla::telemetry {
namespace {

using namespace std::chrono_literals;
using enum ClientCall::Kind;

constexpr Instant kStart{};

ClientCall call_of(uint64_t client, ClientCall::Kind kind) {
    return {make_uuid(0, client), 7, 10s, kind};
}

TEST(ClientTable, ThrottlesUntilTheIntervalHasPassed) {
    ClientTable table(10, 100);
    EXPECT_EQ(table.admit(call_of(1, get_subscription), kStart), ErrorCode::none);
    EXPECT_EQ(table.admit(call_of(1, push), kStart + 1s), ErrorCode::none);
    for (const auto kind : {get_subscription, push}) {
        EXPECT_EQ(table.admit(call_of(1, kind), kStart + 10s),
                  ErrorCode::throttling_quota_exceeded);
    }
    EXPECT_EQ(table.admit(call_of(1, push), kStart + 11s), ErrorCode::none);
    EXPECT_EQ(table.admit(call_of(1, last_push), kStart + 11s), ErrorCode::none);
    EXPECT_EQ(table.admit(call_of(1, last_push), kStart + 30s), ErrorCode::invalid_request);
}

TEST(ClientTable, MemoryReturnsWhenAClientExpires) {
    ClientTable table(10, 100);
    const auto stores = [&table](uint64_t client, Duration after) {
        EXPECT_EQ(table.admit(call_of(client, push), kStart + after), ErrorCode::none);
        return table.store(make_uuid(0, client), {.bytes = 60});
    };
    EXPECT_TRUE(stores(1, 0s));
    EXPECT_TRUE(stores(1, 10s)) << "a push replaces the one before";
    EXPECT_FALSE(stores(2, 60s));
    EXPECT_TRUE(stores(2, 70s));
    EXPECT_EQ(table.report(kStart + 129s).size(), 1U);
    EXPECT_TRUE(table.report(kStart + 130s).empty());
}

TEST(ClientTable, AFullTableForgetsTheClientThatExpiresFirst) {
    ClientTable table(2, 100);
    for (const unsigned client : {1U, 2U, 3U}) {
        EXPECT_EQ(table.admit(call_of(client, push), kStart + client * 1s), ErrorCode::none);
        EXPECT_TRUE(table.store(make_uuid(0, client), {.bytes = client}));
    }
    const auto kept = table.report(kStart + 3s);
    ASSERT_EQ(kept.size(), 2U);
    EXPECT_EQ(kept[0]->bytes + kept[1]->bytes, 5U);
    EXPECT_EQ(table.evictions(), 1U);
}

}  // namespace
}  // namespace ottla::telemetry
