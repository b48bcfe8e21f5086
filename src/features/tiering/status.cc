// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/status.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/backoff.h"
#include "ottla/log.h"
#include "ottla/object_store.h"

namespace ottla::tiering {

namespace {

struct OperationNames {
    std::string_view label;
    std::string_view failure;
};
constexpr OperationNames kOperationNames[] = {
    {"access", "cannot use the remote store"},
    {"metadata", "cannot read the remote log metadata"},
    {"upload", "cannot upload segments"},
    {"read", "cannot read remote segments"},
    {"delete", "cannot delete remote segments"},
    {"verify", "keeps local segments, because it cannot read the remote copies"},
    {"replicate", "cannot start a replica behind the remote segments"}};

/// Longer than a failover.
constexpr Duration kProblemDelay = std::chrono::seconds(5);
/// A failure that is not repeated within this time is forgotten. It is also the interval between log lines.
constexpr Duration kProblemLifetime = std::chrono::minutes(1);

}  // namespace

TieringStatus::TieringStatus(const broker::Services& services)
    : uploaded_bytes(services.metrics.counter("ottla_remote_uploaded_bytes_total",
                                              "Bytes of segments uploaded to the remote store.")),
      uploaded_segments(services.metrics.counter("ottla_remote_uploaded_segments_total",
                                                 "Segments uploaded to the remote store.")),
      downloaded_bytes(
          services.metrics.counter("ottla_remote_downloaded_bytes_total",
                                   "Bytes of segments and indexes read from the remote store.")),
      deleted_segments(services.metrics.counter("ottla_remote_deleted_segments_total",
                                                "Segments deleted from the remote store.")),
      corrupt_objects(
          services.metrics.counter("ottla_remote_corrupt_reads_total",
                                   "Reads from the remote store that returned corrupt bytes.")),
      remote_bytes(services.metrics.gauge(
          "ottla_remote_size_bytes", "Bytes in the remote store, of the partitions led here.")),
      remote_segments(services.metrics.gauge(
          "ottla_remote_segments", "Segments in the remote store, of the partitions led here.")),
      pending_bytes(services.metrics.gauge("ottla_remote_pending_upload_bytes",
                                           "Bytes of closed segments that wait for their upload.")),
      pending_segments(services.metrics.gauge("ottla_remote_pending_upload_segments",
                                              "Closed segments that wait for their upload.")),
      stalled_partitions(services.metrics.gauge(
          "ottla_remote_stalled_partitions",
          "Partitions whose next segment has waited for its upload for ten minutes.")),
      known_segments(services.metrics.gauge(
          "ottla_remote_metadata_segments",
          "Remote segments of the whole cluster whose metadata is in memory.")),
      cache_bytes(services.metrics.gauge("ottla_remote_cache_bytes",
                                         "Memory that downloaded ranges take.")),
      services_(services) {
    for (const OperationNames& names : kOperationNames) {
        failures_.emplace_back().count = &services.metrics.counter(
            "ottla_remote_errors_total", "Failed attempts of tiered storage, which are retried.",
            fmt::format("operation=\"{}\"", names.label));
    }
}

void TieringStatus::report(Operation operation, std::string_view subject, const Status& outcome) {
    const auto index = static_cast<size_t>(operation);
    Failures& failures = failures_[index];
    if (outcome) return failures.last.clear();
    const Error& why = outcome.error();
    if (why.code == ErrorCode::would_block || why.code == ErrorCode::cancelled) return;
    failures.count->add();
    const Instant now = services_.ports.runtime.now();
    if (failures.last.empty() || now - failures.last_at > kProblemLifetime)
        failures.problem_from = now + kProblemDelay;
    if (operation == Operation::access || why.code == ErrorCode::invalid_config ||
        why.code == ErrorCode::corrupt)
        failures.problem_from = now;
    failures.last_at = now;
    failures.last =
        fmt::format("{}{}{}: {}", kOperationNames[index].failure, subject.empty() ? "" : " of ",
                    subject, why.detail.empty() ? name_of(why.code) : std::string_view(why.detail));
    if (now < std::max(failures.problem_from, failures.next_log_line)) return;
    failures.next_log_line = now + kProblemLifetime;
    services_.log.write(LogLevel::warning, "tiered storage: " + failures.last);
}

std::vector<std::string> TieringStatus::problems() const {
    const Instant now = services_.ports.runtime.now();
    std::vector<std::string> found;
    for (const Failures& one : failures_) {
        if (one.last.empty() || one.last_at < one.problem_from ||
            now - one.last_at > kProblemLifetime)
            continue;
        found.push_back(one.last);
        // A store that cannot be used explains the failures of all other operations.
        if (&one == &failures_[static_cast<size_t>(Operation::access)]) break;
    }
    return found;
}

Duration retry_delay(Runtime& runtime, uint32_t failures) {
    return kStoreBackoff.after(uint64_t{failures} + 1, runtime.random());
}

Instant store_deadline(const Runtime& runtime, uint64_t bytes) {
    return runtime.now() + stall_timeout(bytes);
}

}  // namespace ottla::tiering
