// SPDX-License-Identifier: Apache-2.0
// Makes a list of groups or transactions complete. Each broker lists what it coordinates at that
// moment, so a coordinator that is moving can be in no response. A list therefore counts only if
// every leader of the coordinators' topic confirms the same leader epoch before and after it.
//
// Offline partitions are left out. Nothing is confirmed for a user who may not describe the topic.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/moving_leaders.h"

namespace ottla::client {

class CoordinatorLeaders {
public:
    CoordinatorLeaders(Client& client, Coordinated what, Instant deadline);

    /// `list` takes the brokers, and returns a Task of a Result. It can run several times. A former
    /// leader may still list its entries, so the caller removes duplicates.
    template <class List>
    std::invoke_result_t<List&, std::vector<BrokerId>> list_all(List& list) {
        auto attempt = [&] { return list_once(list); };
        co_return co_await retry_while_moving(client_, deadline_, attempt);
    }

private:
    template <class List>
    std::invoke_result_t<List&, std::vector<BrokerId>> list_once(List& list) {
        CO_TRY(auto brokers, co_await find_leaders());
        CO_TRY_STATUS(co_await confirm_leaders());
        CO_TRY(auto listed, co_await list(std::move(brokers)));
        CO_TRY_STATUS(co_await confirm_leaders());
        co_return listed;
    }

    /// Returns all brokers, including every leader that it has found.
    Task<Result<std::vector<BrokerId>>> find_leaders();
    Task<Status> confirm_leaders();

    Client& client_;
    Instant deadline_;
    Topic topic_;
    std::optional<bool> is_visible_;
};

}  // namespace ottla::client
