// SPDX-License-Identifier: Apache-2.0
// run_on: runs a task on another shard and returns its result. A task is lazy, so calling a coroutine only
// stores its arguments. A plain function that returns a task does not qualify, as its body runs at the call.
#pragma once

#include <utility>

#include "ottla/sync.h"

namespace ottla::node {

template <class T>
Task<T> run_on(Runtime& here, ShardIndex target, Task<T> task) {
    auto start = [held = std::move(task)](Runtime&) mutable { return std::move(held); };
    return call_on(here, target, std::move(start));
}

inline Task<bool> with_result(Task<> task) {
    co_await std::move(task);
    co_return true;
}

inline Task<> run_on(Runtime& here, ShardIndex target, Task<> task) {
    (void)co_await run_on(here, target, with_result(std::move(task)));
}

}  // namespace ottla::node
