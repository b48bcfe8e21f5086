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

struct ListedClient : protocol::DescribeClusterResponse::OttlaClient {
    /// Of one core (client_work.h).
    double cpu_percent = 0;
    /// Unless it is 0, the row stands for so many short-lived client ids, and `sample_id` is one of them.
    int64_t id_count = 0;
    std::string sample_id;
};

/// The client id of such a row.
inline constexpr std::string_view kChangingIds = "(changing ids)";

inline constexpr int32_t kMaxListedClients = 5000;
inline constexpr size_t kMaxListedTopics = 20;

/// Adds up the rows of each client, and sorts them by the work that they cause.
std::vector<ListedClient> merge_clients(std::vector<ListedClient> rows);

/// The members that OttlaClient lacks travel in `console_result`, as a JSON array with
/// [cpu_percent, id_count, sample_id] for each row.
void put_clients(std::vector<ListedClient> rows, protocol::DescribeClusterResponse& response);
/// A broker of 0.4.0 does not send them, so the work of its clients is estimated from their rates.
std::vector<ListedClient> take_clients(protocol::DescribeClusterResponse& response);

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
