// SPDX-License-Identifier: Apache-2.0
#include "protocol/create_topics.h"
#include "protocol/produce.h"
#include "records/records.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {
namespace {

/// Keeps the replicas of its topic apart, so that unclean elections have records to lose. It is promised nothing and
/// checks nothing itself. The histories check that the replicas agree again, and that nothing is lost in between.
class UncleanWriter final : public WorkloadClient {
public:
    UncleanWriter(ClusterWorld& world, Process& process) : WorkloadClient(world, process) {
        runtime_.spawn(run());
    }

private:
    static constexpr int32_t kPartitions = 3;

    Task<> run() {
        bool has_topic = false;
        while (goes_on()) {
            auto step = has_topic ? write() : create_topic();
            const Status done = co_await std::move(step);
            has_topic = has_topic || done.has_value();
            if (!done) expect_retriable(done.error(), "unclean writer");
            if (!done) client_.forget(kUncleanTopic);
            co_await back_off();
        }
    }

    Task<Status> create_topic() {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({.name = kUncleanTopic,
                                  .num_partitions = kPartitions,
                                  .replication_factor = 2,
                                  .configs = {{"unclean.leader.election.enable", "true"},
                                              {"min.insync.replicas", "1"}}});
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        co_return check_created(response.topics.at(0).error_code);
    }

    Task<Status> write() {
        BatchBuilder builder(codecs_, {});
        builder.append(runtime_.wall_time(), std::nullopt, as_bytes("may be lost"));
        CO_TRY(Buffer batch, builder.finish());
        const auto partition = static_cast<int32_t>(random_.below(kPartitions));
        protocol::ProduceRequest request;
        request.acks = -1;
        request.timeout_ms = 1000;
        auto& topic = request.topic_data.emplace_back();
        topic.name = kUncleanTopic;
        topic.partition_data.push_back({.index = partition, .records = std::move(batch)});
        const Instant until = deadline();
        CO_TRY(client::Connection * leader,
               co_await client_.leader(kUncleanTopic, partition, until));
        constexpr int16_t kLastVersionWithNames = 12;
        CO_TRY(const auto response,
               co_await leader->call(std::move(request), until, kLastVersionWithNames));
        co_return check(response.responses.at(0).partition_responses.at(0).error_code);
    }

    Codecs codecs_;
};

}  // namespace

Process& start_unclean_writer(ClusterWorld& world) {
    Process& process = world.world.add_machine("unclean-writer").add_process("writer", 1);
    process.start([&world](Process& now) { return std::make_unique<UncleanWriter>(world, now); });
    return process;
}

}  // namespace ottla::sim
