// SPDX-License-Identifier: Apache-2.0
// Moves of a log between two directories that do not come to their end, or not at once.
// covers storage/log/log_move, storage/directory/interrupted_moves
#include <gtest/gtest.h>

#include "records/control.h"
#include "storage/directory/close_directories.h"
#include "storage/move/move_count.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "tests/unit/storage/move_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

TEST(LogMove, ThatIsCancelledLeavesNothingOfTheCopy) {
    MoveBench bench;
    bench.observes = true;
    bench.start();
    Log& log = bench.create();
    const Values wanted = append_values(bench, log, 8);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    EXPECT_GT(bench.count_files("-future"), 0U);
    bench.bench.run(bench.store->cancel_move(log.name()));
    EXPECT_EQ(bench.count_files(kTo + "/t-0"), 0U);
    EXPECT_EQ(log.log_dir(), kFrom);
    ASSERT_EQ(bench.ended.size(), 1U);
    EXPECT_EQ(bench.ended[0].error().code, ErrorCode::cancelled);
    bench.power_cut(kNothing);
    bench.start();
    EXPECT_EQ(bench.found_copies, 0U);
    EXPECT_EQ(bench.values(*bench.find()), wanted);
}

TEST(LogMove, EndsWithItsLogsDeletionAndTheNameMayBeUsedAgain) {
    for (uint64_t events = 1; events < 300; events += 11) {
        MoveBench bench(events);
        bench.start();
        Log& log = bench.create();
        append_values(bench, log, 8);
        ASSERT_TRUE(bench.move(log));
        for (uint64_t i = 0; i < events; ++i) bench.bench.world.step();
        const Status gone = bench.bench.run(bench.store->delete_log(log));
        ASSERT_TRUE(gone) << gone.error().detail;
        EXPECT_EQ(bench.count_files("/t-0"), 0U) << events;
        Log& again = bench.create(kTo);
        const Values wanted = append_values(bench, again, 2);
        bench.run_for(1s);
        bench.power_cut(kNothing);
        bench.start();
        EXPECT_EQ(bench.found_copies, 0U) << events;
        expect_moved(bench, wanted);
    }
}

/// The new end of a relaxed log counts as durable before its commit, which the new start waits for.
TEST(LogMove, DoesNotTakeOverBetweenTheNewEndAndTheNewStartOfARestart) {
    MoveBench bench;
    bench.observes = true;
    bench.config.durability = Durability::relaxed;
    bench.start();
    Log& log = bench.create();
    append_values(bench, log, 5);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    ASSERT_TRUE(bench.append(log, "in the same group"));
    bench.bench.disk().faults.slow_under = kFrom + "/ottla-journal/journal";
    const auto restart = [](Log& restarted) -> Task<> {
        const Status done = co_await restarted.restart_at(Offset{100});
        EXPECT_TRUE(done);
    };
    bench.ports().runtime.spawn(restart(log));
    bench.store->permit_swap(log.name());
    for (int i = 0; i < 100'000 && log.log_dir() == kFrom; ++i) bench.bench.world.step();
    ASSERT_EQ(log.log_dir(), kTo);
    EXPECT_EQ(log.log_start(), Offset{100});
    bench.run_for(10s);
}

TEST(LogMove, ToADirectoryThatFailsLeavesTheLogWhereItIs) {
    MoveBench bench;
    bench.observes = true;
    bench.start();
    Log& log = bench.create();
    Values wanted = append_values(bench, log, 5);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    bench.bench.disk().plan(
        {.file_kind = FileOp::Kind::sync, .path = kTo + "/ottla-journal/journal"});
    wanted.push_back("more");
    ASSERT_TRUE(bench.append(log, wanted.back()));
    bench.run_for(1s);
    EXPECT_EQ(bench.failed, std::vector<std::string>{kTo});
    EXPECT_FALSE(bench.is_moving());
    EXPECT_FALSE(log.is_offline());
    ASSERT_EQ(bench.ended.size(), 1U);
    EXPECT_EQ(bench.ended[0].error().code, ErrorCode::kafka_storage_error);
    wanted.push_back("it goes on");
    ASSERT_TRUE(bench.append(log, wanted.back()));
    bench.wait_until_durable(log);
    EXPECT_EQ(bench.move(log).error().code, ErrorCode::kafka_storage_error);
    bench.power_cut(kNothing);
    bench.observes = false;
    bench.start();
    EXPECT_EQ(bench.found_copies, 1U);
    bench.finish_move();
    expect_moved(bench, wanted);
}

TEST(LogMove, ThatACrashCutOffLeavesNoCopyOfADeletedLogBehindACleanStop) {
    MoveBench bench;
    bench.observes = true;
    bench.config.preallocate = true;
    bench.start();
    Log& log = bench.create();
    append_values(bench, log, 5);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    bench.bench.disk().plan(
        {.file_kind = FileOp::Kind::sync, .path = kTo + "/ottla-journal/journal"});
    ASSERT_TRUE(bench.append(log, "more"));
    bench.run_for(1s);
    ASSERT_EQ(bench.failed, std::vector<std::string>{kTo});
    ASSERT_TRUE(bench.bench.run(bench.store->delete_log(log)));
    bench.kill();
    bench.start();
    ASSERT_EQ(bench.found_copies, 1U);
    ASSERT_EQ(bench.find(), nullptr);
    // Kafka would take what is there for whole.
    bench.clean_stop();
    EXPECT_EQ(bench.count_files("-future"), 0U);
}

TEST(LogMove, ThatTheLogStartOvertakesForgetsTransactionsWhoseEndItNeverCopied) {
    MoveBench bench;
    bench.observes = true;
    bench.start();
    Log& log = bench.create();
    BatchOptions options;
    options.producer_id = ProducerId{7};
    options.producer_epoch = ProducerEpoch{0};
    options.base_sequence = 0;
    options.transactional = true;
    ASSERT_TRUE(bench.append(log, "in a transaction", options));
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    ASSERT_EQ(bench.caught_up, 1);
    MarkerOptions marker;
    marker.producer_id = ProducerId{7};
    marker.producer_epoch = ProducerEpoch{0};
    const Buffer commit = build_end_transaction_batch(marker, {true, 0});
    AppendRequest request;
    request.batch = commit.span();
    request.leader_epoch = bench.epoch;
    ASSERT_TRUE(log.append(request));
    bench.wait_until_durable(log);
    // Before the copy has had a look at it.
    ASSERT_TRUE(log.delete_before(Offset{2}));
    append_values(bench, log, 8);
    log.note_high_watermark(log.durable_end());
    bench.store->permit_swap(log.name());
    bench.finish_move();
    ASSERT_EQ(log.log_dir(), kTo);
    EXPECT_EQ(log.last_stable_offset(), log.log_end());
    // Back to a snapshot that the copy made on its way.
    ASSERT_TRUE(bench.bench.run(log.truncate_to(log.log_end() - 1)));
    EXPECT_EQ(log.first_open_transaction(), std::nullopt);
    EXPECT_EQ(log.last_stable_offset(), log.log_end());
}

TEST(LogMove, WhoseSourceCannotBeReadAnyMoreLeavesTheTargetAlone) {
    MoveBench bench;
    bench.observes = bench.permits = true;
    bench.start();
    Log& log = bench.create(kTo);
    Values wanted = append_values(bench, log, 5);
    ASSERT_TRUE(bench.move(log, kFrom));
    bench.finish_move();
    bench.bench.disk().plan({.of_file = false,
                             .file_kind = FileOp::Kind::read,
                             .name_kind = FileSystemOp::Kind::open,
                             .path = kFrom + "/t-0/.ottla-moved",
                             .error = ErrorCode::io_error});
    ASSERT_TRUE(bench.move(log));
    bench.finish_move();
    ASSERT_EQ(bench.ended.size(), 2U);
    EXPECT_EQ(bench.ended[1].error().code, ErrorCode::io_error);
    EXPECT_TRUE(bench.failed.empty());
    EXPECT_EQ(bench.count_files("-future"), 0U);
    ASSERT_TRUE(bench.move(log));
    bench.finish_move();
    EXPECT_TRUE(bench.ended.back());
    expect_moved(bench, wanted);
}

TEST(LogMove, FromADirectoryThatFailsIsTakenUpByTheNextStart) {
    MoveBench bench;
    bench.observes = true;
    bench.start();
    Log& log = bench.create();
    Values wanted = append_values(bench, log, 5);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    bench.bench.disk().plan(
        {.file_kind = FileOp::Kind::sync, .path = kFrom + "/ottla-journal/journal"});
    ASSERT_TRUE(bench.append(log, "in doubt"));
    bench.run_for(1s);
    EXPECT_TRUE(log.is_offline());
    EXPECT_FALSE(bench.is_moving());
    bench.power_cut(kNothing);
    bench.observes = false;
    bench.start();
    EXPECT_EQ(bench.found_copies, 1U);
    bench.finish_move();
    // A failed sync may have written any of its pages.
    ASSERT_NE(bench.find(), nullptr);
    if (bench.values(*bench.find()).size() > wanted.size()) wanted.emplace_back("in doubt");
    expect_moved(bench, wanted);
}

TEST(LogMove, MeetsAFullDiskWaitsAndGoesOnWhenThereIsSpace) {
    MoveBench bench;
    bench.settings.disk_reserve_bytes = 64UZ * 1024;
    bench.start();
    Log& log = bench.create();
    const Values wanted = append_values(bench, log, 400);
    bench.run_for(1s);
    sim::SimDisk& disk = bench.bench.disk();
    constexpr uint64_t kEnough = uint64_t{1} << 40U;
    disk.set_capacity(kEnough);
    const uint64_t used = kEnough - disk.free_space();
    ASSERT_TRUE(bench.move(log));
    disk.set_capacity(used + 64UZ * 1024);
    bench.run_for(3s);
    EXPECT_TRUE(bench.is_moving());
    EXPECT_EQ(bench.values(log), wanted) << "it is read meanwhile";
    EXPECT_TRUE(bench.failed.empty());
    disk.set_capacity(kEnough);
    bench.finish_move();
    expect_moved(bench, wanted);
}

TEST(LogMove, IsTakenUpAfterACleanStopInItsMiddle) {
    MoveBench bench;
    bench.observes = true;
    bench.start();
    Log& log = bench.create();
    Values wanted = append_values(bench, log, 8);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    bench.clean_stop();
    EXPECT_GT(bench.count_files("-future/00000000000000000000.log"), 0U);
    EXPECT_EQ(bench.count_files("ottla-journal/journal"), 0U);
    bench.observes = false;
    bench.start();
    EXPECT_EQ(bench.found_copies, 1U);
    bench.finish_move();
    expect_moved(bench, wanted);
}

TEST(LogMove, ALogThatIsInTwoDirectoriesIsTheOneThatMovedAndTheOtherGoes) {
    MoveBench bench;
    bench.start();
    Log& log = bench.create();
    Values wanted = append_values(bench, log, 8);
    bench.run_for(1s);
    // The old directory fails before it can forget the log.
    bench.bench.disk().plan({.of_file = false,
                             .file_kind = FileOp::Kind::read,
                             .name_kind = FileSystemOp::Kind::rename,
                             .path = kFrom + "/t-0",
                             .error = ErrorCode::io_error});
    ASSERT_TRUE(bench.move(log));
    bench.finish_move();
    EXPECT_EQ(bench.failed, std::vector<std::string>{kFrom});
    EXPECT_EQ(log.log_dir(), kTo);
    wanted.push_back("afterwards");
    ASSERT_TRUE(bench.append(log, wanted.back()));
    bench.wait_until_durable(log);
    EXPECT_GT(bench.count_files(kFrom + "/t-0/"), 0U);
    bench.kill();
    bench.start();
    expect_moved(bench, wanted);
}

TEST(LogMove, ALogThatSomebodyCopiedIntoBothDirectoriesIsRefusedByName) {
    MoveBench bench;
    bench.start();
    append_values(bench, bench.create(), 3);
    bench.clean_stop();
    FileSystem& files = bench.ports().files;
    ASSERT_TRUE(bench.bench.run(files.make_directory(kTo + "/t-0")));
    const Buffer text =
        Buffer::copy_of(*bench.bench.disk().contents(kFrom + "/t-0/partition.metadata"));
    const Status copied = bench.bench.run(write_file(files, kTo + "/t-0/partition.metadata", text));
    ASSERT_TRUE(copied);
    const Status booted = bench.bench.run(bench.boot());
    ASSERT_FALSE(booted);
    EXPECT_EQ(booted.error().code, ErrorCode::corrupt);
    EXPECT_NE(booted.error().detail.find("t-0 exists in both /data/a and /data/b"),
              std::string::npos)
        << booted.error().detail;
}

TEST(LogMove, AClosedDirectoryHasNoCopyThatAReplayLeftIncomplete) {
    MoveBench bench;
    bench.observes = true;
    bench.start();
    Log& log = bench.create();
    append_values(bench, log, 8);
    ASSERT_TRUE(bench.move(log));
    bench.run_for(1s);
    bench.kill();
    EXPECT_FALSE(bench.bench.run(close_directories(bench.ports(), {kTo}, bench.settings)));
    EXPECT_GT(bench.count_files("-future"), 0U) << "its log may be in another directory";
    const Status closed = bench.bench.run(
        close_directories(bench.ports(), {kTo}, bench.settings, {.accepts_loss = true}));
    ASSERT_TRUE(closed) << closed.error().detail;
    EXPECT_EQ(bench.count_files("-future"), 0U);
}

TEST(LogMove, TheMarkOfAMovedLogIsReadBackWhateverBitOfItFlips) {
    Uuid generation_id;
    generation_id.bytes.fill(3);
    const std::string text = move_count_text(generation_id, 12);
    const auto mark = parse_move_count(text);
    ASSERT_TRUE(mark);
    EXPECT_EQ(mark->moves, 12U);
    EXPECT_EQ(mark->generation_id, generation_id);
    const std::string once = text.substr(0, text.size() / 2);
    for (size_t i = 0; i < text.size(); ++i) {
        std::string flipped = text;
        flipped[i] = static_cast<char>(flipped[i] ^ 1);
        const auto sound = parse_move_count(flipped);
        ASSERT_TRUE(sound) << i;
        EXPECT_EQ(sound->moves, 12U);
        if (i >= once.size()) continue;
        std::string alone = once;
        alone[i] = flipped[i];
        EXPECT_FALSE(parse_move_count(alone + alone)) << i << ": the same bit of both";
        EXPECT_FALSE(parse_move_count(once.substr(0, i))) << i;
    }
}

TEST(LogMove, AMarkHasItsGenerationAndNoneCountsAsZero) {
    MoveBench bench;
    bench.start();
    Uuid generation_id;
    generation_id.bytes.fill(3);
    FileSystem& files = bench.ports().files;
    const auto count = [&] { return bench.bench.run(count_moves(files, "/data")).value(); };
    EXPECT_EQ(count(), MoveCount{}) << "there is none";
    const Buffer text = Buffer::copy_of(move_count_text(generation_id, 12));
    ASSERT_TRUE(bench.bench.run(write_file(files, "/data/.ottla-moved", text)));
    EXPECT_EQ(count(), (MoveCount{generation_id, 12}));
}

}  // namespace
}  // namespace ottla::storage::test
