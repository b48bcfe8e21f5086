// SPDX-License-Identifier: Apache-2.0
#include "features/share/state/share_states.h"

#include <fmt/format.h>

#include "metadata/image.h"
#include "protocol/coordinator_record.h"
#include "protocol/share_records.h"

namespace ottla::share {

using coordinator::StateRecord;
using protocol::ShareSnapshotKey;
using protocol::ShareSnapshotValue;
using protocol::ShareUpdateKey;
using protocol::ShareUpdateValue;

namespace {

/// Keys and ranges that one call of `maintain` looks at.
constexpr size_t kMaintenanceSlice = 500;

template <class Key>
Buffer encode_key(const ShareKey& key) {
    return protocol::encode_record_key(
        Key{key.group, key.partition.topic_id, key.partition.index.value()});
}

template <class Key>
Result<ShareKey> decode_key(const Buffer& bytes) {
    TRY(Key key, protocol::decode_record_key<Key>(bytes));
    return ShareKey{std::move(key.group_id), {key.topic_id, PartitionIndex{key.partition}}};
}

StateRecord snapshot_record(const ShareKey& key,
                            const StoredState& state,
                            int32_t previous_epoch,
                            WallTime created,
                            WallTime now) {
    ShareSnapshotValue value;
    copy_state(state, value);
    value.snapshot_epoch = previous_epoch == INT32_MAX ? 0 : previous_epoch + 1;
    value.create_timestamp = created.value();
    value.write_timestamp = now.value();
    return {encode_key<ShareSnapshotKey>(key), protocol::encode_record_value(0, value)};
}

StateRecord tombstone_record(const ShareKey& key) {
    return {encode_key<ShareSnapshotKey>(key), std::nullopt};
}

void apply_update(StoredState& state, const StoredState& update) {
    if (update.leader_epoch != kNoLeaderEpoch) state.leader_epoch = update.leader_epoch;
    state.log_epoch = update.log_epoch;
    state.start = std::max(state.start, update.start);
    state.complete_count = update.complete_count;
    merge_ranges(state.ranges, update.ranges, state.start);
}

Status check_request(const StateRequest& request,
                     const metadata::MetadataImage& image,
                     bool has_state) {
    const PartitionKey& partition = request.key.partition;
    if (partition.index.value() < 0)
        return fail(ErrorCode::invalid_request, "the partition index is negative");
    if (request.key.group.size() > INT16_MAX)
        return fail(ErrorCode::invalid_request, "the group id is too long");
    const StateOperation operation = request.operation;
    const bool is_of_leader =
        operation == StateOperation::read || operation == StateOperation::write;
    if (request.state.state_epoch < 0 || (is_of_leader && request.state.leader_epoch.value() < 0)) {
        return fail(ErrorCode::invalid_request, "an epoch is negative");
    }
    if (is_of_leader && !has_state) {
        return fail(ErrorCode::invalid_request, "the share group has no state in this partition");
    }
    const metadata::TopicPtr topic = image.topic(partition.topic_id);
    if (!topic || topic->partition(partition.index) == nullptr) {
        return fail(ErrorCode::unknown_topic_or_partition, "the partition does not exist");
    }
    return {};
}

Status check_epoch(ErrorCode code, int32_t given, int32_t stored) {
    if (given >= stored) return {};
    return fail(code, fmt::format("the epoch {} is older than the stored epoch {}", given, stored));
}

}  // namespace

void ShareStates::serve(coordinator::Ticket ticket,
                        const StateRequest& request,
                        const metadata::MetadataImage& image,
                        coordinator::Turn step) {
    coordinator::Write write;
    const Status valid = check_request(request, image, entries_.contains(request.key));
    Result<StoredState> result =
        valid ? decide(request, step.moment.wall, write.records) : std::unexpected(valid.error());
    if (write.records.empty()) return step.effects.reply(ticket, std::move(result), log_end_);
    write.replies.push_back({ticket, coordinator::Answer::of(std::move(result))});
    step.effects.writes.push_back(std::move(write));
}

Result<StoredState> ShareStates::decide(const StateRequest& request,
                                        WallTime now,
                                        std::vector<StateRecord>& records) const {
    const auto& [operation, key, given] = request;
    const auto found = entries_.find(key);
    const Entry absent;
    const Entry& entry = found == entries_.end() ? absent : found->second;
    const StoredState& stored = entry.state;

    if (operation == StateOperation::read_summary) {
        return StoredState{
            stored.state_epoch, stored.leader_epoch, stored.start, stored.complete_count, {},
            stored.log_epoch};
    }
    if (operation == StateOperation::remove) {
        records.push_back(tombstone_record(key));
        return StoredState();
    }
    if (operation == StateOperation::initialize) {
        TRY_STATUS(
            check_epoch(ErrorCode::fenced_state_epoch, given.state_epoch, stored.state_epoch));
        const StoredState initial{.state_epoch = given.state_epoch,
                                  .start = given.start,
                                  .complete_count = given.start == kNoOffset ? -1 : 0};
        records.push_back(snapshot_record(key, initial, entry.snapshot_epoch, now, now));
        return StoredState();
    }
    TRY_STATUS(check_epoch(ErrorCode::fenced_leader_epoch, given.leader_epoch.value(),
                           entry.fence.value()));
    const bool is_read = operation == StateOperation::read;
    if (!is_read)
        TRY_STATUS(
            check_epoch(ErrorCode::fenced_state_epoch, given.state_epoch, stored.state_epoch));
    StoredState change = is_read ? StoredState() : given;
    change.leader_epoch = is_read ? given.leader_epoch : stored.leader_epoch;
    // A repetition finds its own log epoch, and so does not undo what was written since.
    if (change.rewinds && change.log_epoch > stored.log_epoch) {
        change.ranges = combine_ranges(change.ranges, change.start);
        if (change.start < Offset{0} || change.ranges.size() > kMaxRanges)
            return fail(ErrorCode::invalid_request, "the state to rewind to is not valid");
        records.push_back(snapshot_record(key, change, entry.snapshot_epoch, now, now));
        return StoredState();
    }
    if (is_read || change.log_epoch != kNoLeaderEpoch)
        change.log_epoch = std::max(change.log_epoch, stored.log_epoch);
    TRY(StateRecord record, record_change(key, entry, std::move(change), now));
    records.push_back(std::move(record));
    return is_read ? stored : StoredState();
}

Result<StateRecord> ShareStates::record_change(const ShareKey& key,
                                               const Entry& entry,
                                               StoredState change,
                                               WallTime now) const {
    const StoredState& stored = entry.state;
    // The count belongs to its start offset, and only grows while that stays.
    if (change.start < stored.start) change.complete_count = -1;
    if (change.start <= stored.start) {
        change.start = stored.start;
        change.complete_count = std::max(change.complete_count, stored.complete_count);
    }
    change.ranges = combine_ranges(change.ranges, change.start);

    // A change can split two ranges, and fill the holes between those that it overlaps.
    size_t max_ranges = stored.ranges.size();
    for (const StateRange& range : change.ranges)
        max_ranges += 2 + ranges_near(stored.ranges, range.first, range.end).size();
    const bool may_overflow = max_ranges > kMaxRanges;
    if (entry.updates < updates_per_snapshot_ && !may_overflow) {
        ShareUpdateValue value;
        copy_state(change, value);
        value.snapshot_epoch = entry.snapshot_epoch;
        return StateRecord{encode_key<ShareUpdateKey>(key),
                           protocol::encode_record_value(0, value)};
    }
    StoredState next = stored;
    apply_update(next, change);
    next.state_epoch = std::max(next.state_epoch, change.state_epoch);
    if (next.ranges.size() > kMaxRanges) {
        return fail(ErrorCode::invalid_request,
                    fmt::format("the state would have more than {} batches", kMaxRanges));
    }
    return snapshot_record(key, next, entry.snapshot_epoch, now, now);
}

Status ShareStates::replay(const coordinator::RecordPlace& place, const StateRecord& record) {
    log_end_ = place.offset + 1;
    TRY(const int16_t type, protocol::record_type(record.key));
    if (type == ShareSnapshotKey::kRecordType) {
        TRY(const ShareKey key, decode_key<ShareSnapshotKey>(record.key));
        if (!record.value) {
            entries_.erase(key);
            return {};
        }
        TRY(const auto snapshot, protocol::decode_record_value<ShareSnapshotValue>(*record.value));
        Entry& entry = entries_[key];
        entry = {.state = state_from(snapshot.value),
                 .fence = std::max(entry.fence, LeaderEpoch{snapshot.value.leader_epoch}),
                 .snapshot_epoch = snapshot.value.snapshot_epoch,
                 .created = WallTime{snapshot.value.create_timestamp},
                 .snapshot_offset = place.offset};
        entry.state.ranges = combine_ranges(entry.state.ranges, entry.state.start);
    } else if (type == ShareUpdateKey::kRecordType && record.value) {
        TRY(const ShareKey key, decode_key<ShareUpdateKey>(record.key));
        TRY(const auto update, protocol::decode_record_value<ShareUpdateValue>(*record.value));
        // The key is new if its snapshot was pruned. Then a newer one or a tombstone follows.
        Entry& entry =
            entries_.try_emplace(key, Entry{.snapshot_offset = place.offset}).first->second;
        apply_update(entry.state, state_from(update.value));
        entry.fence = std::max(entry.fence, entry.state.leader_epoch);
        ++entry.updates;
    }
    return {};
}

Offset ShareStates::first_needed() const {
    Offset first = log_end_;
    for (const auto& [key, entry] : entries_) first = std::min(first, entry.snapshot_offset);
    return first;
}

void ShareStates::maintain(coordinator::Ticket ticket,
                           const metadata::MetadataImage& image,
                           coordinator::Turn step) {
    if (!walk_from_) {
        // Snapshots are renewed only if that frees more records than it writes, so an idle log rests.
        const bool pays = log_end_ - first_needed() > 2 * std::ssize(entries_);
        renew_below_ = pays ? log_end_ : Offset{0};
    }
    auto at = walk_from_ ? entries_.upper_bound(*walk_from_) : entries_.begin();
    if (at == entries_.end()) {
        walk_from_.reset();
        return step.effects.reply(ticket, Maintained{true, first_needed()}, log_end_);
    }
    coordinator::Write write{.atomic = false};
    for (size_t cost = 0; at != entries_.end() && cost < kMaintenanceSlice; ++at) {
        const auto& [key, entry] = *at;
        cost += 1 + entry.state.ranges.size();
        if (!image.topic(key.partition.topic_id)) {
            write.records.push_back(tombstone_record(key));
        } else if (entry.snapshot_offset < renew_below_) {
            write.records.push_back(snapshot_record(key, entry.state, entry.snapshot_epoch,
                                                    entry.created, step.moment.wall));
        }
    }
    walk_from_ = std::prev(at)->first;
    if (write.records.empty()) return step.effects.reply(ticket, Maintained());
    write.replies.push_back({ticket, coordinator::Answer::of(Maintained())});
    step.effects.writes.push_back(std::move(write));
}

}  // namespace ottla::share
