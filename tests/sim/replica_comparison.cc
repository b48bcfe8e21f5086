// SPDX-License-Identifier: Apache-2.0
// Invariant 11: each in-sync replica, made leader, gives a consumer the same result.
#include <fmt/format.h>

#include <algorithm>

#include "base/printable.h"
#include "client/administration.h"
#include "client/consumer.h"
#include "client/offsets.h"
#include "tests/sim/workload_client.h"
#include "tests/sim/workload_expiry.h"

namespace ottla::sim {

namespace {

/// What a consumer knows once it has read a partition. Compaction does not change it.
struct ConsumedState {
    Offset start;
    Offset end;
    /// The offset and value hash by key. A record without a key is an entry of its own.
    std::map<std::string, std::pair<Offset, uint64_t>> entries;
};

/// Empty if they agree.
std::string first_difference(const ConsumedState& one, const ConsumedState& other) {
    const auto [left, right] = std::ranges::mismatch(one.entries, other.entries);
    const bool has_left = left != one.entries.end();
    const bool has_right = right != other.entries.end();
    if (!has_left && !has_right) return {};
    const auto& [key, entry] = has_left && (!has_right || *left < *right) ? *left : *right;
    return fmt::format("key {} at offset {}", printable(key), entry.first.value());
}

class ReplicaComparison final : public WorkloadClient {
public:
    ReplicaComparison(ClusterWorld& world, Process& process)
        : WorkloadClient(world, process), administration_(client_) {
        runtime_.spawn(run());
    }

private:
    Instant patient_deadline() { return runtime_.now() + std::chrono::seconds(10); }

    Task<> run() {
        protocol::MetadataRequest request;
        request.topics.reset();
        auto metadata = co_await ask(request, soon());
        while (!metadata) {
            co_await back_off();
            metadata = co_await ask(request, soon());
        }
        for (const auto& topic : metadata->topics) {
            if (world_.created_on_lost_disk.contains(topic.topic_id)) continue;
            for (const auto& one : topic.partitions) {
                co_await verify({topic.name.value_or(""), PartitionIndex{one.partition_index}},
                                one.replica_nodes);
            }
        }
        --world_.clients_running;
    }

    /// A difference has to show twice: a read that outlasts delete.retention.ms may miss a tombstone.
    Task<> verify(TopicPartition partition, std::vector<int32_t> replicas) {
        const std::string name = fmt::format("{}-{}", partition.topic, partition.partition.value());
        bool has_differed = false;
        Duration term{};
        while (goes_on()) {
            const Result<std::string> difference = co_await compare(partition, replicas, term);
            if (!difference) {
                world_.world.note(fmt::format("comparing {} again: {} {}", name,
                                              name_of(difference.error().code),
                                              difference.error().detail));
                (void)co_await runtime_.sleep_for(std::chrono::seconds(1));
                // A log start that only one replica knows reaches the others when their idle fetches end.
                term = std::chrono::seconds(2);
            } else if (difference->empty()) {
                co_return;
            } else if (std::exchange(has_differed, true)) {
                world_.history.fail(fmt::format("{}: {} (invariant 11)", name, *difference));
            }
        }
    }

    Task<Result<std::string>> compare(TopicPartition partition,
                                      std::vector<int32_t> replicas,
                                      Duration term) {
        ConsumedState previous;
        for (size_t i = 0; i < replicas.size(); ++i) {
            CO_TRY_STATUS(co_await elect_first(partition, replicas));
            (void)co_await runtime_.sleep_for(term);
            CO_TRY(ConsumedState state, co_await consume(partition));
            CO_TRY(const int32_t leader, co_await leader_of(partition));
            if (leader != replicas.front()) co_return fail(ErrorCode::not_leader_or_follower);
            if (i > 0 && (state.start != previous.start || state.end != previous.end)) {
                co_return fail(
                    ErrorCode::cancelled,
                    fmt::format("offsets {} to {} became {} to {}", previous.start.value(),
                                previous.end.value(), state.start.value(), state.end.value()));
            }
            const std::string difference = i == 0 ? "" : first_difference(previous, state);
            if (!difference.empty()) {
                co_return fmt::format("consumers of brokers {} and {} disagree about {}",
                                      replicas.back(), leader, difference);
            }
            previous = std::move(state);
            std::ranges::rotate(replicas, replicas.begin() + 1);
        }
        co_return std::string();
    }

    Task<Result<int32_t>> leader_of(TopicPartition partition) {
        client_.forget(partition.topic);
        CO_TRY(const client::Topic topic,
               co_await client_.topic(partition.topic, false, patient_deadline()));
        co_return topic.leaders.at(partition.partition.value()).value();
    }

    Task<Status> elect_first(TopicPartition partition, std::vector<int32_t> replicas) {
        const std::vector<client::PartitionReplicas> wanted = {
            {partition.topic, partition.partition.value(), replicas}};
        for (;;) {
            CO_TRY(const int32_t leader, co_await leader_of(partition));
            if (leader == replicas.front()) co_return Status();
            CO_TRY_STATUS(co_await administration_.reassign(wanted, patient_deadline()));
            CO_TRY_STATUS(co_await administration_.elect(client::ElectionType::preferred, wanted,
                                                         patient_deadline()));
            co_await back_off();
        }
    }

    Task<Result<Offset>> offset_at(TopicPartition partition, int64_t timestamp) {
        CO_TRY(const auto offsets, co_await client::offsets_at(client_, std::vector(1, partition),
                                                               timestamp, patient_deadline()));
        co_return offsets.at(partition);
    }

    /// Up to the high watermark, so a transaction that stays open ends the run by its time limit.
    Task<Result<ConsumedState>> consume(TopicPartition partition) {
        ConsumedState state;
        CO_TRY(state.end, co_await offset_at(partition, client::kLogEnd));
        CO_TRY(state.start, co_await offset_at(partition, client::kLogStart));
        const int32_t index = partition.partition.value();
        client::Consumer consumer(client_, partition.topic);
        consumer.set_isolation(client::Isolation::read_committed);
        consumer.assign({{index, state.start}});
        while (consumer.positions().at(index) < state.end) {
            CO_TRY(const auto records, co_await consumer.poll(std::chrono::seconds(1)));
            if (const auto& trouble = consumer.trouble()) co_return std::unexpected(*trouble);
            for (const client::ConsumedRecord& record : records) apply(record, state);
        }
        if (!consumer.take_gaps().empty()) co_return fail(ErrorCode::offset_out_of_range);
        state.end = consumer.positions().at(index);
        co_return state;
    }

    void apply(const client::ConsumedRecord& record, ConsumedState& state) {
        const std::string key = record.key.value_or(fmt::format("#{}", record.offset.value()));
        if (!record.value) {
            state.entries.erase(key);
            return;
        }
        if (*record.value == kAbortedValue)
            world_.history.fail("an aborted record is read as committed (invariant 5)");
        state.entries[key] = {record.offset, hash_of(*record.value)};
    }

    client::Administration administration_;
};

}  // namespace

void start_replica_comparison(ClusterWorld& world) {
    ++world.clients_running;
    Process& process = world.world.add_machine("comparison").add_process("comparison", 1);
    process.start(
        [&world](Process& started) { return std::make_unique<ReplicaComparison>(world, started); });
}

}  // namespace ottla::sim
