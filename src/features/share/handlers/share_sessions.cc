// SPDX-License-Identifier: Apache-2.0
#include "features/share/handlers/share_sessions.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/settings/requests.h"
#include "base/settings/share_delivery.h"
#include "config/node_facts.h"
#include "features/share/delivery/share_partitions.h"
#include "server/request.h"
#include "shard/limit_log.h"

namespace ottla::share {

/// The shards on which one connection has opened sessions.
class ShareSessions::ConnectionSessions final : public server::CloseListener {
public:
    explicit ConnectionSessions(ShareSessions& sessions)
        : id(sessions.router().next_ticket()), any_(sessions) {}

    Task<> closed(ShardIndex here) override {
        auto work = [this](ShareSessions& there) { return there.close_connection(id); };
        for (const ShardIndex shard : shards) (void)co_await any_.instance_on(here).on(shard, work);
    }

    const uint64_t id;
    std::set<ShardIndex> shards;

private:
    ShareSessions& any_;
};

ShareSessions::ShareSessions(const broker::Services& services, SharePartitions& partitions)
    : Feature(services),
      partitions_(partitions),
      limits_(services.limits),
      max_sessions_(services.node.settings.number(setting::kGroupShareMaxShareSessions)),
      max_response_bytes_(
          static_cast<size_t>(services.node.settings.number(setting::kFetchMaxBytes))),
      count_(services.metrics.gauge("ottla_share_sessions", "Open share sessions.")) {}

Task<Result<SessionView>> ShareSessions::apply(SessionRequest& request,
                                               server::Session& connection) {
    const ShardIndex shard{crc32c(0, as_bytes(request.member.id)) % router().count()};
    if (request.epoch == kOpeningEpoch) {
        if (!connection.share_sessions)
            connection.share_sessions = std::make_unique<ConnectionSessions>(*this);
        auto& opened = static_cast<ConnectionSessions&>(*connection.share_sessions);
        opened.shards.insert(shard);
        request.connection = opened.id;
    }
    return on(shard, [&request](ShareSessions& there) { return there.apply_here(request); });
}

Task<Result<SessionView>> ShareSessions::apply_here(const SessionRequest& request) {
    const bool is_new =
        request.epoch == kOpeningEpoch && request.is_fetch && !table_.contains(request.member);
    if (is_new) CO_TRY_STATUS(co_await count(1));
    const int64_t counted = std::ssize(table_) + (is_new ? 1 : 0);
    Result<SessionView> view = table_.apply(request);
    if (!view && view.error().code == ErrorCode::invalid_request) {
        limits_.reached(broker::Limit::share_session_partitions, SessionTable::kMaxPartitions);
    }
    if (std::ssize(table_) < counted) (void)co_await count(-1);
    co_return view;
}

Task<Status> ShareSessions::close_connection(uint64_t connection) {
    const std::vector<SessionView> ended = table_.close_connection(connection);
    for (const SessionView& view : ended) co_await release(*view.member, /*waits=*/false);
    co_return co_await count(-std::ssize(ended));
}

Task<> ShareSessions::release(const SessionMember& member, bool waits) {
    auto work = [&member, waits](SharePartitions& there) { return there.release(member, waits); };
    std::vector<Task<Status>> calls;
    calls.reserve(router().count());
    for (uint32_t shard = 0; shard < router().count(); ++shard)
        calls.push_back(partitions_.on(ShardIndex{shard}, work));
    (void)co_await when_all(runtime(), std::move(calls));
}

Task<Status> ShareSessions::count(int64_t change) {
    return on(ShardIndex{0}, [change](ShareSessions& first) { return first.count_here(change); });
}

Task<Status> ShareSessions::count_here(int64_t change) {
    if (count_.value() + change > max_sessions_) {
        limits_.reached(broker::Limit::share_sessions, static_cast<uint64_t>(max_sessions_));
        co_return fail(
            ErrorCode::share_session_limit_reached,
            fmt::format("the broker has {} share sessions (group.share.max.share.sessions)",
                        max_sessions_));
    }
    count_.add(change);
    co_return Status();
}

}  // namespace ottla::share
