// SPDX-License-Identifier: Apache-2.0
// Retries a read while its leader or coordinator moves to another broker, which happens in a
// healthy cluster. Other errors, such as an offline partition, are returned at once.
#pragma once

#include <chrono>
#include <type_traits>

#include "ottla/result.h"
#include "ottla/runtime.h"

namespace ottla::client {

/// `attempt` returns a Task of a Result. It must look up the broker again after a failure.
template <class Attempt>
std::invoke_result_t<Attempt&> retry_while_moving(Runtime& runtime,
                                                  Instant deadline,
                                                  Attempt& attempt) {
    constexpr Duration kBackoff = std::chrono::milliseconds(100);
    while (true) {
        auto result = co_await attempt();
        const ErrorCode code = result ? ErrorCode::none : result.error().code;
        const bool is_moving = code == ErrorCode::not_leader_or_follower ||
                               code == ErrorCode::not_coordinator ||
                               code == ErrorCode::coordinator_load_in_progress;
        // The last attempt needs time too, or a timeout would hide the cause.
        if (!is_moving || runtime.now() + 2 * kBackoff >= deadline) co_return result;
        (void)co_await runtime.sleep_for(kBackoff);
    }
}

}  // namespace ottla::client
