// SPDX-License-Identifier: Apache-2.0
#include "features/rest/delivery.h"

#include <deque>

#include "base/uuid.h"
#include "ottla/check.h"
#include "records/records.h"

namespace ottla::rest {
namespace {

bool was_not_stored(ErrorCode code) {
    return code == ErrorCode::broker_not_available || code == ErrorCode::leader_not_available ||
           code == ErrorCode::unknown_topic_or_partition || code == ErrorCode::not_enough_replicas;
}

Buffer stamped(const Buffer& bytes, client::Sequencer::Stamp stamp) {
    if (stamp.id == kNoProducer) return bytes;
    const BatchView batch(bytes.span());
    GrowingBuffer copy(bytes.size());
    copy.append(bytes.span());
    write_batch_header({copy.data(), copy.size()}, {.last_offset_delta = batch.last_offset_delta(),
                                                    .base_timestamp = batch.base_timestamp(),
                                                    .max_timestamp = batch.max_timestamp(),
                                                    .producer_id = stamp.id,
                                                    .producer_epoch = stamp.epoch,
                                                    .base_sequence = stamp.sequence,
                                                    .record_count = batch.record_count()});
    return copy.take();
}

/// Puts a batch of the records whose indexes `is_kept` accepts before `batches`, unless there are none.
void prepend_part(std::deque<EncodedBatch>& batches,
                  const EncodedBatch& whole,
                  const auto& is_kept) {
    const BatchView batch(whole.bytes.span());
    Codecs codecs;
    BatchBuilder builder(codecs, {});
    std::vector<size_t> kept;
    RecordIterator records(batch, batch.payload());
    for (Record record; records.next(record);) {
        const auto index = static_cast<size_t>(record.offset_delta);
        if (!is_kept(index)) continue;
        builder.append(record);
        kept.push_back(whole.records[index]);
    }
    if (!kept.empty()) batches.push_front({builder.finish().value(), std::move(kept)});
}

}  // namespace

bool is_transient(ErrorCode code) {
    // A log that is corrupt stays so, and the proxy's own batches have correct checksums.
    return (client::is_retriable(code) && code != ErrorCode::corrupt_message) ||
           client::is_sequence_lost(code);
}

Delivery::Delivery(client::Sequencer& sequencer,
                   Uuid topic,
                   EncodedBatches batches,
                   size_t record_count)
    : sequencer_(sequencer),
      topic_(to_string(topic)),
      batches_(std::move(batches)),
      outcomes_(record_count) {}

std::map<int32_t, Buffer> Delivery::next_round() {
    if (sequencer_.epochs_left() == 0) give_up();
    std::map<int32_t, Buffer> round;
    for (const auto& [partition, batches] : batches_) {
        CHECK(!batches.empty(), "a finished partition is removed");
        round[partition] =
            stamped(batches.front().bytes, sequencer_.stamp({topic_, PartitionIndex{partition}}));
    }
    return round;
}

bool Delivery::on_response(const Response& response) {
    const int32_t partition = response.index;
    CHECK(batches_.contains(partition), "a batch was sent");
    std::deque<EncodedBatch>& batches = batches_.at(partition);
    const std::vector<size_t>& records = batches.front().records;
    const Error error{ErrorCode{response.error_code}, response.error_message.value_or("")};
    sequencer_.on_result({topic_, PartitionIndex{partition}}, error.code,
                         static_cast<int32_t>(records.size()));
    if (sequencer_.id() == kNoProducer ? was_not_stored(error.code) : is_transient(error.code)) {
        last_errors_[partition] = error;
        return false;
    }
    last_errors_.erase(partition);
    if (error.code == ErrorCode::none) {
        int64_t offset = response.base_offset;
        for (const size_t record : records) outcomes_[record] = {partition, offset++};
        batches.pop_front();
    } else if (client::is_record_error(error.code)) {
        drop_rejected(response, error);
    } else {
        abandon(partition, error);
    }
    if (batches.empty()) batches_.erase(partition);
    return true;
}

void Delivery::drop_rejected(const Response& response, const Error& error) {
    std::deque<EncodedBatch>& batches = batches_.at(response.index);
    const EncodedBatch batch = std::move(batches.front());
    batches.pop_front();
    const size_t count = batch.records.size();
    std::vector<bool> is_named(count);
    bool names_any = false;
    for (const auto& named : response.record_errors) {
        const auto index = static_cast<size_t>(named.batch_index);
        if (index >= count) continue;
        is_named[index] = true;
        names_any = true;
        outcomes_[batch.records[index]].error = {error.code,
                                                 named.batch_index_error_message.value_or("")};
    }
    if (names_any) {
        prepend_part(batches, batch, [&](size_t index) { return !is_named[index]; });
    } else if (count > 1 && error.code != ErrorCode::invalid_record) {
        prepend_part(batches, batch, [&](size_t index) { return index >= count / 2; });
        prepend_part(batches, batch, [&](size_t index) { return index < count / 2; });
    } else {
        for (const size_t record : batch.records) outcomes_[record].error = error;
    }
}

void Delivery::abandon(int32_t partition, const Error& error) {
    sequencer_.restart({topic_, PartitionIndex{partition}});
    for (const EncodedBatch& batch : std::exchange(batches_.at(partition), {})) {
        for (const size_t record : batch.records) outcomes_[record].error = error;
    }
}

void Delivery::give_up() {
    const Error unsent{ErrorCode::request_timed_out, "the record was not sent"};
    for (const auto& [partition, batches] : batches_)
        abandon(partition, last_errors_.contains(partition) ? last_errors_.at(partition) : unsent);
    batches_.clear();
}

}  // namespace ottla::rest
