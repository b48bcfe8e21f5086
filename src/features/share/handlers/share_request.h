// SPDX-License-Identifier: Apache-2.0
// ShareRequest: the steps of a ShareFetch or ShareAcknowledge request, apart from its wire format.
//
//   begin -> acknowledge -> fetch
//
// Records are acquired only after the acknowledgements are stored. Meanwhile other members use the
// part of the window that those have freed.
#pragma once

#include <map>

#include "features/share/delivery/shard_work.h"
#include "features/share/handlers/share_sessions.h"
#include "server/context.h"
#include "server/fetch_planner.h"

namespace ottla::share {

using ShareContext = server::FeatureContext<ShareSessions>;

class ShareRequest {
public:
    ShareRequest(const ShareContext& context, SessionRequest session)
        : context_(context), session_(std::move(session)) {}

    /// Checks the feature level, the ids and the permission on the group.
    [[nodiscard]] Status check_member() const;
    /// A partition that the request names. Fails if those are too many.
    Result<PartitionWork*> add(const PartitionKey& key);
    /// Advances the session, and authorizes the partitions. With `fetches`, those of the session count.
    Task<Status> begin(bool fetches);
    /// If the request closes the session, it also releases the member's other records.
    Task<> acknowledge();
    /// Returns for how long the client is throttled.
    Task<Duration> fetch(broker::FetchLimits limits, FetchBudget budget);

    [[nodiscard]] std::map<PartitionKey, PartitionWork>& partitions() { return partitions_; }
    [[nodiscard]] int32_t lock_timeout_ms() const;

private:
    void assign_to_shards();
    /// Keeps the shards that have something to fetch, in this request's order.
    void order_for_fetch();
    /// Returns the bytes of the response's records.
    size_t finish_fetch();

    const ShareContext& context_;
    SessionRequest session_;
    SessionView view_;
    std::map<PartitionKey, PartitionWork> partitions_;
    std::vector<ShardWork> shards_;
};

}  // namespace ottla::share
