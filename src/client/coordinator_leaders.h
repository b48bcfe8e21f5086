// SPDX-License-Identifier: Apache-2.0
// Makes a list of groups or transactions complete. Each broker lists what it coordinates at that
// moment, so a coordinator that moves to a broker that was already asked is in no response, and no
// broker can know that. A broker's list therefore counts only if it confirms, before and after it,
// the leader epochs that the client knows. The confirmations are sent together with the list, in one
// round trip: Kafka and Ottla serve these requests of a connection one after the other.
//
// Offline partitions are left out. Nothing is confirmed for a user who may not describe the topic.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "client/moving_leaders.h"

namespace ottla::client {

class CoordinatorLeaders {
public:
    template <class Request>
    using Responses = std::map<BrokerId, typename Request::Response>;

    CoordinatorLeaders(Client& client, Coordinated what, Instant deadline);

    /// Sends ListGroups or ListTransactions to every broker. A former leader may still list its
    /// entries, so the caller removes duplicates. A coordinator that cannot load fails the list, unless
    /// the caller takes that error in `completeness`.
    template <class Request>
    Task<Result<Responses<Request>>> list_all(Request request, Status* completeness) {
        auto attempt = [&] { return list_once(request); };
        CO_TRY(auto responses, co_await retry_while_moving(client_, deadline_, attempt));
        std::set<int32_t> failed;
        for (const auto& [id, response] : responses)
            failed.insert(response.ottla_failed_partitions.begin(),
                          response.ottla_failed_partitions.end());
        if (completeness == nullptr) {
            CO_TRY_STATUS(check_none_failed(failed));
        } else {
            *completeness = check_none_failed(failed);
        }
        co_return responses;
    }

private:
    template <class Request>
    Task<Result<Responses<Request>>> list_once(const Request& request) {
        CO_TRY(const auto brokers, co_await find_leaders());
        Responses<Request> responses;
        for (const BrokerId id : brokers) {
            CO_TRY(Connection * connection, co_await client_.broker(id, deadline_));
            auto list = list_on(*connection, id, request, responses[id]);
            CO_TRY_STATUS(co_await between_confirmations(*connection, id, std::move(list)));
        }
        co_return responses;
    }

    template <class Request>
    Task<Status> list_on(Connection& connection,
                         BrokerId id,
                         Request request,
                         typename Request::Response& response) {
        CO_TRY(response, co_await connection.call(std::move(request), deadline_));
        co_return list_status(id, ErrorCode{response.error_code});
    }

    /// Returns all brokers, including every leader that it has found.
    Task<Result<std::vector<BrokerId>>> find_leaders();
    /// `list` has not started, and sends its request on `connection` before it first waits.
    Task<Status> between_confirmations(Connection& connection, BrokerId id, Task<Status> list);
    [[nodiscard]] Status list_status(BrokerId id, ErrorCode code) const;
    [[nodiscard]] Status check_none_failed(const std::set<int32_t>& failed) const;

    Client& client_;
    Coordinated what_;
    Instant deadline_;
    Topic topic_;
    std::optional<bool> is_visible_;
};

}  // namespace ottla::client
