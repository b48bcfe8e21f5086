// SPDX-License-Identifier: Apache-2.0
// The CPU time that a client causes on a broker, estimated from what it sends and receives. A clock around the handler
// would miss the system calls, which are most of the cost of a small request. docs/CONSOLE.md has the method.
// pure
#pragma once

#include <cstdint>

namespace ottla::client {

inline constexpr uint64_t kConnectionNs = 100'000;
inline constexpr uint64_t kTlsConnectionNs = 1'000'000;
/// A byte that is not a record, so that it is decoded or encoded field by field.
inline constexpr uint64_t kMessageByteNs = 10;

/// Counts, or rates.
struct Work {
    double requests = 0;
    double produced_bytes = 0;
    double consumed_bytes = 0;
    /// Of connections and message bytes.
    double other_ns = 0;

    [[nodiscard]] constexpr double nanoseconds() const {
        return (20'000 * requests) + produced_bytes + (consumed_bytes / 2) + other_ns;
    }
    /// Of one core, if these are rates per second.
    [[nodiscard]] constexpr double cpu_percent() const { return nanoseconds() / 1e7; }
};

}  // namespace ottla::client
