// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/session_table.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::share {

namespace {

Status update_partitions(SessionView& view, const SessionRequest& request) {
    const auto is_known = [&view](const PartitionKey& key) {
        return view.partitions->contains(key);
    };
    if (request.forgotten.empty() && std::ranges::all_of(request.added, is_known)) return {};
    std::set<PartitionKey> next = *view.partitions;
    next.insert(request.added.begin(), request.added.end());
    for (const PartitionKey& key : request.forgotten) next.erase(key);
    if (next.size() > SessionTable::kMaxPartitions) {
        return fail(
            ErrorCode::invalid_request,
            fmt::format("a share session has at most {} partitions", SessionTable::kMaxPartitions));
    }
    view.partitions = std::make_shared<std::set<PartitionKey>>(std::move(next));
    return {};
}

}  // namespace

Result<SessionView> SessionTable::apply(const SessionRequest& request) {
    if (request.epoch == kOpeningEpoch) {
        if (!request.is_fetch) {
            return fail(ErrorCode::invalid_share_session_epoch,
                        "only ShareFetch opens a share session");
        }
        SessionView view{
            std::make_shared<SessionMember>(SessionMember{request.member, ++generations_}),
            std::make_shared<std::set<PartitionKey>>()};
        TRY_STATUS(update_partitions(view, request));
        if (contains(request.member)) remove(request.member);
        sessions_[request.member] = {.view = view, .connection = request.connection};
        opened_on_[{request.connection, generations_}] = view.member.get();
        return view;
    }
    const auto found = sessions_.find(request.member);
    if (found == sessions_.end()) {
        return fail(ErrorCode::share_session_not_found,
                    "the member has no share session on this broker");
    }
    if (request.epoch == kClosingEpoch) return remove(request.member);
    Entry& entry = found->second;
    if (request.epoch != entry.next_epoch) {
        return fail(ErrorCode::invalid_share_session_epoch,
                    fmt::format("expected the share session epoch {}, not {}", entry.next_epoch,
                                request.epoch));
    }
    TRY_STATUS(update_partitions(entry.view, request));
    entry.next_epoch = entry.next_epoch == INT32_MAX ? 1 : entry.next_epoch + 1;
    if (request.is_fetch) ++entry.view.fetches;
    return entry.view;
}

SessionView SessionTable::remove(const MemberKey& member) {
    const auto found = sessions_.find(member);
    SessionView view = std::move(found->second.view);
    opened_on_.erase({found->second.connection, view.member->generation});
    sessions_.erase(found);
    return view;
}

std::vector<SessionView> SessionTable::close_connection(uint64_t connection) {
    std::vector<SessionView> ended;
    auto at = opened_on_.lower_bound({connection, 0});
    while (at != opened_on_.end() && at->first.first == connection) {
        const SessionMember* const member = (at++)->second;
        ended.push_back(remove(*member));
    }
    return ended;
}

}  // namespace ottla::share
