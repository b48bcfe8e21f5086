// SPDX-License-Identifier: Apache-2.0
// Retries a read while its leader or coordinator moves to another broker, or its broker stops.
// Other errors, such as an offline partition or an unreachable cluster, are returned at once.
#pragma once

#include <type_traits>

#include "base/backoff.h"
#include "client/client.h"

namespace ottla::client {

/// `attempt` returns a Task of a Result. It must look up the broker again after a failure.
template <class Attempt>
std::invoke_result_t<Attempt&> retry_while_moving(Client& client,
                                                  Instant deadline,
                                                  Attempt& attempt) {
    Backoff backoff(client.runtime(), kDefaultBackoff);
    for (Duration pause{};;) {
        auto result = co_await attempt();
        const ErrorCode code = result ? ErrorCode::none : result.error().code;
        const bool is_moving = code == ErrorCode::not_leader_or_follower ||
                               code == ErrorCode::not_coordinator ||
                               code == ErrorCode::coordinator_load_in_progress;
        const bool is_disconnected = code == ErrorCode::connection_refused ||
                                     code == ErrorCode::connection_reset ||
                                     code == ErrorCode::end_of_stream;
        if (!is_moving && !is_disconnected) co_return result;
        if (is_disconnected && !client.take_reconnect_time(pause)) co_return result;
        // The last attempt needs time too, or a timeout would hide the cause.
        if (!backoff.has_time(deadline + -kDefaultBackoff.max)) co_return result;
        pause = backoff.next();
        (void)co_await client.runtime().sleep_for(pause);
        if (is_disconnected) {
            const auto brokers = co_await client.brokers(deadline);
            if (!brokers) co_return result;
        }
    }
}

}  // namespace ottla::client
