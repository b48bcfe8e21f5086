// SPDX-License-Identifier: Apache-2.0
// The request_percentage quota (KIP-124): a client may use so many percent of one shard's time. A client above it
// gets its answer at once, with the time for which its connection is then not read: at most one quota window.
// Exempt are controller listeners, authentication, replication, and transaction traffic between brokers.
#pragma once

#include "metadata/quota_rules.h"
#include "server/context.h"

namespace ottla::server {

/// Nothing when the client has no such quota or the request is exempt.
std::optional<metadata::QuotaShare> request_quota_of(const Context& context);

/// Raises the throttle time of a response to at least `pause`.
void throttle(Answer& answer, protocol::ApiKey key, int16_t version, Duration pause);

/// Serves the request and charges its time to `share`.
Task<Answer> serve_within_quota(Context context,
                                const ApiHandler& api,
                                Buffer body,
                                metadata::QuotaShare share);

}  // namespace ottla::server
