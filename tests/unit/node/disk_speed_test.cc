// SPDX-License-Identifier: Apache-2.0
#include "node/membership/disk_speed.h"

#include <gtest/gtest.h>

namespace ottla::node {
namespace {

using namespace std::chrono_literals;

class DiskSpeedTest : public testing::Test {
protected:
    /// Two journals commit back to back, or every `interval` if that is longer. As much is flushed as is committed.
    void run(Duration span, Duration commit, uint64_t bytes_per_second, Duration interval = {}) {
        const Duration step = std::max(commit, interval);
        const auto bytes = static_cast<uint64_t>(static_cast<double>(bytes_per_second) *
                                                 std::chrono::duration<double>(step).count() / 2);
        for (const Instant end = now_ + span; now_ < end;) {
            now_ = now_ + DiskSpeed::kInterval;
            storage::DiskActivity activity;
            for (; began_ + commit <= now_; began_ = began_ + step) {
                for (int journal = 0; journal < 2; ++journal) activity.add_commit(bytes, commit);
                activity.add_work(2 * bytes, 0);
            }
            if (began_ < now_) activity.pending_since = began_;
            speed_.note_interval(activity, now_, own_delay_);
        }
    }
    void run_quietly(Duration span, Duration commit) { run(span, commit, 200'000, 10ms); }

    DiskSpeed speed_;
    Instant now_{1h};
    Instant began_{1h};
    Duration own_delay_{};
};

TEST_F(DiskSpeedTest, BecomesSlowWithinTwoIntervalsAndRecoversAfterTheHoldTime) {
    for (const Duration commit : {50ms, 200ms, 700ms, 20'000ms}) {
        speed_ = DiskSpeed();
        run_quietly(10s, 2ms);
        run_quietly(500ms, commit);
        EXPECT_FALSE(speed_.is_slow());
        run_quietly(500ms, commit);
        EXPECT_TRUE(speed_.is_slow()) << commit / 1ms;
        run_quietly(20min, commit);
        EXPECT_TRUE(speed_.is_slow()) << "it does not get used to it";
        began_ = now_;
        run_quietly(DiskSpeed::kFirstHold - 500ms, 2ms);
        EXPECT_TRUE(speed_.is_slow());
        run_quietly(500ms, 2ms);
        EXPECT_FALSE(speed_.is_slow());
    }
}

TEST_F(DiskSpeedTest, OneIntervalMakesADiskNeitherFastNorSlowForTheComparison) {
    run_quietly(10s, 2ms);
    run_quietly(500ms, 200ms);
    run_quietly(2s, 2ms);
    EXPECT_EQ(speed_.compared_commit(), 200ms);
    run_quietly(2s, 2ms);
    EXPECT_EQ(speed_.compared_commit(), 2ms);

    run_quietly(2s, 250ms);
    EXPECT_EQ(speed_.compared_commit(), 250ms);
    run_quietly(2s, 2ms);
    run_quietly(500ms, 200ms);
    ASSERT_TRUE(speed_.is_slow());
    EXPECT_EQ(speed_.compared_commit(), 0ms);
}

TEST_F(DiskSpeedTest, ASlowDiskIsComparedByItsCommitsOfNow) {
    run_quietly(10s, 2ms);
    run_quietly(2s, 250ms);
    run_quietly(1s, 50ms);
    EXPECT_EQ(speed_.compared_commit(), 50ms);
}

TEST_F(DiskSpeedTest, ADiskThatHasRecoveredIsNotFastForHalfAMinute) {
    run_quietly(10s, 2ms);
    run_quietly(1s, 250ms);
    run_quietly(29s, 2ms);
    ASSERT_FALSE(speed_.is_slow());
    EXPECT_EQ(speed_.compared_commit(), 250ms);
    run_quietly(1s, 2ms);
    EXPECT_EQ(speed_.compared_commit(), 2ms);
}

TEST_F(DiskSpeedTest, ADiskThatStillCarriesItsLoadInLargeCommitsIsSlow) {
    run(10s, 1500us, 30'000'000);
    run(1500ms, 200ms, 30'000'000);
    EXPECT_TRUE(speed_.is_slow());
}

TEST_F(DiskSpeedTest, OverloadIsNotSlowness) {
    run_quietly(10s, 2ms);
    run(60s, 300ms, 10'000'000);
    EXPECT_FALSE(speed_.is_slow()) << "a small volume";
    EXPECT_TRUE(speed_.has_long_syncs());
    run(60s, 2ms, 50'000'000);
    EXPECT_FALSE(speed_.has_long_syncs());
    run(60s, 100ms, 62'000'000);
    EXPECT_FALSE(speed_.is_slow()) << "a little more than before";
}

TEST_F(DiskSpeedTest, ADiskThatWasAlwaysSlowOnlyHasLongSyncs) {
    run_quietly(60s, 700ms);
    EXPECT_FALSE(speed_.is_slow());
    EXPECT_TRUE(speed_.has_long_syncs());
}

TEST_F(DiskSpeedTest, StallsNowAndThenAreNotSlowness) {
    for (int i = 0; i < 20; ++i) {
        run_quietly(5s, 2ms);
        run_quietly(500ms, 450ms);
        EXPECT_FALSE(speed_.is_slow());
    }
}

TEST_F(DiskSpeedTest, ABusyProcessorIsNotASlowDisk) {
    run_quietly(10s, 2ms);
    own_delay_ = 100ms;
    run_quietly(60s, 300ms);
    EXPECT_FALSE(speed_.is_slow());
    EXPECT_FALSE(speed_.has_long_syncs());
}

TEST_F(DiskSpeedTest, RareCommitsAreEvidenceToo) {
    run(60s, 2ms, 100, 3s);
    run(3s, 200ms, 100, 3s);
    EXPECT_FALSE(speed_.is_slow());
    run(9s, 200ms, 100, 3s);
    EXPECT_TRUE(speed_.is_slow());
}

TEST_F(DiskSpeedTest, ADiskWithoutWritesRecoversFourTimesLater) {
    run_quietly(10s, 2ms);
    run_quietly(2s, 200ms);
    Duration silence{};
    for (; speed_.is_slow(); silence += DiskSpeed::kInterval) speed_.note_interval({}, now_);
    EXPECT_GE(silence, 30s);
    EXPECT_LE(silence, 32s);
}

TEST_F(DiskSpeedTest, EachRelapseDoublesTheHoldTimeUntilALongCalm) {
    const auto hold_time = [this] {
        run_quietly(2s, 200ms);
        const Instant recovered = now_;
        while (speed_.is_slow()) run_quietly(500ms, 2ms);
        return now_ - recovered;
    };
    run_quietly(10s, 2ms);
    for (const int seconds : {8, 16, 32, 64, 128, 256, 512, 1024, 1024})
        EXPECT_EQ(hold_time() / 1s, seconds);
    run_quietly(31min, 2ms);
    EXPECT_EQ(hold_time() / 1s, 8);
}

}  // namespace
}  // namespace ottla::node
