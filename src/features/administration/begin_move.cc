// SPDX-License-Identifier: Apache-2.0
#include "features/administration/begin_move.h"

#include <fmt/format.h>

#include <utility>

#include "config/node_facts.h"
#include "metadata/name_case.h"
#include "shard/metadata_view.h"
#include "shard/requested_moves.h"
#include "storage/directory/case_probe.h"

namespace ottla::broker {
namespace {

Task<bool> has_log_in(storage::LogStore& store, TopicPartition name, std::string log_dir) {
    const storage::Log* const log = store.find(name);
    co_return log != nullptr && (log->log_dir() == log_dir || store.moves_to(name) == log_dir);
}

/// Whether a partition is in that directory, or on its way there.
Task<bool> is_bound_for(Administration& here,
                        const metadata::Topic& topic,
                        PartitionIndex index,
                        std::string log_dir) {
    auto look = [name = TopicPartition{topic.name, index}, path = std::move(log_dir)](
                    Administration& owner) { return has_log_in(owner.store(), name, path); };
    return here.on(here.router().owner_of({topic.id, index}), std::move(look));
}

Task<bool> is_folder_taken(Administration& here,
                           metadata::TopicPtr topic,
                           PartitionIndex index,
                           std::string log_dir) {
    const bool is_own = co_await is_bound_for(here, *topic, index, log_dir);
    if (is_own) co_return false;
    const auto variants = metadata::case_variants(here.metadata().image(), topic->name);
    for (const metadata::TopicPtr& variant : variants) {
        const bool is_taken = co_await is_bound_for(here, *variant, index, log_dir);
        if (is_taken) co_return true;
    }
    // The folder of a deleted topic may still be there.
    const auto existing = co_await here.services().ports.files.status(
        storage::join_path(log_dir, storage::log_directory_name({topic->name, index})));
    co_return existing.has_value();
}

Task<ErrorCode> move_if_free(Administration& here, PartitionKey key, std::string log_dir) {
    const metadata::TopicPtr topic = here.metadata().image().topic(key.topic_id);
    if (!topic) co_return ErrorCode::unknown_topic_or_partition;
    const bool is_taken = co_await is_folder_taken(here, topic, key.index, log_dir);
    if (is_taken) {
        here.services().log.write(
            LogLevel::warning,
            fmt::format("cannot move {}-{} to {}: that file system ignores case, and has a topic "
                        "whose name differs only in case",
                        topic->name, key.index.value(), log_dir));
        co_return ErrorCode::invalid_topic_exception;
    }
    auto move = [key, log_dir](Administration& owner) {
        return owner.log_moves().alter(key, log_dir);
    };
    co_return co_await here.on(here.router().owner_of(key), std::move(move));
}

Task<ErrorCode> move_exclusively(Administration& first, PartitionKey key, std::string log_dir) {
    const Status taken = co_await first.case_check_mutex().take(1);
    if (!taken) co_return ErrorCode::request_timed_out;
    const ErrorCode code = co_await move_if_free(first, key, std::move(log_dir));
    first.case_check_mutex().give_back(1);
    co_return code;
}

}  // namespace

Task<ErrorCode> begin_move(Administration& owner, PartitionKey key, std::string log_dir) {
    const Services& services = owner.services();
    bool needs_check = metadata::ignores_case(owner.metadata().image(), services.node.id);
    if (needs_check) needs_check = co_await storage::ignores_case(services.ports.files, log_dir);
    if (!needs_check) co_return co_await owner.log_moves().alter(key, std::move(log_dir));
    auto move = [key, log_dir](Administration& first) {
        return move_exclusively(first, key, log_dir);
    };
    co_return co_await owner.on(ShardIndex{0}, std::move(move));
}

}  // namespace ottla::broker
