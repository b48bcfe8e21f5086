// SPDX-License-Identifier: Apache-2.0
// The readers need nothing but a LogView and SegmentSources: here, no log and no file exists.
#include "storage/read/log_reader.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "tests/unit/storage/damage_bench.h"

namespace ottla::storage::test {
namespace {

class MemorySource final : public SegmentSource {
public:
    MemorySource(Offset base, std::string records, IndexBytes stored)
        : SegmentSource(base, 1 << 20), bytes(std::move(records)), stored_(std::move(stored)) {
        indexes().reset(/*is_loaded=*/false);
    }
    std::string log_path() const override { return "memory"; }
    Task<Result<Buffer>> read(uint64_t position,
                              size_t length,
                              std::shared_ptr<CrcWalk> /*walk*/) override {
        co_return Buffer::copy_of(bytes.substr(position, length));
    }

    std::string bytes;

private:
    Task<Result<IndexBytes>> read_indexes() override { co_return stored_; }
    bool has_stored_indexes() const override { return true; }

    const IndexBytes stored_;
};

class MemoryTier final : public LogView, public IndexLoader {
public:
    uint64_t instance() const override { return 1; }
    const std::string& path() const override { return path_; }
    Status usable() const override { return {}; }
    Offset start() const override { return segments.front().base(); }
    Offset end() const override { return segments.back().limit(); }
    const LeaderEpochs* certain_epochs() const override { return nullptr; }
    uint64_t generation() const override { return 0; }
    uint64_t cuts() const override { return 0; }
    bool is_swapping() const override { return false; }
    size_t segment_count() const override { return segments.size(); }
    size_t index_of(Offset offset) const override {
        size_t index = 0;
        while (index + 1 < segments.size() && segments[index].limit() <= offset) ++index;
        return index;
    }
    SealedSegment segment(size_t index) const override { return segments[index]; }
    std::optional<Offset> memory_start() const override { return std::nullopt; }
    std::optional<Offset> next_in_memory(Offset /*offset*/) const override { return std::nullopt; }
    Result<LogSlice> read_memory(const Wanted& /*wanted*/) const override {
        return fail(ErrorCode::would_block);
    }

    Task<Result<IndexPin>> ensure(SourcePtr source) override {
        IndexPin pin(source);
        CO_TRY_STATUS(co_await source->load_indexes());
        keep(*source);
        co_return pin;
    }
    Task<Status> ensure_checksums(SourcePtr /*source*/) override { co_return Status(); }
    void keep(SegmentSource& source) const override { cache_.keep(source); }
    void distrust(SourcePtr /*source*/, std::string why) override { ADD_FAILURE() << why; }

    SegmentSnapshot segments;

private:
    const std::string path_ = "tier";
    mutable IndexCache cache_{1};
};

class SecondTier : public testing::Test {
protected:
    void SetUp() override {
        bench.start();
        bench.create("t");
        bench.fill(*bench.find("t"), 20);
        bench.clean_stop();
        bench.start();
        LogInstance& log = bench.find("t")->instance();
        for (const SealedSegment& local : log.view().snapshot(Offset{0})) {
            const IndexPin pin = bench.bench.run(log.indexes().ensure(local.source())).value();
            const std::string bytes = bench.bench.disk().contents(local.log_path()).value();
            const IndexBytes indexes{pin.offsets().bytes(), pin.times().bytes(), {}, bytes.size()};
            tier.segments.emplace_back(std::make_shared<MemorySource>(local.base(), bytes, indexes),
                                       local.size(), local.limit(), local.max_timestamp());
            records += bytes;
        }
        ASSERT_GT(tier.segments.size(), 3U);
        reader.emplace(log.directory(), log.host().read_caches(), tier, tier,
                       log.directory().gate());
        ASSERT_TRUE(bench.bench.run(bench.store->delete_log(*bench.find("t"))));
    }
    Result<LogSlice> read(Offset from) {
        return bench.bench.run(reader->read_cold({from, tier.end(), 300, true, true}, true));
    }

    DamageBench bench;
    MemoryTier tier;
    std::string records;
    std::optional<LogReader> reader;
};

TEST_F(SecondTier, IsReadFromEndToEndWithinTheBoundOfTheIndexCache) {
    std::string found;
    for (Offset from = tier.start(); from < tier.end();) {
        const LogSlice slice = read(from).value();
        ASSERT_GT(slice.next, from);
        found += slice.bytes.flatten().text();
        from = slice.next;
    }
    EXPECT_EQ(found, records);
    EXPECT_FALSE(tier.segments.front().source()->indexes().is_loaded());
}

TEST_F(SecondTier, IsSearchedByTime) {
    const auto found = bench.bench.run(reader->offset_for_timestamp(WallTime{1115})).value();
    ASSERT_TRUE(found);
    EXPECT_EQ(found->timestamp, WallTime{1120});
    EXPECT_EQ(found->offset, Offset{24});
}

TEST_F(SecondTier, ServesNoCorruptBatch) {
    static_cast<MemorySource&>(*tier.segments[1].source()).bytes[kBatchHeaderBytes + 9] ^= 1;
    EXPECT_EQ(read(tier.segments[1].base()).error().code, ErrorCode::corrupt);
    EXPECT_EQ(bench.found(Damage::Kind::batch), 1U);
    EXPECT_TRUE(read(tier.segments[2].base()));
}

}  // namespace
}  // namespace ottla::storage::test
