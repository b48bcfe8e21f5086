// SPDX-License-Identifier: Apache-2.0
// Decision: what a decide function answers - records for the metadata log and the response that is
// released when they are committed. A decision without records still waits: what it read may not be
// committed yet (one rule for reads and writes, DESIGN 9).
// pure
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/handover_table.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

/// The result of change_partition (elections.h).
struct PartitionChange {
    PartitionId partition;
    /// What can be done now, if anything.
    std::optional<protocol::PartitionChangeRecord> record{};
    Cause cause = Cause::failure;
    /// The leader after the record and the handover.
    BrokerId leader = kNoBroker;
    /// The current leader, if it has to hand over first.
    BrokerId awaited = kNoBroker;
    /// The record elects `leader`.
    bool elects = false;
    /// The record goes on with a handover that has timed out.
    bool is_forced = false;

    [[nodiscard]] bool changes_anything() const { return record || awaited != kNoBroker; }
};

enum class ElectionOutcome : uint8_t { elected, forced, dropped };

/// What a decision changes: the metadata, and the handovers beside it.
struct Changes {
    struct Tally {
        uint64_t count = 0;
        PartitionId first;
    };

    std::vector<protocol::MetadataRecord> records{};
    std::vector<HandoverUpdate> handovers{};
    /// For the log and the metrics.
    std::map<std::pair<ElectionOutcome, Cause>, Tally> elections{};

    [[nodiscard]] bool empty() const { return records.empty() && handovers.empty(); }
    void count(ElectionOutcome outcome, Cause cause, const PartitionId& partition) {
        ++elections.try_emplace({outcome, cause}, Tally{0, partition}).first->second.count;
    }
    void add(PartitionChange change) {
        if (change.record) records.emplace_back(*std::move(change.record));
        if (change.elects) count(ElectionOutcome::elected, change.cause, change.partition);
        if (change.is_forced) count(ElectionOutcome::forced, change.cause, change.partition);
        if (change.awaited == kNoBroker) return;
        handovers.push_back({.broker = change.awaited,
                             .partition = change.partition,
                             .handover = {.cause = change.cause}});
    }
};

template <class Response>
struct Decision : Changes {
    Response response;
    /// The records take effect together (decision_batches.h). Otherwise any prefix that a crash leaves makes sense.
    bool atomic = true;
    /// Why a registration was refused, for the controller's log: the response has no field for it.
    std::string warning{};
    /// If set, the response waits until the requested handovers have ended, and this corrects it by the image of that time.
    std::move_only_function<void(const metadata::MetadataImage&, Response&)> conclude{};
};

/// What one request may ask for, as in Kafka: more is refused instead of filling a batch.
inline constexpr size_t kMaxRecordsPerRequest = 10'000;

}  // namespace ottla::controller
