// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "client/administration.h"
#include "client/configs.h"
#include "client/offsets.h"
#include "client/producer.h"
#include "protocol/alter_replica_log_dirs.h"
#include "protocol/create_topics.h"
#include "protocol/delete_records.h"
#include "protocol/update_features.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

/// The operator's own topic, whose records it deletes: followers that were away find theirs gone.
constexpr const char* kTrimmed = "trimmed";

/// A refusal that follows from a view which is out of date, or from a change that is still under way.
bool is_conflict(ErrorCode code) {
    switch (code) {
        case ErrorCode::no_reassignment_in_progress:
        case ErrorCode::invalid_replica_assignment:
        case ErrorCode::duplicate_voter:
        case ErrorCode::voter_not_found:
        case ErrorCode::invalid_update_version: return true;
        default: return false;
    }
}

/// Does what administrators do to a running cluster, to every topic, the internal ones too, without waiting for one
/// change to end before the next. None of it may cost the other clients a record.
class OperatorProgram final : public WorkloadClient {
public:
    OperatorProgram(ClusterWorld& world, Process& process)
        : WorkloadClient(world, process), administration_(client_), producer_(client_, {}) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        using Deed = Task<Status> (OperatorProgram::*)();
        static constexpr std::array<Deed, 9> kDeeds = {&OperatorProgram::reassign,
                                                       &OperatorProgram::reassign,
                                                       &OperatorProgram::cancel_reassignments,
                                                       &OperatorProgram::elect_preferred,
                                                       &OperatorProgram::move_log,
                                                       &OperatorProgram::configure,
                                                       &OperatorProgram::change_voters,
                                                       &OperatorProgram::trim,
                                                       &OperatorProgram::trim};
        while (goes_on()) {
            const auto pause = static_cast<int64_t>(random_.between(1, 600));
            (void)co_await runtime_.sleep_for(std::chrono::milliseconds(pause));
            const Deed deed = kDeeds.at(world_.only_reassigns ? 0 : random_.below(kDeeds.size()));
            const Status done = co_await (this->*deed)();
            if (done || is_conflict(done.error().code)) continue;
            expect_retriable(done.error(), "operator");
            client_.forget(kTrimmed);
        }
    }

    template <class List>
    const auto& any_of(const List& list) {
        return list.at(random_.below(list.size()));
    }

    Task<Result<client::PartitionReplicas>> any_partition() {
        protocol::MetadataRequest request;
        request.topics.reset();
        CO_TRY(const auto metadata, co_await ask(std::move(request), soon()));
        std::vector<client::PartitionReplicas> all;
        for (const auto& topic : metadata.topics) {
            for (const auto& one : topic.partitions) {
                all.push_back({*topic.name, one.partition_index, one.replica_nodes});
            }
        }
        if (all.empty()) co_return fail(ErrorCode::unknown_topic_or_partition);
        co_return any_of(all);
    }

    Task<Status> reassign() {
        CO_TRY(client::PartitionReplicas wanted, co_await any_partition());
        uint64_t fewest = world_.only_reassigns ? 3 : 2;
        if (world_.options.has_single_replicas) fewest = 1;
        const size_t count = std::min<size_t>(random_.between(fewest, 4), world_.brokers().size());
        std::vector<int32_t>& replicas = wanted.replicas.emplace();
        while (replicas.size() < count) {
            const int32_t id = world_.brokers()[random_.below(world_.brokers().size())]->id;
            if (std::ranges::count(replicas, id) == 0) replicas.push_back(id);
        }
        world_.world.note(
            fmt::format("operator: {}-{} to {}", wanted.topic, wanted.partition, replicas));
        co_return co_await administration_.reassign(std::vector(1, wanted), deadline());
    }

    Task<Status> cancel_reassignments() {
        CO_TRY(auto under_way, co_await administration_.reassignments(deadline()));
        for (client::PartitionReplicas& one : under_way) one.replicas.reset();
        co_return co_await administration_.reassign(std::move(under_way), deadline());
    }

    Task<Status> elect_preferred() {
        CO_TRY(const auto chosen, co_await any_partition());
        CO_TRY_STATUS(co_await administration_.elect(client::ElectionType::preferred,
                                                     std::vector(1, chosen), deadline()));
        co_return Status();
    }

    /// Brokers with one log directory refuse the other one.
    Task<Status> move_log() {
        static constexpr std::array kDirectories = {"/data/kafka", "/data/second"};
        CO_TRY(const auto chosen, co_await any_partition());
        protocol::AlterReplicaLogDirsRequest request;
        request.dirs.push_back({any_of(kDirectories), {{chosen.topic, {chosen.partition}}}});
        CO_TRY_STATUS(co_await ask(std::move(request), soon()));
        co_return Status();
    }

    Task<Status> configure() {
        const std::vector<client::ConfigChange> changes = {{"min.insync.replicas", "1"},
                                                           {"min.insync.replicas", "3"},
                                                           {"min.insync.replicas", {}},
                                                           {"segment.ms", "300"},
                                                           {"compression.type", "zstd"}};
        CO_TRY(const auto chosen, co_await any_partition());
        const std::vector change(1, any_of(changes));
        co_return co_await client::alter_configs(client_, client::ConfigOf::topic, chosen.topic,
                                                 change, deadline());
    }

    /// A static quorum becomes dynamic; a controller that votes is removed, one that does not is added.
    Task<Status> change_voters() {
        protocol::UpdateFeaturesRequest upgrade;
        upgrade.feature_updates.push_back({.feature = "kraft.version", .max_version_level = 1});
        CO_TRY(const auto upgraded, co_await ask(std::move(upgrade), soon()));
        CO_TRY_STATUS(check(upgraded.error_code));
        CO_TRY(const client::Quorum quorum, co_await administration_.quorum(deadline()));
        const BrokerNode& node = *world_.nodes.at(random_.below(world_.options.layout.controllers));
        for (const auto& one : quorum.state.observers) {
            if (one.replica_id != node.id) continue;
            const client::Voter voter{node.id, one.replica_directory_id};
            const Endpoint at{node.host, kControllerPort};
            co_return co_await administration_.add_voter(voter, "CONTROLLER", at, deadline());
        }
        for (const auto& one : quorum.state.current_voters) {
            if (one.replica_id != node.id || quorum.state.current_voters.size() < 3) continue;
            const client::Voter voter{node.id, one.replica_directory_id};
            co_return co_await administration_.remove_voter(voter, deadline());
        }
        co_return Status();
    }

    /// Appends three records and deletes up to one of them; what was deleted stays so (invariant 2).
    Task<Status> trim() {
        if (!has_topic_) CO_TRY_STATUS(co_await create_topic());
        const TopicPartition partition{kTrimmed, PartitionIndex{0}};
        CO_TRY(const auto starts, co_await client::offsets_at(client_, std::vector(1, partition),
                                                              client::kLogStart, deadline()));
        if (starts.at(partition) < deleted_before_) {
            world_.history.fail(fmt::format(
                "records before {} were deleted, and the log starts at {} (invariant 2)",
                deleted_before_.value(), starts.at(partition).value()));
        }
        const std::vector records(3, client::RecordToSend{.key = {}, .value = "soon deleted"});
        CO_TRY(const Offset first, co_await producer_.append(kTrimmed, 0, records, deadline()));
        const Offset before = first + static_cast<int64_t>(random_.below(records.size() + 1));
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({kTrimmed, {{0, before.value()}}});
        const Instant until = deadline();
        CO_TRY(client::Connection * leader, co_await client_.leader(kTrimmed, 0, until));
        CO_TRY(const auto answer, co_await leader->call(std::move(request), until));
        CO_TRY_STATUS(check(answer.topics.at(0).partitions.at(0).error_code));
        deleted_before_ = before;
        co_return Status();
    }

    Task<Status> create_topic() {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back(
            {.name = kTrimmed, .num_partitions = 1, .replication_factor = world_.replicas()});
        CO_TRY(const auto answer, co_await ask(std::move(request), soon()));
        CO_TRY_STATUS(check_created(answer.topics.at(0).error_code));
        has_topic_ = true;
        co_return Status();
    }

    client::Administration administration_;
    client::Producer producer_;
    bool has_topic_ = false;
    Offset deleted_before_{0};
};

}  // namespace

Process& start_operator(ClusterWorld& world) {
    Process& process = world.world.add_machine("operator").add_process("operator", 1);
    process.start([&world](Process& now) { return std::make_unique<OperatorProgram>(world, now); });
    return process;
}

}  // namespace ottla::sim
