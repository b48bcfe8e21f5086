// SPDX-License-Identifier: Apache-2.0
#include "server/context.h"

#include <fmt/format.h>

#include "audit/queue.h"
#include "base/printable.h"
#include "broker/group_coordinators.h"
#include "broker/transaction_calls.h"
#include "broker/transaction_coordinators.h"
#include "broker/transaction_markers.h"
#include "server/handlers/shard_watches.h"

namespace ottla::server {

ShardWatches Context::shard_watches() const { return ShardWatches(*shard_); }

bool Context::may(security::Operation operation,
                  security::ResourceType type,
                  std::string_view name,
                  Audited audited) const {
    const bool allowed = access().allow(session.actor(), operation, type, name);
    if (audit() != nullptr && is_recorded(audited, allowed)) {
        const audit::Decision decision{.actor = session.actor(),
                                       .client_id = client_id(),
                                       .listener = session.listener,
                                       .api = static_cast<protocol::ApiKey>(header.request_api_key),
                                       .operation = operation,
                                       .type = type,
                                       .resource = name,
                                       .allowed = allowed};
        audit()->record(decision, access().authorizer(), runtime().wall_time());
    }
    // Only nodes need CLUSTER_ACTION, and a cluster whose nodes refuse each other does not work.
    if (!allowed && operation == security::Operation::cluster_action && audited == Audited::always) {
        log(LogLevel::warning,
            fmt::format("refused a {} request of {} from {} on listener {}: a node needs "
                        "CLUSTER_ACTION on the cluster; add its principal to super.users",
                        protocol::find_api(header.request_api_key)->name, quoted(session.identity),
                        session.peer.host, session.listener));
    }
    return allowed;
}

const coordinator::GroupSettings& Context::group_settings() const {
    return shard_->groups().settings();
}

const broker::TransactionLimits& Context::transaction_limits() const {
    return shard_->transactions().limits();
}

Task<coordinator::TransactionAnswer> Context::ask_transaction(coordinator::InitAsk ask) const {
    return broker::ask_transaction(*shard_, std::move(ask));
}

Task<coordinator::TransactionAnswer> Context::ask_transaction(coordinator::AddAsk ask) const {
    return broker::ask_transaction(*shard_, std::move(ask));
}

Task<coordinator::TransactionAnswer> Context::ask_transaction(coordinator::EndAsk ask) const {
    return broker::ask_transaction(*shard_, std::move(ask));
}

Result<broker::PartitionKey> Context::transaction_place(std::string_view id) const {
    return broker::transaction_place(*shard_, id);
}

Task<std::vector<ErrorCode>> Context::write_markers(std::vector<broker::MarkerItem> items) const {
    return broker::write_markers(*shard_, std::move(items));
}

}  // namespace ottla::server
