// SPDX-License-Identifier: Apache-2.0
// What lies in which directory of this broker, and moves between them (KIP-112, 113, 827, 1066).
#include <fmt/format.h>

#include <map>
#include <set>
#include <tuple>

#include "base/time_slice.h"
#include "config/cordoned.h"
#include "config/node_facts.h"
#include "contracts/node_view.h"
#include "contracts/purge_progress.h"
#include "features/administration/administration.h"
#include "features/administration/apis.h"
#include "features/administration/begin_move.h"
#include "metadata/balancer_state.h"
#include "ottla/workers.h"
#include "server/by_owner.h"
#include "server/common.h"
#include "storage/directory/log_store.h"

namespace ottla::server {

namespace {

using protocol::AlterReplicaLogDirsRequest;
using protocol::AlterReplicaLogDirsResponse;
using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;

struct AlterItem {
    broker::PartitionKey key;
    std::string log_dir;
};

/// Begins to move logs to other directories; a code each.
Task<std::vector<ErrorCode>> move_on_owner(broker::Administration& owner,
                                           std::vector<AlterItem> items) {
    std::vector<ErrorCode> codes;
    codes.reserve(items.size());
    TimeSlice slice(owner.runtime());
    for (const AlterItem& item : items) {
        if (slice.is_over()) co_await slice.yield();
        const ErrorCode code = co_await begin_move(owner, item.key, item.log_dir);
        codes.push_back(code);
    }
    co_return codes;
}

Task<std::vector<storage::DirectoryUse>> uses_of(broker::Administration& owner) {
    co_return owner.store().uses();
}

Task<std::string> purge_backlog_of(broker::Administration& first, Uuid topic) {
    if (first.purges() == nullptr || topic.is_zero()) co_return "";
    co_return co_await first.purges()->purge_backlog(topic);
}

using Moves = ByOwner<AlterItem>;

/// Answers what needs no shard; the rest is sorted by owner.
Moves plan_moves(const AdminContext& context,
                 const AlterReplicaLogDirsRequest& request,
                 AlterReplicaLogDirsResponse& response) {
    Moves moves;
    std::map<std::string, size_t> answers;
    for (const auto& dir : request.dirs) {
        const bool served = context.services().store.serves(dir.path);
        const bool is_cordoned =
            broker::is_cordoned(context.services().metadata.settings(), dir.path);
        for (const auto& topic : dir.topics) {
            const auto [at, fresh] = answers.emplace(topic.name, response.results.size());
            if (fresh) response.results.emplace_back().topic_name = topic.name;
            const size_t place = at->second;
            auto& answer = response.results[place];
            const metadata::TopicPtr known = context.image().topic(topic.name);
            for (const int32_t index : topic.partitions) {
                auto& own = answer.partitions.emplace_back();
                own.partition_index = index;
                const bool there =
                    known != nullptr && known->partition(PartitionIndex{index}) != nullptr;
                // The directory first, as Kafka does.
                if (!served)
                    own.error_code = to_wire(ErrorCode::log_dir_not_found);
                else if (!there)
                    own.error_code = to_wire(ErrorCode::unknown_topic_or_partition);
                else if (is_cordoned)
                    own.error_code = to_wire(ErrorCode::invalid_replica_assignment);
                if (own.error_code != 0) continue;
                const broker::PartitionKey key{known->id, PartitionIndex{index}};
                moves.add(context.router().owner_of(key), {key, dir.path},
                          {place, answer.partitions.size() - 1});
            }
        }
    }
    return moves;
}

/// What all shards have in one directory.
struct DirectoryPicture {
    Uuid id;
    bool is_offline = false;
    std::vector<storage::LogUse> logs;
};

Task<std::map<std::string, DirectoryPicture>> picture_of_all(AdminContext context) {
    std::map<std::string, DirectoryPicture> all;
    for (uint32_t index = 0; index < context.router().count(); ++index) {
        auto work = [](broker::Administration& there) { return uses_of(there); };
        auto asking = context.on(ShardIndex{index}, std::move(work));
        const auto uses = co_await std::move(asking);
        for (const storage::DirectoryUse& use : uses) {
            DirectoryPicture& picture = all[use.log_dir];
            picture.id = use.directory_id;
            picture.is_offline = picture.is_offline || use.is_offline;
            picture.logs.insert(picture.logs.end(), use.logs.begin(), use.logs.end());
        }
    }
    co_return all;
}

/// Nothing: everything is wanted.
using Wanted = std::optional<std::set<TopicPartition>>;

Wanted wanted_by(const DescribeLogDirsRequest& request) {
    if (!request.topics) return std::nullopt;
    std::set<TopicPartition> wanted;
    for (const auto& topic : *request.topics) {
        for (const int32_t index : topic.partitions) {
            wanted.insert({topic.topic, PartitionIndex{index}});
        }
    }
    return wanted;
}

auto describe_logs(std::vector<storage::LogUse> logs, const Wanted& wanted) {
    decltype(DescribeLogDirsResponse::DescribeLogDirsResult::topics) topics;
    if (wanted) std::erase_if(logs, [&](const auto& log) { return !wanted->contains(log.name); });
    std::ranges::sort(logs, {},
                      [](const storage::LogUse& log) { return std::tie(log.name, log.is_copy); });
    for (const storage::LogUse& log : logs) {
        if (topics.empty() || topics.back().name != log.name.topic) {
            topics.emplace_back().name = log.name.topic;
        }
        topics.back().partitions.push_back(
            {log.name.partition.value(), static_cast<int64_t>(log.bytes), log.lag, log.is_copy});
    }
    return topics;
}

}  // namespace

Task<AlterReplicaLogDirsResponse> handle_alter_replica_log_dirs(
    AdminContext context, AlterReplicaLogDirsRequest request) {
    AlterReplicaLogDirsResponse response;
    auto asking = ask<ErrorCode>(context, plan_moves(context, request, response), &move_on_owner);
    const auto answers = co_await std::move(asking);
    for (const auto& [place, code] : answers) {
        response.results[place.topic].partitions[place.partition].error_code = to_wire(code);
    }
    co_return response;
}

Task<DescribeLogDirsResponse> handle_describe_log_dirs(AdminContext context,
                                                       DescribeLogDirsRequest request) {
    constexpr int16_t kWithSpace = 4;
    DescribeLogDirsResponse response;
    if (request.ottla_trash) {
        const Uuid held = request.ottla_hold_id;
        if (!held.is_zero() &&
            !context.may_cluster(security::Operation::alter, Audited::if_denied)) {
            response.error_code = to_wire(ErrorCode::cluster_authorization_failed);
            co_return response;
        }
        auto list = [held](broker::Administration& first) { return first.node().trash(held); };
        response.ottla_trash = co_await context.on(ShardIndex{0}, list);
        response.ottla_has_trash = true;
        auto check = [id = request.ottla_purged_id](broker::Administration& first) {
            return purge_backlog_of(first, id);
        };
        response.ottla_purge_backlog = co_await context.on(ShardIndex{0}, check);
    }
    auto collect = [&request] { return wanted_by(request); };
    const Wanted wanted = co_await run_on_worker(context.runtime(), collect);
    std::map<std::string, DirectoryPicture> all = co_await picture_of_all(context);
    for (auto& [path, picture] : all) {
        DescribeLogDirsResponse::DescribeLogDirsResult result;
        result.log_dir = path;
        result.is_cordoned =
            broker::is_cordoned(context.services().metadata.settings(), path) ||
            metadata::decommissioned_brokers(context.image()).contains(context.services().node.id);
        if (request.ottla_directories) {
            const Settings& configured = context.services().node.settings;
            result.ottla_directory_id = picture.id;
            result.ottla_has_metadata_log = broker::has_metadata_log(configured, path);
            result.ottla_is_only_for_metadata = broker::is_only_for_metadata(configured, path);
        }
        if (picture.is_offline) {
            result.error_code = to_wire(ErrorCode::kafka_storage_error);
            response.results.push_back(std::move(result));
            continue;
        }
        auto describe = [&] { return describe_logs(std::move(picture.logs), wanted); };
        result.topics = co_await run_on_worker(context.runtime(), describe);
        if (context.version() >= kWithSpace) {
            const auto space = co_await context.services().ports.files.space(path);
            if (space && space->size != 0) {
                result.total_bytes = static_cast<int64_t>(space->size);
                result.usable_bytes = static_cast<int64_t>(space->free);
            }
        }
        response.results.push_back(std::move(result));
    }
    co_return response;
}

}  // namespace ottla::server
