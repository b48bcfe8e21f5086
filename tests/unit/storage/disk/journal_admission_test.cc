// SPDX-License-Identifier: Apache-2.0
// Who gets a saturated journal, in simulated time.
#include "storage/disk/journal_admission.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {
namespace {

using namespace std::chrono_literals;

struct AdmissionBench : StoreBench {
    explicit AdmissionBench(std::optional<size_t> window = {}) {
        settings.commit_window_bytes = window;
        settings.chunk_budget_bytes = 4UZ << 20U;
        settings.journal_limit_bytes = 64UZ << 20U;
        settings.journal_first_file_bytes = 32UZ << 20U;
        start();
        log = &create("topic");
        run_for(100ms);
        bench.disk().faults.per_mebibyte = 100ms;
    }
    ~AdmissionBench() override { drop(); }

    /// One connection with one batch in flight.
    Task<> produce(std::string user, std::string client_id, size_t bytes, Duration pause) {
        Runtime& runtime = ports().runtime;
        FairAccount account{.client = ClientKey::of(user, client_id)};
        Journal& journal = log->instance().directory().journal();
        for (;;) {
            const uint64_t before = journal.progress().durable_through;
            if (!log->admission().try_enter(bytes)) co_await log->admission().wait(account, bytes);
            while (!append(*log, std::string(bytes, 'x')))
                co_await store->wait_for_room(kDirectory);
            written[client_id] += static_cast<double>(bytes);
            uint64_t& longest = max_commits[bytes];
            longest = std::max(longest, journal.progress().newest_group - before);
            (void)co_await journal.wait_durable(journal.progress().newest_group);
            (void)co_await runtime.sleep_for(pause);
        }
    }
    void connect(int count,
                 const std::string& user,
                 const std::string& client_id,
                 size_t bytes,
                 Duration pause = {}) {
        for (int i = 0; i < count; ++i)
            ports().runtime.spawn(produce(user, client_id, bytes, pause));
    }

    Log* log = nullptr;
    std::map<std::string, double> written;
    /// How many commits a batch has waited for, by its size.
    std::map<size_t, uint64_t> max_commits;
};

uint64_t commits_beside_bulk(std::optional<size_t> window) {
    AdmissionBench bench(window);
    bench.connect(64, "user", "same", 20'000);
    bench.connect(1, "user", "same", 100, 7ms);
    bench.run_for(1s);
    return bench.max_commits.at(100);
}

TEST(JournalAdmission, ASmallBatchDoesNotQueueBehindBulk) {
    EXPECT_LE(commits_beside_bulk({}), 4U);
    EXPECT_GE(commits_beside_bulk(1UZ << 30U), 15U);
}

TEST(JournalAdmission, SharesGoByPrincipalThenByClientIdAndNotByConnection) {
    AdmissionBench bench;
    bench.connect(100, "alice", "many", 20'000);
    bench.connect(12, "alice", "few", 20'000);
    bench.connect(12, "bob", "other", 30'000);
    bench.run_for(200ms);
    bench.written.clear();
    bench.run_for(2s);
    const double total = bench.written["many"] + bench.written["few"] + bench.written["other"];
    EXPECT_NEAR(bench.written["other"] / total, 0.5, 0.08);
    EXPECT_NEAR(bench.written["few"] / total, 0.25, 0.08);
}

TEST(JournalAdmission, NobodyWaitsForADiskThatHangs) {
    AdmissionBench bench;
    bench.bench.disk().faults.sync = 1000s;
    bench.connect(50, "user", "client", 20'000);
    bench.run_for(100ms);
    EXPECT_LT(bench.log->log_end(), Offset{10});
    bench.run_for(CommitPlanner::kMinStallTime);
    EXPECT_EQ(bench.log->log_end(), Offset{50});
}

TEST(JournalAdmission, NobodyWaitsForTheMemoryOfADiskThatHangs) {
    AdmissionBench bench;
    bench.bench.disk().faults.sync = 1000s;
    bench.connect(300, "user", "client", 20'000);
    bench.run_for(1s);
    ASSERT_FALSE(bench.store->has_room(kDirectory));
    const Duration before = bench.bench.world.now();
    FairAccount follower;
    bench.bench.run(bench.log->admission().wait(follower, 100'000));
    EXPECT_LT(bench.bench.world.now() - before, 10ms);
}

}  // namespace
}  // namespace ottla::storage::test
