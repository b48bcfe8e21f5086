// SPDX-License-Identifier: Apache-2.0
// A request to a coordinator's machine without its types, so that the way there and back is compiled once.
#pragma once

#include <functional>
#include <utility>

#include "coordinator/machine.h"
#include "ottla/task.h"

namespace ottla::broker {

using MachineCall =
    std::move_only_function<void(coordinator::Machine&, coordinator::Ticket, coordinator::Turn)>;

/// `decide(M&, Ticket, Turn)`.
template <class M, class Decide>
MachineCall machine_call(Decide decide) {
    return [held = std::move(decide)](coordinator::Machine& machine, coordinator::Ticket ticket,
                                      coordinator::Turn step) mutable {
        held(static_cast<M&>(machine), ticket, step);
    };
}

template <class Response>
Task<Result<Response>> response_as(Task<Result<coordinator::Answer>> call) {
    CO_TRY(coordinator::Answer response, co_await std::move(call));
    co_return response.take<Response>();
}

}  // namespace ottla::broker
