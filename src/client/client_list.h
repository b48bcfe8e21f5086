// SPDX-License-Identifier: Apache-2.0
// The clients of a cluster, as its brokers report them in tagged fields of DescribeCluster. A broker adds up its
// shards, and the command and the console add up the brokers, by the same rules.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/client.h"
#include "protocol/describe_cluster.h"

namespace ottla::client {

using ListedClient = protocol::DescribeClusterResponse::OttlaClient;

/// The client id of a row that stands for many short-lived ones.
inline constexpr std::string_view kChangingIds = "(changing ids)";

inline constexpr int32_t kMaxListedClients = 5000;
inline constexpr size_t kMaxListedTopics = 20;

/// Adds up the rows of each client, and then those of many short-lived ids (client_work.h). It sorts them by their work.
/// For a row of version 0.4.0, that work is estimated from its rates.
std::vector<ListedClient> merge_clients(std::vector<ListedClient> rows);

struct ClientList {
    std::vector<ListedClient> clients;
    /// Why it is incomplete, a sentence each.
    std::vector<std::string> gaps;
};

/// The `limit` busiest; unless `topic` is empty, only those that write or read it.
Task<Result<ClientList>> list_clients(Client& client,
                                      std::string topic,
                                      int32_t limit,
                                      Instant deadline);

}  // namespace ottla::client
