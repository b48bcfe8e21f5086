// SPDX-License-Identifier: Apache-2.0
// How long a follower's journal waits between two commits on a slow disk (docs/adr/0108).
//
// A follower fetches again only when its records are durable, so the response arrives just after the
// next commit has begun, and waits for all of it. Streams of several leaders then alternate, each with
// a commit of its own. A short delay lets them share one.
// pure
#pragma once

#include <algorithm>
#include <chrono>

#include "ottla/types.h"

namespace ottla::storage {

/// Timers have a resolution of 1 ms, so after a faster commit a delay would cost more than it saves.
inline constexpr Duration kMinCommitTimeToDelay = std::chrono::microseconds(1500);
inline constexpr Duration kMaxCommitDelay = std::chrono::milliseconds(2);

/// Nobody waits for the commit of relaxed batches, so they gather this long, or until they fill the commit window.
/// A bulk load gets time to form runs that are worth a direct write.
constexpr Duration relaxed_commit_interval(size_t waiting_bytes) {
    return std::chrono::milliseconds(waiting_bytes < 32UZ * 1024 ? 10 : 200);
}

/// The same for batches that a shared commit makes durable, on a device with this latency.
constexpr Duration shared_commit_interval(Duration latency) {
    return std::min<Duration>(128 * latency, std::chrono::seconds(3));
}

/// After a commit of replicated records that took `commit_time`, if another group is already open.
constexpr Duration commit_delay(Duration commit_time) {
    if (commit_time < kMinCommitTimeToDelay) return {};
    return std::min(commit_time / 2, kMaxCommitDelay);
}

}  // namespace ottla::storage
