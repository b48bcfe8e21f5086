// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/kept_folder.h"

#include <gtest/gtest.h>

#include "base/uuid.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

KeptLog kept_as(KeepReason reason, std::string topic = "t") {
    KeptLog log{{std::move(topic), PartitionIndex{0}}, {}, reason, kDirectory};
    log.topic_id.bytes[0] = 5;
    return log;
}

TEST(KeptFolder, ItsNameHasTheTopicIdAndTheReason) {
    for (const KeepReason reason : {KeepReason::deleted, KeepReason::unexplained}) {
        KeptLog log = kept_as(reason, "a.b-1");
        log.topic_id = make_uuid(0xfedcba9876543210, 77);
        EXPECT_EQ(parse_kept_folder(kDirectory, kept_folder_name(log)), log);
        log.name.topic.assign(249, 'x');
        const std::string cut = kept_folder_name(log);
        EXPECT_EQ(cut.size(), 255);
        EXPECT_EQ(kept_folder_name(parse_kept_folder(kDirectory, cut).value_or(KeptLog())), cut);
    }
    EXPECT_FALSE(
        parse_kept_folder(kDirectory, deleted_directory_name({"t", PartitionIndex{0}}, 7)));
    EXPECT_FALSE(parse_kept_folder(kDirectory, "t-0." + std::string(32, 'z') + "-stray"));
}

Task<Status> set_aside_and_restore_twice(StoreBench& bench, KeepReason reason) {
    for (const char* const name : {"t", "u"}) {
        CO_TRY(const KeptLog kept,
               co_await bench.store->set_aside(*bench.find("t"), kept_as(reason)));
        CO_TRY_STATUS(co_await bench.store->restore_log(kept, {name, PartitionIndex{0}}));
    }
    co_return Status();
}

/// The recovered catalogue has an old state of the log, and the last records are only in the journal.
std::vector<std::string> fill_for_keeping(StoreBench& bench) {
    bench.config.segment_bytes = 20'000;
    bench.start();
    bench.create("t");
    std::vector<std::string> values;
    for (int i = 0; i < 16; ++i) {
        if (i == 3) {
            bench.kill();
            bench.start();
        }
        bench.epoch = LeaderEpoch{i / 5};
        values.push_back(fmt::format("{:3000}", i));
        EXPECT_TRUE(bench.append(*bench.find("t"), values.back()));
        if (i == 14) EXPECT_TRUE(bench.find("t")->delete_before(Offset{2}));
        bench.wait_until_durable(*bench.find("t"));
    }
    return {values.begin() + 2, values.end()};
}

TEST(KeptFolder, APowerCutAtAnyEventLeavesOneWholeLog) {
    bool is_done = false;
    for (uint64_t seed = 0; !is_done && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        StoreBench bench(seed);
        const std::vector<std::string> values = fill_for_keeping(bench);
        const KeepReason reason = seed % 2 == 0 ? KeepReason::deleted : KeepReason::unexplained;
        const auto done = sim::try_run(bench.bench.world, bench.ports().runtime,
                                       set_aside_and_restore_twice(bench, reason), seed / 4);
        ASSERT_TRUE(done.value_or(Status()));
        is_done = done && reason == KeepReason::unexplained;
        bench.power_cut();
        ASSERT_NO_FATAL_FAILURE(bench.start());
        for (const KeptLog& kept : bench.directory->kept_logs()) {
            EXPECT_EQ(kept, kept_as(reason));
            ASSERT_TRUE(bench.bench.run(bench.store->restore_log(kept, {"v", PartitionIndex{0}})));
        }
        ASSERT_EQ(bench.store->logs().size(), 1);
        Log& log = *bench.store->logs().front();
        EXPECT_EQ(log.log_start(), Offset{2});
        EXPECT_EQ(log.epochs().entries().size(), 4);
        EXPECT_TRUE(bench.values(log) == values);
    }
}

TEST(KeptFolder, AnInterruptedRemovalLeavesNoLogThatLooksWhole) {
    bool is_done = false;
    for (uint64_t seed = 0; !is_done && !HasFailure(); ++seed) {
        StoreBench bench(seed);
        const std::vector<std::string> values = fill_for_keeping(bench);
        const KeptLog kept = kept_as(KeepReason::deleted);
        ASSERT_TRUE(bench.bench.run(bench.store->set_aside(*bench.find("t"), kept)));
        DirectorySync syncs(bench.ports().files);
        is_done = sim::try_run(bench.bench.world, bench.ports().runtime,
                               remove_kept_log(syncs, kept), seed / 4)
                      .has_value();
        bench.power_cut();
        ASSERT_NO_FATAL_FAILURE(bench.start());
        const Result<Log*> log = bench.bench.run(bench.store->restore_log(kept, kept.name));
        EXPECT_TRUE(log ? !is_done && bench.values(**log) == values
                        : log.error().code == ErrorCode::not_found)
            << seed;
    }
}

}  // namespace
}  // namespace ottla::storage::test
