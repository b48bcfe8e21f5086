// SPDX-License-Identifier: Apache-2.0
// HandoverTable: the handovers that are in progress (handovers.h). It is soft state beside the image: a decision changes
// both together, but the table is never written, and each term begins with an empty one. Copies are cheap.
//
// Invariants: a broker has at most one handover for each of its replicas, which bounds the table. Ids only grow, also from
// one controller to the next, because their upper half is the controller's epoch.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "controller/election_cause.h"
#include "metadata/image.h"

namespace ottla::controller {

using PartitionId = std::pair<Uuid, PartitionIndex>;

struct Handover {
    enum class Phase : uint8_t {
        requested,         ///< the leader hears of it in the response to its next heartbeat
        awaiting_replica,  ///< a slow replica has to take the stopping broker's place in the ISR first
        announced,         ///< the leader holds back acks=1 and reports who has its records
        postponed,         ///< it has timed out, and a reassignment needs another attempt
    };

    Cause cause = Cause::reassignment;
    Phase phase = Phase::requested;
    /// The deadline of the phase counts from here, by the clock of the broker sessions. An announcement gets it with the
    /// next heartbeat, so that the time which the controller needs for its response does not count.
    std::optional<Instant> since{};
    /// The deadline of awaiting_replica has passed.
    bool has_given_up_replica = false;
    /// Of the announcement, which holds for one partition epoch.
    int64_t id = 0;
    int32_t partition_epoch = -1;

    bool operator==(const Handover&) const = default;
};

struct HandoverUpdate {
    enum class Kind : uint8_t {
        request,  ///< begins a handover, or joins the one in progress
        set,
        end,
    };
    Kind kind = Kind::request;
    BrokerId broker = kNoBroker;
    PartitionId partition;
    Handover handover{};
};

class HandoverTable {
public:
    using OfBroker = metadata::PersistentMap<PartitionId, Handover>;

    HandoverTable() = default;
    explicit HandoverTable(LeaderEpoch term) : last_id_(int64_t{term.value()} << 32U) {}

    [[nodiscard]] OfBroker of(BrokerId broker) const;
    [[nodiscard]] int64_t last_id() const { return last_id_; }
    /// Whether the handover of this update has neither ended nor been postponed.
    [[nodiscard]] bool is_running(const HandoverUpdate& update) const;

    void apply(std::span<const HandoverUpdate> updates);
    /// A broker that is fenced has lost its leaderships already.
    void forget_fenced(const metadata::MetadataImage& image);

private:
    metadata::PersistentMap<BrokerId, OfBroker> by_broker_;
    int64_t last_id_ = 0;
};

}  // namespace ottla::controller
