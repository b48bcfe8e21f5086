// SPDX-License-Identifier: Apache-2.0
// Fetches of followers whose partitions all lie on one shard: that shard has a feed for each session
// (features/fetch/replica_feed.h), and gets the request in one call. It holds for our own followers, which have a session
// for each of their shards, as long as all brokers have as many shards.
#pragma once

#include <optional>

#include "features/fetch/apis.h"
#include "features/fetch/fetch.h"
#include "protocol/fetch.h"

namespace ottla::server {

/// The shard that has the session, or is to open it; nothing: it is a fetch like others.
std::optional<ShardIndex> feed_owner(const FetchContext& context,
                                     const protocol::FetchRequest& request);
Task<protocol::FetchResponse> fetch_from_feed(FetchContext context,
                                              protocol::FetchRequest request,
                                              ShardIndex owner);

}  // namespace ottla::server
