// SPDX-License-Identifier: Apache-2.0
// What can be said about a group request without knowing any group: refusals that come first in
// Apache Kafka, whoever coordinates; the same request as later versions would put it; and the answer
// when nobody could be asked. Handlers call these around a coordinator, scenarios around the machine.
// pure
#pragma once

#include <optional>

#include "coordinator/errors.h"
#include "features/groups/groups.h"

namespace ottla::coordinator {

/// `normalize` turns old versions into what groups.h expects.
void normalize(int16_t version, protocol::JoinGroupRequest& request);
void normalize(int16_t version, protocol::LeaveGroupRequest& request);

/// none, or the code to answer at once.
ErrorCode refusal(const GroupSettings& settings, const protocol::JoinGroupRequest& request);
ErrorCode refusal(int16_t version, const protocol::SyncGroupRequest& request);
ErrorCode refusal(const protocol::HeartbeatRequest& request);
ErrorCode refusal(const protocol::LeaveGroupRequest& request);
/// Of the consumer protocol, whose answers also say why.
Status refusal(const GroupSettings& settings,
               int16_t version,
               const protocol::ConsumerGroupHeartbeatRequest& request);

/// The whole request failed with `code` (a coordinator's or a log's).
protocol::JoinGroupResponse error_answer(const protocol::JoinGroupRequest& request, ErrorCode code);
protocol::SyncGroupResponse error_answer(const protocol::SyncGroupRequest& request, ErrorCode code);
/// A member whose coordinator is still loading is alive: no error.
protocol::HeartbeatResponse error_answer(const protocol::HeartbeatRequest& request, ErrorCode code);
protocol::LeaveGroupResponse error_answer(const protocol::LeaveGroupRequest& request,
                                          ErrorCode code);
protocol::ConsumerGroupHeartbeatResponse error_answer(const Error& why);
protocol::OffsetCommitResponse error_answer(const protocol::OffsetCommitRequest& request,
                                            ErrorCode code);
protocol::TxnOffsetCommitResponse error_answer(const protocol::TxnOffsetCommitRequest& request,
                                               ErrorCode code);
protocol::OffsetDeleteResponse error_answer(const protocol::OffsetDeleteRequest& request,
                                            ErrorCode code);

/// Versions 0 to 2 have one member and one code for everything.
void fit_version(int16_t version, protocol::LeaveGroupResponse& response);

}  // namespace ottla::coordinator
