// SPDX-License-Identifier: Apache-2.0
// gather: one call for each entry of a request, which may have a million of them. The calls of one
// slice run concurrently, and the shard serves other clients between two slices.
#pragma once

#include <utility>
#include <vector>

#include "ottla/sync.h"

namespace ottla::coordinator {

inline constexpr size_t kGatherSlice = 512;

/// `call(entry)` returns a Task<T>. The results are in the order of the entries.
template <class T, class Entry, class Call>
Task<std::vector<T>> gather(Runtime& runtime, std::vector<Entry> entries, Call call) {
    std::vector<T> results;
    results.reserve(entries.size());
    while (results.size() < entries.size()) {
        if (!results.empty()) co_await runtime.yield();
        std::vector<Task<T>> calls;
        for (size_t i = results.size(); i < entries.size() && calls.size() < kGatherSlice; ++i)
            calls.push_back(call(std::move(entries[i])));
        std::vector<T> slice = co_await when_all(runtime, std::move(calls));
        for (T& result : slice) results.push_back(std::move(result));
    }
    co_return results;
}

}  // namespace ottla::coordinator
