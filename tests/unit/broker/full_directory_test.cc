// SPDX-License-Identifier: Apache-2.0
// A whole broker when one log directory has no room: who has to wait for it, and who must not.
// covers features/produce/append_queue
#include <fmt/format.h>

#include "protocol/delete_topics.h"
#include "protocol/describe_log_dirs.h"
#include "shard/placement.h"
#include "tests/unit/broker/broker_world.h"

namespace ottla {
namespace {

using namespace std::chrono_literals;

class FullDirectoryTest : public test::BrokerWorld {
protected:
    static constexpr uint64_t kMebibyte = uint64_t{1} << 20U;

    void set(const std::string& name, const std::string& value) {
        ASSERT_TRUE(settings_.set(name, value, Settings::Source::file));
    }
    sim::SimDisk& disk() { return server_machine_.disk(); }

    struct Topic {
        std::string name;
        Uuid id;
        ShardIndex shard;
        std::string directory;
    };
    /// Of one partition each, which alternate between the directories.
    std::vector<Topic> make_topics(test::RawClient& raw, int count) {
        std::vector<Topic> topics;
        for (int i = 0; i < count; ++i) {
            const std::string name = fmt::format("topic-{}", i);
            const Uuid id = create_topic(raw, name, 1);
            topics.push_back({name, id, broker::owner_of({id, PartitionIndex{0}}, kShards), {}});
        }
        const auto found = ask(raw, 5, protocol::DescribeLogDirsRequest{});
        for (const auto& directory : found.results) {
            for (const auto& one : directory.topics) {
                const auto topic = std::ranges::find(topics, one.name, &Topic::name);
                if (topic != topics.end()) topic->directory = directory.log_dir;
            }
        }
        return topics;
    }
    const Topic* neighbour(const std::vector<Topic>& topics, const Topic& of) {
        const auto found = std::ranges::find_if(topics, [&of](const Topic& one) {
            return one.shard == of.shard && one.directory != of.directory;
        });
        return found == topics.end() ? nullptr : &*found;
    }
    void write(test::RawClient& raw, const Topic& topic, const std::string& value) {
        const auto request = produce_request(12, topic.name, topic.id, 0, batch_of({value}));
        const auto answer = ask(raw, 12, request);
        EXPECT_EQ(answer.responses.at(0).partition_responses.at(0).error_code, 0);
    }
    std::vector<std::string> read(test::RawClient& raw, const Topic& topic) {
        std::vector<std::string> all;
        for (;;) {
            const auto from = static_cast<int64_t>(all.size());
            const auto answer =
                ask(raw, 12, fetch_request(12, topic.name, topic.id, {{0, from}}));
            const auto some = values_of(answer.responses.at(0).partitions.at(0).records);
            if (some.empty()) return all;
            all.insert(all.end(), some.begin(), some.end());
        }
    }
};

TEST_F(FullDirectoryTest, WhoWaitsForRoomInOneDirectoryHoldsUpNobodyInAnother) {
    set("log.dirs", "/one,/two");
    set("log.retention.ms", "-1");
    set("ottla.memory.bytes", "1048576");  // A journal holds two mebibytes that are not flushed.
    set("queued.max.request.bytes", "67108864");
    ASSERT_TRUE(start());
    auto slow = client();
    auto quick = client();
    const std::vector<Topic> topics = make_topics(*slow, 8);
    const Topic& full = topics.front();
    const Topic* const other = neighbour(topics, full);
    ASSERT_NE(other, nullptr);

    disk().faults.slow_under = full.directory;
    disk().faults.slow_by = 20s;
    std::vector<std::string> sent;
    for (int i = 0; i < 40; ++i) {
        sent.push_back(fmt::format("{} {}", i, std::string(100'000, 'x')));
        const auto request =
            produce_request(12, full.name, full.id, 0, batch_of({sent.back()}), 0);
        ASSERT_TRUE(run(slow->send(protocol::request_frame(i, "raw", 12, request))));
    }
    world_.run_for(100ms);
    const Duration before = world_.now();
    write(*quick, *other, "not held up");
    EXPECT_LT(world_.now() - before, 1s);

    disk().faults.slow_under.clear();
    world_.run_for(60s);
    EXPECT_TRUE(read(*quick, full) == sent) << "each partition gets its records in their order";
    stop();
}

TEST_F(FullDirectoryTest, ABrokerStopsThoughADeletionWaitsForTheJournalToFindSpace) {
    set("log.dirs", "/data");
    ASSERT_TRUE(start());
    auto raw = client();
    const std::vector<Topic> topics = make_topics(*raw, 8);
    write(*raw, topics.front(), "kept");
    stop();

    // Enough for the journal of one shard.
    const uint64_t taken = disk().capacity() - disk().free_space();
    disk().set_capacity(taken + 5 * kMebibyte);
    ASSERT_TRUE(start());
    raw = client();
    world_.run_for(1s);
    protocol::DeleteTopicsRequest deletion;
    for (size_t i = 1; i < topics.size(); ++i) deletion.topics.push_back({topics[i].name, {}});
    ASSERT_TRUE(run(raw->send(protocol::request_frame(1, "raw", 6, deletion))));
    world_.run_for(1s);
    const auto stopped =
        sim::try_run(world_, server_.runtime(0), broker().stop(), uint64_t{100'000});
    ASSERT_TRUE(stopped.has_value()) << "it waits for space that nobody will make";
    EXPECT_FALSE(*stopped) << "not a clean stop: the next start replays";
    kill();

    disk().set_capacity(1024 * kMebibyte);
    ASSERT_TRUE(start());
    raw = client();
    EXPECT_EQ(read(*raw, topics.front()), std::vector<std::string>{"kept"});
    stop();
}

}  // namespace
}  // namespace ottla
