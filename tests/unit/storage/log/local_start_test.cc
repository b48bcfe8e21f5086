// SPDX-License-Identifier: Apache-2.0
// A log with a remote part keeps its log start, its leader epochs and its open transactions through crashes and moves.
#include "storage/log/local_start.h"

#include <gtest/gtest.h>

#include <array>

#include "records/control.h"
#include "storage/directory/close_directories.h"
#include "storage/segment/catalogue.h"
#include "tests/unit/storage/move_bench.h"

namespace ottla::storage::test {
namespace {

constexpr ProducerId kOpenProducer{7};

Task<> keep_status(Task<Status> change, std::optional<Status>& done) {
    done = co_await std::move(change);
}

/// Twelve records in three epochs and four segments. The first begins a transaction that stays open.
class TieredBench : public MoveBench {
public:
    explicit TieredBench(uint64_t seed = 1) : MoveBench(seed) {
        config.tiering.is_enabled = true;
        start();
        Log& log = create();
        EXPECT_TRUE(append(log, value_of(0),
                           {.compression = {},
                            .transactional = true,
                            .producer_id = kOpenProducer,
                            .producer_epoch = ProducerEpoch{0},
                            .base_sequence = 0}));
        if (seed % 2 == 0)
            run_for(std::chrono::seconds(11));  // A catalogue that is older than the rest.
        for (int i = 1; i < 12; ++i) {
            epoch = LeaderEpoch{i / 4};
            EXPECT_TRUE(append(log, value_of(i)));
        }
        wait_until_durable(log);
        log.note_high_watermark(log.log_end());
        epochs = log.epochs().checkpoint();
    }

    /// Cuts the power after so many events of `change`. True if it had returned by then.
    bool interrupt(Task<Status> change, uint64_t events) {
        std::optional<Status> done;
        bench.runtime().spawn(keep_status(std::move(change), done));
        bench.world.run_events(events);
        EXPECT_TRUE(!done || *done) << done->error().detail;
        power_cut();
        start();
        return done.has_value();
    }

    /// It also survives a truncation, which rebuilds the producers.
    void expect_open_transaction() {
        Log& log = *find();
        EXPECT_TRUE(append(log, "cut"));
        wait_until_durable(log);
        EXPECT_TRUE(
            bench.run(log.truncate_to(log.local_log_start() + (log.has_remote_part() ? 0 : 1))));
        EXPECT_EQ(log.first_open_transaction(), Offset{0});
    }

    /// Segment files are removed some time after the local start has passed them.
    void stop_without_first_segment() {
        run_for(std::chrono::minutes(1));
        clean_stop();
        EXPECT_EQ(count_files("00000000000000000000.log"), 0U);
    }

    /// Removes the files of the first directory whose names contain `part`.
    void lose(std::string_view part) {
        for (const std::string& path : bench.disk().files()) {
            if (!path.starts_with(kFrom) || !path.contains(part)) continue;
            EXPECT_TRUE(bench.run(ports().files.unlink(path)));
        }
    }

    /// Opens the log without its topic's config, and closes it.
    void close_offline() {
        const Status closed = bench.run(close_directories(ports(), {kFrom, kTo}, settings));
        EXPECT_TRUE(closed) << closed.error().detail;
        kill();
    }

    std::string epochs;
};

TEST(LocalStart, APowerCutDuringLocalRetentionLosesNothingOfTheRemotePart) {
    std::set<Offset> starts;
    for (uint64_t events = 0; events < 240; events += 3) {
        SCOPED_TRACE(events);
        TieredBench test(events);
        test.interrupt(delete_local_before(*test.find(), Offset{9}), events);
        if (events % 4 < 2) {
            test.kill();
            test.start();
        }
        starts.insert(test.find()->local_log_start());
        ASSERT_EQ(test.find()->log_start(), Offset{0});
        ASSERT_EQ(test.find()->log_end(), Offset{12});
        ASSERT_EQ(test.find()->epochs().checkpoint(), test.epochs);
        test.expect_open_transaction();
    }
    EXPECT_EQ(starts, (std::set{Offset{0}, Offset{9}}));
}

TEST(LocalStart, APowerCutDuringARestartLeavesTheOldLogOrTheNewOne) {
    std::set<Offset> ends;
    for (uint64_t events = 0; events < 400; events += 5) {
        SCOPED_TRACE(events);
        TieredBench test(events);
        RemoteState remote{Offset{0}, Offset{100}, test.find()->epochs(),
                           test.find()->producers().snapshot()};
        remote.epochs.assign(test.epoch = LeaderEpoch{9}, Offset{50});
        const bool has_returned =
            test.interrupt(restart_behind_remote(*test.find(), remote), events);
        const Log& log = *test.find();
        const bool is_new = has_returned || log.log_end() != Offset{12};
        ends.insert(log.log_end());
        ASSERT_EQ(log.log_start(), Offset{0});
        ASSERT_EQ(log.local_log_start(), Offset{is_new ? 100 : 0});
        ASSERT_EQ(log.epochs().checkpoint(), is_new ? remote.epochs.checkpoint() : test.epochs);
        test.expect_open_transaction();
    }
    EXPECT_EQ(ends, (std::set{Offset{12}, Offset{100}}));
}

TEST(LocalStart, RetentionMayRollTheLogAtAnyTimeOfARestart) {
    for (uint64_t events = 0; events < 400; events += 5) {
        SCOPED_TRACE(events);
        TieredBench test(events);
        const RemoteState remote{Offset{0}, Offset{100}, test.find()->epochs(),
                                 test.find()->producers().snapshot()};
        std::optional<Status> done;
        test.bench.runtime().spawn(keep_status(restart_behind_remote(*test.find(), remote), done));
        test.bench.world.run_events(events);
        ASSERT_TRUE(test.find()->roll());
        test.run_for(std::chrono::minutes(1));
        ASSERT_TRUE(done && *done);
        test.clean_stop();
        ASSERT_EQ(test.count_files("00000000000000000012."), 0U);
        test.start();
        ASSERT_EQ(test.find()->local_log_start(), Offset{100});
        test.expect_open_transaction();
    }
}

/// The clean stop leaves a snapshot at the log end, where the log then restarts without its remote part.
TEST(LocalStart, APowerCutDuringARestartAtTheLogEndBringsNoProducerBack) {
    std::set<Offset> starts;
    for (uint64_t events = 0; events < 200; events += 2) {
        SCOPED_TRACE(events);
        TieredBench test(events + 1);
        ASSERT_TRUE(test.bench.run(delete_local_before(*test.find(), Offset{9})));
        test.stop_without_first_segment();
        test.start();
        test.interrupt(test.find()->restart_at(Offset{12}), events);
        const Log& log = *test.find();
        starts.insert(log.log_start());
        ASSERT_EQ(log.log_end(), Offset{12});
        ASSERT_EQ(log.first_open_transaction().has_value(), log.log_start() == Offset{0});
    }
    EXPECT_EQ(starts, (std::set{Offset{0}, Offset{12}}));
}

TEST(LocalStart, AMovedLogIndexesTheAbortOfARemoteTransaction) {
    TieredBench test;
    MarkerOptions options;
    options.producer_id = kOpenProducer;
    options.producer_epoch = ProducerEpoch{0};
    const Buffer marker = build_end_transaction_batch(options, {false, 0});
    AppendRequest request;
    request.batch = marker.span();
    request.leader_epoch = test.epoch;
    ASSERT_TRUE(test.find()->append(request));
    ASSERT_TRUE(test.bench.run(delete_local_before(*test.find(), Offset{6})));
    ASSERT_TRUE(test.move(*test.find()));
    test.finish_move();
    for (int lives = 0; lives < 2; ++lives) {
        Log& log = *test.find();
        EXPECT_EQ(log.log_dir(), kTo);
        EXPECT_EQ(std::pair(log.log_start(), log.local_log_start()),
                  std::pair(Offset{0}, Offset{6}));
        EXPECT_EQ(log.epochs().checkpoint(), test.epochs);
        const std::vector<AbortedTransaction> expected{
            {kOpenProducer, Offset{0}, Offset{12}, Offset{13}}};
        EXPECT_EQ(test.bench.run(log.aborted_transactions(Offset{0}, Offset{1})).value(), expected);
        test.power_cut();
        test.start();
    }
}

TEST(LocalStart, KafkasFilesHaveBothStartsAndOnlyARemotePartNeedsTheNewCatalogue) {
    TieredBench test;
    const auto version = [&] {
        return test.bench.disk().contents(kFrom + "/.ottla-catalogue-0").value().at(9);
    };
    test.clean_stop();
    EXPECT_EQ(version(), 2);
    test.start();
    ASSERT_TRUE(test.bench.run(delete_local_before(*test.find(), Offset{9})));
    ASSERT_TRUE(test.find()->delete_before(Offset{5}));
    test.clean_stop();
    EXPECT_EQ(version(), 3);
    EXPECT_EQ(test.bench.disk().contents(kFrom + "/log-start-offset-checkpoint"), "0\n1\nt 0 5\n");
    EXPECT_EQ(test.bench.disk().contents(kFrom + "/t-0/leader-epoch-checkpoint"),
              "0\n2\n1 5\n2 8\n");
    ASSERT_TRUE(test.bench.run(test.ports().files.unlink(kFrom + "/.ottla-sums")));
    test.start();
    EXPECT_EQ(std::pair(test.find()->log_start(), test.find()->local_log_start()),
              std::pair(Offset{5}, Offset{9}));

    test.config.tiering.is_enabled = false;
    test.find()->configure(test.config);
    EXPECT_EQ(test.find()->log_start(), Offset{5}) << "the leader decides where the log starts";
}

/// From the best source of the log start to the last but one. The last is the file of the leader epochs.
constexpr std::array<std::string_view, 2> kLogStartFiles{".ottla-", "log-start-offset-checkpoint"};

TEST(LocalStart, TheLogStartOutlastsLostFilesAndTheEndOfTiering) {
    for (size_t lost = 0; lost <= kLogStartFiles.size(); ++lost) {
        SCOPED_TRACE(lost);
        TieredBench test;
        ASSERT_TRUE(test.bench.run(delete_local_before(*test.find(), Offset{9})));
        ASSERT_TRUE(test.find()->delete_before(Offset{5}));
        test.stop_without_first_segment();
        for (size_t i = 0; i < lost; ++i) test.lose(kLogStartFiles.at(i));
        test.close_offline();
        EXPECT_EQ(test.bench.disk().contents(kFrom + "/log-start-offset-checkpoint"),
                  "0\n1\nt 0 5\n");
        test.start();
        EXPECT_EQ(test.find()->log_start(), Offset{5});
        EXPECT_EQ(test.find()->local_log_start(), Offset{9});

        test.clean_stop();
        test.config.tiering.is_enabled = false;
        test.start();
        EXPECT_EQ(test.find()->log_start(), Offset{5});
        EXPECT_EQ(test.find()->local_log_start(), Offset{9});
    }
}

TEST(LocalStart, ALogWithoutTieringGetsNoRemotePartWhenItIsClosedOffline) {
    for (size_t lost = 0; lost <= kLogStartFiles.size(); ++lost) {
        SCOPED_TRACE(lost);
        TieredBench test;
        test.config.tiering.is_enabled = false;
        test.find()->configure(test.config);
        ASSERT_TRUE(test.find()->delete_before(Offset{9}));
        test.stop_without_first_segment();
        for (size_t i = 0; i < lost; ++i) test.lose(kLogStartFiles.at(i));
        test.close_offline();
        EXPECT_EQ(test.bench.disk().contents(kFrom + "/.ottla-catalogue-0").value().at(9), 2)
            << "0.2.0 reads no later version";
        test.start();
        EXPECT_EQ(test.find()->log_start(), Offset{9});
    }
}

}  // namespace
}  // namespace ottla::storage::test
