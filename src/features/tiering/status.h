// SPDX-License-Identifier: Apache-2.0
// TieringStatus: the metrics of tiered storage on one shard, and its failures for the log and the health check.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/metrics.h"
#include "shard/services.h"

namespace ottla::tiering {

enum class Operation : uint8_t { access, metadata, upload, read, remove, verify, replicate };

class TieringStatus {
public:
    explicit TieringStatus(const broker::Services& services);

    /// `subject` names the partition, if there is one. `would_block` and `cancelled` are no failures.
    void report(Operation operation, std::string_view subject, const Status& outcome);
    /// The operations that have been failing for some seconds, or need the operator.
    [[nodiscard]] std::vector<std::string> problems() const;

    Counter& uploaded_bytes;
    Counter& uploaded_segments;
    Counter& downloaded_bytes;
    Counter& deleted_segments;
    Counter& corrupt_objects;
    Gauge& remote_bytes;
    Gauge& remote_segments;
    Gauge& pending_bytes;
    Gauge& pending_segments;
    Gauge& stalled_partitions;
    Gauge& known_segments;
    Gauge& cache_bytes;

private:
    struct Failures {
        Counter* count = nullptr;
        /// Empty after a success.
        std::string last;
        Instant last_at;
        Instant problem_from;
        Instant next_log_line;
    };

    const broker::Services& services_;
    std::vector<Failures> failures_;
};

/// The delay before the next attempt: it doubles with each failure, and is random in its upper half.
Duration retry_delay(Runtime& runtime, uint32_t failures);
/// Of a request to the store that moves so many bytes.
Instant store_deadline(const Runtime& runtime, uint64_t bytes);

}  // namespace ottla::tiering
