// SPDX-License-Identifier: Apache-2.0
// How a change of a log's shape gets the log to itself: no other truncation, restart, swap of segments or end of a move
// runs beside it.
#pragma once

#include "storage/log/log.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

/// Runs `change`, which returns a Task<Status>, on the current instance of the log while it holds that instance's shape.
template <typename Change>
Task<Status> reshape(Log& log, Change change) {
    for (;;) {
        LogInstance& instance = log.instance();
        CO_TRY_STATUS(instance.state().usable());
        const Gate::Pass pass = instance.users().enter();
        CO_TRY_STATUS(co_await instance.shape().take(1));
        // Its copy in another directory may have taken its place meanwhile.
        const bool has_moved = &log.instance() != &instance;
        Status done;
        if (!has_moved) done = co_await change(instance);
        instance.shape().give_back(1);
        if (!has_moved) co_return done;
    }
}

}  // namespace ottla::storage
