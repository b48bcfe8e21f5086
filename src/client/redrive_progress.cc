// SPDX-License-Identifier: Apache-2.0
#include "client/redrive_progress.h"

#include <fmt/format.h>

#include <ranges>
#include <vector>

#include "base/numbers.h"
#include "client/classic_protocol.h"
#include "client/moving_leaders.h"

namespace ottla::client {

namespace {

constexpr std::string_view kPositionFormat = "redrive-1";

std::string metadata_of(const RedrivePosition& position) {
    if (position.window_end <= position.offset) return "";
    const auto& [source, offset] = position.next;
    return fmt::format("{} {} {} {} {} {}", kPositionFormat, position.window_end.value(),
                       offset.value(), position.sending_end.value(), source.partition.value(),
                       source.topic);
}

/// Any other metadata is that of a tool which has reset the offset.
RedrivePosition parse_position(Offset offset, std::string_view metadata) {
    std::vector<std::string_view> words;
    for (const auto word : std::views::split(metadata, ' ')) words.emplace_back(word);
    if (words.size() != 6 || words[0] != kPositionFormat) return {offset};
    const auto window_end = whole_number<int64_t>(words[1]);
    const auto next = whole_number<int64_t>(words[2]);
    const auto sending_end = whole_number<int64_t>(words[3]);
    const auto partition = whole_number<int32_t>(words[4]);
    if (!window_end || !next || !sending_end || !partition) return {offset};
    const TopicPartition source{std::string(words[5]), PartitionIndex{*partition}};
    return {offset, Offset{*window_end}, {source, Offset{*next}}, Offset{*sending_end}};
}

}  // namespace

std::string RedriveProgress::group_of(std::string_view cause) const {
    return fmt::format("{}.redrive{}{}", group_, cause.empty() ? "" : ".", cause);
}

RedrivePosition RedriveProgress::position(std::string_view cause,
                                          const TopicPartition& partition) const {
    const auto own = positions_.find(cause);
    if (own == positions_.end() || !own->second.contains(partition)) return {};
    return own->second.at(partition);
}

Task<Result<RedriveProgress::Positions>> RedriveProgress::fetch(std::string_view cause) {
    Groups groups(client_);
    CommitDetails details;
    CO_TRY(const GroupOffsets offsets,
           co_await groups.committed(group_of(cause), deadline(), &details));
    Positions positions;
    for (const auto& [partition, offset] : offsets)
        positions[partition] = parse_position(offset, details.metadata[partition]);
    co_return positions;
}

Task<Status> RedriveProgress::load() {
    CO_TRY(positions_[""], co_await fetch(""));
    for (const std::string_view cause : kDeadLetterCauses) {
        if (!cause_.empty() && cause != cause_) continue;
        Result<Positions> found = co_await fetch(cause);
        // An ACL on GROUP.redrive alone is enough for all causes.
        if (!found && cause_.empty() && found.error().code == ErrorCode::group_authorization_failed)
            continue;
        CO_TRY(positions_[std::string(cause)], std::move(found));
    }
    co_return Status();
}

Task<Status> RedriveProgress::lock_and_load(std::string topic) {
    CO_TRY_STATUS(co_await lock_.acquire(std::move(topic)));
    co_return co_await load();
}

Task<Status> RedriveProgress::commit(const TopicPartition& partition,
                                     const RedrivePosition& position) {
    // The coordinator checks the member only in the group of the lock.
    if (!cause_.empty()) CO_TRY_STATUS(co_await lock_.heartbeat());
    CommitAs as = cause_.empty() ? lock_.member() : CommitAs();
    as.metadata = metadata_of(position);
    GroupOffsets offsets{{partition, position.offset}};
    Groups groups(client_);
    co_return co_await groups.commit(group_of(cause_), std::move(offsets), deadline(),
                                     std::move(as));
}

Task<Status> RedriveProgress::save(TopicPartition partition, RedrivePosition position) {
    auto attempt = [&] { return commit(partition, position); };
    Status saved = co_await retry_while_moving(client_, deadline(), attempt);
    // A request that hung has held up the heartbeats.
    if (!saved && saved.error().code == ErrorCode::unknown_member_id) {
        const auto known = positions_;
        CO_TRY_STATUS(co_await lock_and_load(partition.topic));
        if (positions_ != known) {
            co_return fail(ErrorCode::inconsistent_group_protocol,
                           "this redrive has stalled, and another one has taken over");
        }
        saved = co_await retry_while_moving(client_, deadline(), attempt);
    }
    if (saved)
        positions_[cause_][partition] = parse_position(position.offset, metadata_of(position));
    co_return saved;
}

}  // namespace ottla::client
