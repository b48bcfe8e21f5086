// SPDX-License-Identifier: Apache-2.0
#include "controller/decision_batches.h"

#include <gtest/gtest.h>

#include "metadata/delta.h"

namespace ottla::controller {
namespace {

/// How many configs a node sees after each batch of a decision that sets `count` of them.
std::vector<size_t> visible_configs(size_t count, bool is_atomic, raft::BatchLimits limits) {
    std::vector<protocol::MetadataRecord> records;
    records.reserve(count);
    for (size_t i = 0; i < count; ++i) {
        records.emplace_back(
            protocol::ConfigRecord{32, std::to_string(i), "name", std::string(100, 'v')});
    }
    const auto batches =
        encode_decision(records, {.base = Offset{7}, .is_atomic = is_atomic, .limits = limits});
    metadata::MetadataDelta delta(metadata::MetadataImage{});
    std::vector<size_t> visible;
    Offset end{7};
    for (const Buffer& batch : batches.value()) {
        const BatchView view{batch.span()};
        EXPECT_EQ(std::exchange(end, view.offset_end()), view.base_offset());
        const auto decoded = raft::decode_batch(view);
        for (const auto& record : decoded.value()) EXPECT_TRUE(delta.replay(record));
        visible.push_back(delta.after().configs.size());
    }
    return visible;
}

TEST(DecisionBatches, ADecisionAtTheLimitIsOneBatch) {
    EXPECT_EQ(visible_configs(3, true, {.records = 3}), (std::vector<size_t>{3}));
}

TEST(DecisionBatches, ALargerAtomicDecisionTakesEffectWithItsLastBatch) {
    EXPECT_EQ(visible_configs(5, true, {.records = 3}), (std::vector<size_t>{0, 0, 5}));
    EXPECT_EQ(visible_configs(5, true, {.bytes = 300}), (std::vector<size_t>{0, 0, 5}));
}

TEST(DecisionBatches, AnyOtherDecisionIsSplit) {
    EXPECT_EQ(visible_configs(5, false, {.records = 3}), (std::vector<size_t>{3, 5}));
    EXPECT_EQ(visible_configs(2, false, {.bytes = 1}), (std::vector<size_t>{1, 2}));
}

TEST(DecisionBatches, ARecordThatIsTooLargeToWriteOrToDecodeIsRefused) {
    for (const size_t renewers : {100'000UZ, 2'000'000UZ}) {
        protocol::DelegationTokenRecord token;
        token.renewers.resize(renewers);
        const protocol::MetadataRecord record = std::move(token);
        const auto batches = encode_decision({&record, 1}, {});
        ASSERT_FALSE(batches);
        EXPECT_EQ(batches.error().code, ErrorCode::policy_violation);
    }
}

}  // namespace
}  // namespace ottla::controller
