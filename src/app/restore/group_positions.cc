// SPDX-License-Identifier: Apache-2.0
#include "app/restore/group_positions.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/growing_buffer.h"
#include "config/internal_topic_names.h"
#include "protocol/coordinator_record.h"
#include "protocol/group_records.h"
#include "protocol/share_records.h"
#include "records/batch_limit.h"
#include "records/records.h"

namespace ottla::app::restore {

namespace {

/// Nothing is a tombstone.
using RecordValue = std::optional<Buffer>;

template <class Key, class Value>
Result<RecordValue> cut_commit(const RestorePlan& plan,
                               bool is_withheld,
                               const Buffer& key_bytes,
                               const Buffer& value_bytes) {
    TRY(const Key key, protocol::decode_record_key<Key>(key_bytes));
    TRY(auto commit, protocol::decode_record_value<Value>(value_bytes));
    const RestoredPartition* const partition =
        plan.find(plan.image.topic(key.topic), key.partition);
    if (partition == nullptr) return std::nullopt;
    const Offset max_offset = is_withheld ? partition->head.log_start : partition->end();
    if (commit.value.offset >= 0)
        commit.value.offset = std::max(commit.value.offset, partition->head.log_start.value());
    commit.value.offset = std::min(commit.value.offset, max_offset.value());
    if constexpr (requires { commit.value.leader_epoch; })
        commit.value.leader_epoch = kNoLeaderEpoch.value();
    // Without members, offsets expire by this time, although they may have been in use until the end.
    commit.value.commit_timestamp = plan.time.value();
    return protocol::encode_record_value(commit.version, commit.value);
}

template <class Key, class Value>
Result<RecordValue> cut_share_state(const RestorePlan& plan,
                                    bool is_withheld,
                                    const Buffer& key_bytes,
                                    const Buffer& value_bytes) {
    TRY(const Key key, protocol::decode_record_key<Key>(key_bytes));
    TRY(auto state, protocol::decode_record_value<Value>(value_bytes));
    const RestoredPartition* const partition =
        plan.find(plan.image.topic(key.topic_id), key.partition);
    int64_t end = 0;
    if (partition != nullptr)
        end = (is_withheld ? partition->head.log_start : partition->end()).value();
    Value cut = state.value;
    cut.start_offset = std::min(cut.start_offset, end);
    std::erase_if(cut.state_batches,
                  [end](const auto& range) { return range.first_offset >= end; });
    for (auto& range : cut.state_batches) range.last_offset = std::min(range.last_offset, end - 1);
    // The group may come back with a lower epoch.
    if constexpr (requires { cut.state_epoch; }) cut.state_epoch = 0;
    if (is_withheld || cut.state_batches != state.value.state_batches)
        cut.delivery_complete_count = -1;
    return protocol::encode_record_value(state.version, cut);
}

Result<RecordValue> cut_initialized(const RestorePlan& plan,
                                    const Buffer& key_bytes,
                                    const Buffer& value_bytes) {
    TRY(const auto key,
        protocol::decode_record_key<protocol::ShareGroupStatePartitionMetadataKey>(key_bytes));
    TRY(auto known, protocol::decode_record_value<protocol::ShareGroupStatePartitionMetadataValue>(
                        value_bytes));
    const auto states = plan.share_states.find(key.group_id);
    for (auto& topic : known.value.initialized_topics) {
        std::erase_if(topic.partitions, [&](int32_t index) {
            return states == plan.share_states.end() ||
                   !states->second.contains({topic.topic_id, PartitionIndex{index}});
        });
    }
    std::erase_if(known.value.initialized_topics,
                  [](const auto& topic) { return topic.partitions.empty(); });
    return protocol::encode_record_value(known.version, known.value);
}

bool survives_without_members(int16_t type) {
    return type == protocol::LegacyOffsetCommitKey::kRecordType ||
           type == protocol::OffsetCommitKey::kRecordType ||
           type == protocol::ShareGroupMetadataKey::kRecordType ||
           type == protocol::ShareGroupTargetAssignmentMetadataKey::kRecordType ||
           type == protocol::ShareGroupStatePartitionMetadataKey::kRecordType;
}

Result<RecordValue> cut_value(const RestorePlan& plan,
                              bool is_share_state,
                              bool is_withheld,
                              int16_t type,
                              const Buffer& key,
                              const Buffer& value) {
    if (is_share_state) {
        if (type == protocol::ShareSnapshotKey::kRecordType)
            return cut_share_state<protocol::ShareSnapshotKey, protocol::ShareSnapshotValue>(
                plan, is_withheld, key, value);
        if (type == protocol::ShareUpdateKey::kRecordType)
            return cut_share_state<protocol::ShareUpdateKey, protocol::ShareUpdateValue>(
                plan, is_withheld, key, value);
        return value;
    }
    if (type == protocol::ShareGroupStatePartitionMetadataKey::kRecordType)
        return cut_initialized(plan, key, value);
    if (type == protocol::OffsetCommitKey::kRecordType)
        return cut_commit<protocol::OffsetCommitKey, protocol::OffsetCommitValue>(plan, is_withheld,
                                                                                  key, value);
    if (type == protocol::LegacyOffsetCommitKey::kRecordType)
        return cut_commit<protocol::LegacyOffsetCommitKey, protocol::LegacyOffsetCommitValue>(
            plan, is_withheld, key, value);
    return value;
}

std::optional<WallTime> hold_bound(const RestorePlan& plan, const RestoredPartition& partition) {
    if (!plan.is_confirmed(partition)) return std::nullopt;
    return WallTime{plan.point.time.value() - remote::kMaxOffsetHoldMs};
}

}  // namespace

Status note_share_states(RestorePlan& plan, const Buffer& batches) {
    Codecs codecs;
    for (BatchCursor cursor(batches.span()); cursor.next() == BatchStep::batch;) {
        TRY(const auto plain, codecs.records_of(cursor.batch(), kMaxStoredBatchBytes));
        RecordIterator records(cursor.batch(), plain);
        for (Record record; records.next(record);) {
            const Buffer bytes = record.key ? Buffer::copy_of(*record.key) : Buffer();
            if (protocol::record_type(bytes) != protocol::ShareSnapshotKey::kRecordType) continue;
            TRY(const auto key, protocol::decode_record_key<protocol::ShareSnapshotKey>(bytes));
            const remote::PartitionId id{key.topic_id, PartitionIndex{key.partition}};
            plan.share_states[key.group_id].erase(id);
            if (record.value) plan.share_states[key.group_id].insert(id);
        }
    }
    return {};
}

PositionRewriter::PositionRewriter(const RestorePlan& plan,
                                   const RestoredPartition& partition,
                                   Codecs& codecs)
    : plan_(plan),
      is_share_state_(partition.name.topic == broker::kShareStateTopic),
      codecs_(codecs),
      is_held_back_(partition.is_held_back()),
      held_(hold_bound(plan, partition)) {}

Result<Buffer> PositionRewriter::rewrite_all(const Buffer& batches,
                                             std::optional<Offset> later_from) {
    GrowingBuffer out;
    for (BatchCursor cursor(batches.span()); cursor.next() == BatchStep::batch;) {
        const BatchView& batch = cursor.batch();
        if (batch.record_count() == 0 || batch.base_offset() < later_from) continue;
        TRY(const Buffer kept, rewrite(batch, later_from.has_value()));
        out.append(kept.span());
    }
    return out.take();
}

Result<Buffer> PositionRewriter::rewrite(const BatchView& batch, bool is_later) {
    using Verdict = HeldPositions::Verdict;
    const HeldPositions::Place place{is_later, batch.is_transactional(), batch.max_timestamp(),
                                     batch.base_offset()};
    TRY(const auto plain, codecs_.records_of(batch, kMaxStoredBatchBytes));
    BatchBuilder builder(
        codecs_, {.base_offset = batch.base_offset(), .leader_epoch = batch.leader_epoch()});
    RecordIterator records(batch, plain);
    for (Record record; records.next(record);) {
        if (!record.key) continue;
        const Buffer key = Buffer::copy_of(*record.key);
        TRY(const int16_t type, protocol::record_type(key));
        RecordValue value;
        if (record.value) value = Buffer::copy_of(*record.value);
        Verdict verdict = Verdict::take;
        if (is_held_back_) {
            TRY(verdict, is_share_state_ ? held_.on_share_record(place, key, value)
                                         : held_.on_group_record(place, key, value));
        }
        if (verdict == Verdict::drop || (!is_share_state_ && !survives_without_members(type)))
            continue;
        if (value) {
            TRY(value, cut_value(plan_, is_share_state_, verdict == Verdict::take_at_log_start,
                                 type, key, *value));
        }
        builder.append(record.timestamp, record.key,
                       value ? OptionalBytes(value->span()) : std::nullopt);
    }
    TRY_STATUS(records.finish());
    return builder.count() == 0 ? Buffer() : builder.finish();
}

}  // namespace ottla::app::restore
