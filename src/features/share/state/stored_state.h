// SPDX-License-Identifier: Apache-2.0
// The durable state of one share group in one partition, and the requests that read and change it.
//
// Offsets below the start offset are finished. Above it, ranges say what is known, and an offset in
// no range is still to be delivered. Where ranges overlap, the higher delivery count wins, and then
// the higher state. So writes may be repeated and reordered.
// pure
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "shard/placement.h"

namespace ottla::share {

using broker::PartitionKey;

struct ShareKey {
    std::string group;
    PartitionKey partition;
    auto operator<=>(const ShareKey&) const = default;
};

/// "group:topicId:partition", whose hash selects the share coordinator.
std::string coordinator_key(const ShareKey& key);

/// With Kafka's numbers.
enum class RecordState : int8_t { available, acquired, acknowledged, archiving, archived };

struct StateRange {
    Offset first;
    Offset end;
    RecordState state = RecordState::available;
    int16_t deliveries = 0;
    bool operator==(const StateRange&) const = default;
};

/// In a write, a start offset of -1 leaves the stored one as it is.
struct StoredState {
    int32_t state_epoch = 0;
    LeaderEpoch leader_epoch{0};
    Offset start = kNoOffset;
    /// Finished records at or above `start`, or -1 if unknown.
    int32_t complete_count = -1;
    std::vector<StateRange> ranges;
    /// The partition's leader epoch at the last write, or -1 if its writer did not say. The state is about no record
    /// of a later epoch.
    LeaderEpoch log_epoch = kNoLeaderEpoch;
    /// Of a write: it replaces a state of an older log epoch, instead of adding to it.
    bool rewinds = false;
    bool operator==(const StoredState&) const = default;
};

/// The same content as sorted, disjoint and maximal ranges at or above `start`.
std::vector<StateRange> combine_ranges(const std::vector<StateRange>& ranges, Offset start);
/// Appends a range that begins at or after the end of the last one, and joins equal neighbours.
void append_range(std::vector<StateRange>& ranges, const StateRange& range);
/// Those of the `combined` ranges that overlap or touch [first, end).
std::span<const StateRange> ranges_near(std::span<const StateRange> combined,
                                        Offset first,
                                        Offset end);
/// Like combine_ranges of both, but it does not sort what is `combined` already.
void merge_ranges(std::vector<StateRange>& combined,
                  const std::vector<StateRange>& changes,
                  Offset start);

/// Removes what `state` says of the offsets from `end` on. False if that is nothing.
bool truncate_state(StoredState& state, Offset end);

enum class StateOperation : uint8_t { initialize, read, write, remove, read_summary };

struct StateRequest {
    StateOperation operation = StateOperation::read;
    ShareKey key;
    StoredState state;
};

/// From a request, response or record, each of which has some of the fields.
template <class Wire>
StoredState state_from(const Wire& wire) {
    StoredState state;
    if constexpr (requires { wire.state_epoch; }) state.state_epoch = wire.state_epoch;
    if constexpr (requires { wire.leader_epoch; })
        state.leader_epoch = LeaderEpoch{wire.leader_epoch};
    if constexpr (requires { wire.start_offset; }) state.start = Offset{wire.start_offset};
    if constexpr (requires { wire.delivery_complete_count; }) {
        state.complete_count = wire.delivery_complete_count;
    }
    if constexpr (requires { wire.ottla_log_epoch; })
        state.log_epoch = LeaderEpoch{std::max(wire.ottla_log_epoch, -1)};
    if constexpr (requires { wire.ottla_rewinds; }) state.rewinds = wire.ottla_rewinds;
    if constexpr (requires { wire.state_batches; }) {
        for (const auto& batch : wire.state_batches) {
            const Offset last{std::min(batch.last_offset, INT64_MAX - 1)};
            state.ranges.push_back({Offset{batch.first_offset}, last + 1,
                                    RecordState{batch.delivery_state}, batch.delivery_count});
        }
    }
    return state;
}

template <class Wire>
void copy_state(const StoredState& state, Wire& wire) {
    if constexpr (requires { wire.state_epoch; }) wire.state_epoch = state.state_epoch;
    if constexpr (requires { wire.leader_epoch; }) wire.leader_epoch = state.leader_epoch.value();
    if constexpr (requires { wire.start_offset; }) wire.start_offset = state.start.value();
    if constexpr (requires { wire.delivery_complete_count; }) {
        wire.delivery_complete_count = state.complete_count;
    }
    if constexpr (requires { wire.ottla_log_epoch; })
        wire.ottla_log_epoch = state.log_epoch.value();
    if constexpr (requires { wire.ottla_rewinds; }) wire.ottla_rewinds = state.rewinds;
    if constexpr (requires { wire.state_batches; }) {
        for (const StateRange& range : state.ranges) {
            wire.state_batches.push_back({range.first.value(), range.end.value() - 1,
                                          static_cast<int8_t>(range.state), range.deliveries});
        }
    }
}

}  // namespace ottla::share
