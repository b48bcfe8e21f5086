// SPDX-License-Identifier: Apache-2.0
#include "coordinator/errors.h"

namespace ottla::coordinator {

ErrorCode coordinator_error(ErrorCode why) {
    switch (why) {
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::not_enough_replicas:
        case ErrorCode::not_enough_replicas_after_append:
        case ErrorCode::connection_refused:
        case ErrorCode::connection_reset:
        case ErrorCode::end_of_stream:
        case ErrorCode::request_timed_out: return ErrorCode::coordinator_not_available;
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::fenced_leader_epoch:
        // The broker stops, or closes the connection, while the request waits for its commit.
        case ErrorCode::cancelled:
        case ErrorCode::io_error:
        case ErrorCode::no_space:
        case ErrorCode::kafka_storage_error: return ErrorCode::not_coordinator;
        case ErrorCode::message_too_large:
        case ErrorCode::record_list_too_large:
        case ErrorCode::invalid_fetch_size: return ErrorCode::unknown_server_error;
        default: return why;
    }
}

}  // namespace ottla::coordinator
