// SPDX-License-Identifier: Apache-2.0
// The CPU time that a client causes on a broker, estimated from what it sends and receives. A clock around the handler
// would miss the system calls, which are most of the cost of a small request. docs/CONSOLE.md has the method.
// pure
#pragma once

#include <chrono>
#include <cstdint>

namespace ottla::client {

/// A client id is short-lived until it is active this long after its first request.
inline constexpr std::chrono::seconds kShortLife{2};
/// So many short-lived ids with the same principal, address and software are listed as one client.
inline constexpr int64_t kManyIds = 32;

inline constexpr uint64_t kConnectionNs = 150'000;
inline constexpr uint64_t kTlsConnectionNs = 1'000'000;
/// A byte that is not a record, so that it is decoded or encoded field by field.
inline constexpr uint64_t kMessageByteNs = 25;

/// Counts, or rates.
struct Work {
    double requests = 0;
    double produced_bytes = 0;
    double consumed_bytes = 0;
    /// Of connections and message bytes.
    double other_ns = 0;

    [[nodiscard]] constexpr double nanoseconds() const {
        return (30'000 * requests) + (3 * produced_bytes) + (consumed_bytes / 2) + other_ns;
    }
    /// Of one core, if these are rates per second.
    [[nodiscard]] constexpr double cpu_percent() const { return nanoseconds() / 1e7; }
};

}  // namespace ottla::client
