// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/log_model.h"

#include <gtest/gtest.h>

namespace ottla::sim {
namespace {

BatchFact batch(int64_t base, int32_t records, uint64_t content) {
    return {.base = Offset{base}, .records = records, .content = content};
}
LogChange create() { return {.kind = LogChange::Kind::create, .offset = Offset{0}, .batch = {}}; }
LogChange append(const BatchFact& what) {
    return {.kind = LogChange::Kind::append, .offset = {}, .batch = what};
}
LogState state(std::vector<BatchFact> batches) {
    LogState found{.exists = true, .start = Offset{0}, .end = Offset{0}, .batches = batches};
    if (!batches.empty()) found.end = batches.back().end();
    return found;
}

TEST(LogModel, AcceptsEveryPrefixFromTheDurableOneOn) {
    for (size_t kept = 0; kept <= 3; ++kept) {
        LogModel model;
        model.add(create());
        std::vector<BatchFact> all = {batch(0, 2, 7), batch(2, 1, 8), batch(3, 1, 9)};
        for (const BatchFact& one : all) model.add(append(one));
        EXPECT_FALSE(model.durable_end_moved(Offset{2}));
        all.resize(kept);
        EXPECT_EQ(model.recovered(state(all)).has_value(), kept < 1) << kept;
    }
}

TEST(LogModel, RefusesOtherContentAndHoles) {
    LogModel model;
    model.add(create());
    model.add(append(batch(0, 1, 7)));
    model.add(append(batch(1, 1, 8)));
    LogModel other = model;
    LogModel hole = model;
    EXPECT_FALSE(model.recovered(state({batch(0, 1, 7)})));
    EXPECT_TRUE(other.recovered(state({batch(0, 1, 6)})));
    LogState gap = state({batch(1, 1, 8)});
    EXPECT_TRUE(hole.recovered(gap));
}

TEST(LogModel, WhatWasTruncatedMayOnlyComeBackBeforeItIsReplacedDurably) {
    LogModel model;
    model.add(create());
    model.add(append(batch(0, 1, 7)));
    model.add(append(batch(1, 1, 8)));
    EXPECT_FALSE(model.durable_end_moved(Offset{2}));
    model.add({.kind = LogChange::Kind::truncate, .offset = Offset{1}, .batch = {}});
    LogModel replaced = model;
    EXPECT_FALSE(model.recovered(state({batch(0, 1, 7), batch(1, 1, 8)})));
    replaced.add(append(batch(1, 1, 9)));
    EXPECT_FALSE(replaced.durable_end_moved(Offset{2}));
    LogModel right = replaced;
    EXPECT_TRUE(replaced.recovered(state({batch(0, 1, 7), batch(1, 1, 8)})));
    EXPECT_FALSE(right.recovered(state({batch(0, 1, 7), batch(1, 1, 9)})));
}

TEST(LogModel, WhatWasOnlyWrittenOutlivesTheProcessAndNotTheMachine) {
    LogModel model;
    model.add(create());
    model.add(append(batch(0, 1, 7)));
    EXPECT_FALSE(model.durable_end_moved(Offset{1}));
    model.add(append(batch(1, 1, 8)));
    EXPECT_FALSE(model.durable_end_moved(Offset{2}, false));
    LogModel killed = model;
    EXPECT_TRUE(killed.recovered(state({batch(0, 1, 7)})));
    LogModel powerless = model;
    powerless.lose_unsynced();
    EXPECT_FALSE(powerless.recovered(state({batch(0, 1, 7)})));
    LogModel strict = model;
    strict.lose_unsynced();
    EXPECT_TRUE(strict.recovered(state({}))) << "the first one was synced";
    // Synced behind it: everything before is too.
    model.add(append(batch(2, 1, 9)));
    EXPECT_FALSE(model.durable_end_moved(Offset{3}));
    model.lose_unsynced();
    EXPECT_TRUE(model.recovered(state({batch(0, 1, 7), batch(1, 1, 8)})));
}

TEST(LogModel, OfACompactedLogAMarkerIsNotTakenForTheDataThatItReplaced) {
    const auto keyed = [](int64_t base, int32_t sequence) {
        BatchFact fact = batch(base, 1, static_cast<uint64_t>(base));
        fact.producer = ProducerId{7};
        fact.sequence = sequence;
        fact.kind = BatchFact::Kind::transactional;
        fact.keyed = {{.offset = Offset{base}, .key = 1, .content = 1, .tombstone = false}};
        return fact;
    };
    BatchFact marker = batch(1, 1, 9);
    marker.producer = ProducerId{7};
    marker.kind = BatchFact::Kind::abort;
    LogModel model(true);
    model.add(create());
    model.add(append(keyed(0, 0)));
    model.add(append(keyed(1, 1)));
    EXPECT_FALSE(model.durable_end_moved(Offset{2}));
    model.add({.kind = LogChange::Kind::truncate, .offset = Offset{1}, .batch = {}});
    model.add(append(marker));
    ASSERT_FALSE(model.recovered(state({keyed(0, 0), marker})));
    // Else the producer's next sequence would be another one.
    EXPECT_EQ(model.now().batches.back(), marker);
}

TEST(LogModel, OfALogThatBeginsAnewTheOldRecordsAreThereOrNone) {
    LogModel model;
    model.add(create());
    model.add(append(batch(0, 1, 7)));
    model.add(append(batch(1, 1, 8)));
    EXPECT_FALSE(model.durable_end_moved(Offset{2}));
    model.announce({.kind = LogChange::Kind::restart, .offset = Offset{50}, .batch = {}});
    const auto accepts = [&model](int64_t start, int64_t end, std::vector<BatchFact> batches) {
        LogModel copy = model;
        return !copy.recovered({true, Offset{start}, Offset{end}, std::move(batches)});
    };
    EXPECT_TRUE(accepts(0, 2, {batch(0, 1, 7), batch(1, 1, 8)}));
    EXPECT_FALSE(accepts(0, 0, {})) << "the truncation alone";
    EXPECT_FALSE(accepts(0, 50, {})) << "the new end alone";
    EXPECT_TRUE(accepts(50, 50, {}));
    EXPECT_FALSE(accepts(0, 1, {batch(0, 1, 7)})) << "no part of them";
    EXPECT_FALSE(accepts(0, 50, {batch(0, 1, 7)}));
}

TEST(LogModel, ADurableEndMayNotGoBack) {
    LogModel model;
    model.add(create());
    model.add(append(batch(0, 3, 7)));
    EXPECT_FALSE(model.durable_end_moved(Offset{3}));
    EXPECT_TRUE(model.durable_end_moved(Offset{2}));
    EXPECT_TRUE(model.durable_end_moved(Offset{4}));
}

}  // namespace
}  // namespace ottla::sim
