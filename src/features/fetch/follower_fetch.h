// SPDX-License-Identifier: Apache-2.0
// Fetches of followers whose partitions all lie on one shard: that shard has the session
// (follower_sessions.h), and gets the whole request in one call. Our own followers have a session for each
// of their shards, so this holds as long as all brokers have as many shards.
#pragma once

#include <optional>

#include "features/fetch/apis.h"
#include "protocol/fetch.h"

namespace ottla::server {

/// For an authorized follower: the shard that has its session, or is to open it. Nothing: its session is
/// like a consumer's.
std::optional<ShardIndex> follower_session_shard(const Context& context,
                                                 const protocol::FetchRequest& request);

Task<protocol::FetchResponse> fetch_as_follower(FetchContext context,
                                                protocol::FetchRequest request,
                                                ShardIndex owner);

}  // namespace ottla::server
