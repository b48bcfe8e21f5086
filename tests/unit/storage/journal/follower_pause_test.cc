// SPDX-License-Identifier: Apache-2.0
// On a slow disk, the streams that a follower replicates share their commits.
#include <gtest/gtest.h>

#include "storage/directory/shard_directory.h"
#include "storage/log/log_instance.h"
#include "tests/unit/storage/store_bench.h"

namespace ottla::storage::test {

namespace {

using namespace std::chrono_literals;

constexpr uint64_t kStreamBatches = 100;

struct TwoStreams : StoreBench {
    /// Like a fetcher: the next batch arrives a round trip after the last one is durable.
    Task<Status> stream(Log& log, AppendMode mode, Duration first_wait) {
        Runtime& runtime = bench.runtime();
        Journal& journal = log.instance().directory().journal();
        CO_TRY_STATUS(co_await runtime.sleep_for(first_wait));
        for (uint64_t i = 0; i < kStreamBatches; ++i) {
            std::string batch(make_batch(codecs, "record").text());
            assign_offsets(std::as_writable_bytes(std::span(batch)), log.log_end(), epoch, {});
            EXPECT_TRUE(
                log.append({.batch = as_bytes(batch), .mode = mode, .leader_epoch = epoch}));
            CO_TRY_STATUS(co_await journal.wait_durable(journal.progress().newest_group));
            CO_TRY_STATUS(co_await runtime.sleep_for(sync_time / 20));
        }
        co_return Status();
    }

    /// Of two streams, the second of which starts during the first commit.
    uint64_t count_commits(AppendMode mode, Duration sync) {
        start();
        bench.disk().faults.sync = sync_time = sync;
        bench.disk().faults.operation = sync / 100;
        Log& first = create("first");
        std::vector<Task<Status>> streams;
        streams.push_back(stream(first, mode, 0ms));
        streams.push_back(stream(create("second"), mode, sync / 4));
        for (const Status& done : bench.run(when_all(bench.runtime(), std::move(streams)))) {
            EXPECT_TRUE(done);
        }
        return first.instance().directory().journal().progress().durable_through;
    }

    Duration sync_time{};
};

TEST(FollowerPause, ReplicatedStreamsShareCommitsOnASlowDiskAndProducersAlternate) {
    EXPECT_GT(TwoStreams().count_commits(AppendMode::leader, 5ms), kStreamBatches * 19 / 10);
    // After a shared commit the faster stream may begin the next one alone: three for two rounds.
    EXPECT_LE(TwoStreams().count_commits(AppendMode::follower, 5ms), kStreamBatches * 3 / 2);
}

TEST(FollowerPause, AFastDiskIsNotKeptWaiting) {
    EXPECT_EQ(TwoStreams().count_commits(AppendMode::follower, 300us),
              TwoStreams().count_commits(AppendMode::leader, 300us));
}

}  // namespace

}  // namespace ottla::storage::test
