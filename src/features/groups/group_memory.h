// SPDX-License-Identifier: Apache-2.0
// How much memory groups take, for the coordinators' budget (coordinator/state_budget.h).
// pure
#pragma once

#include "coordinator/state_budget.h"
#include "protocol/codec.h"

namespace ottla::coordinator {

class ClassicGroup;
class ConsumerGroup;
struct ShareGroup;
struct StreamsGroup;

/// With their members and assignments, without their offsets.
size_t group_bytes(const ClassicGroup& group);
size_t group_bytes(const ConsumerGroup& group);
size_t group_bytes(const ShareGroup& group);
size_t group_bytes(const StreamsGroup& group);

/// For a member that keeps this message, with its entries in indexes and timers.
template <class Message>
size_t member_bytes(const Message& message) {
    return 1024 + 2 * protocol::encoded_size(Message::kMaxVersion, message);
}

}  // namespace ottla::coordinator
