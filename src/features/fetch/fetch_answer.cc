// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/fetch_answer.h"

namespace ottla::server {

namespace {

constexpr int16_t kLastWithoutStorageError = 5;

/// What a client's fetch may be told (trap 47); the rest would break it.
ErrorCode told(ErrorCode error, int16_t version) {
    switch (error) {
        case ErrorCode::none:
        case ErrorCode::offset_out_of_range:
        case ErrorCode::corrupt_message:
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::fenced_leader_epoch:
        case ErrorCode::unknown_leader_epoch:
        case ErrorCode::offset_not_available:
        case ErrorCode::topic_authorization_failed:
        case ErrorCode::unknown_topic_id: return error;
        case ErrorCode::corrupt: return ErrorCode::corrupt_message;
        case ErrorCode::io_error:
        case ErrorCode::kafka_storage_error:
            return version <= kLastWithoutStorageError ? ErrorCode::not_leader_or_follower
                                                       : ErrorCode::kafka_storage_error;
        default: return ErrorCode::unknown_server_error;
    }
}

}  // namespace

/// Trap 46: an error carries no offsets, its records are empty and not null.
void put_answer(protocol::FetchResponse::PartitionData& answer,
                replication::FetchAnswer& found,
                int16_t version) {
    answer.error_code = wire_code(told(found.error, version));
    answer.high_watermark = found.high_watermark.value();
    answer.last_stable_offset = found.last_stable_offset.value();
    answer.log_start_offset = found.log_start.value();
    answer.records = std::move(found.records);
    answer.preferred_read_replica = found.preferred.value();
    if (!found.diverging) return;
    answer.diverging_epoch = {found.diverging->epoch.value(), found.diverging->end.value()};
}

}  // namespace ottla::server
