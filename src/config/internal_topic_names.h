// SPDX-License-Identifier: Apache-2.0
// The names of the topics that hold the state of coordinators.
// pure
#pragma once

#include <string_view>

namespace ottla::broker {

inline constexpr std::string_view kGroupTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionTopic = "__transaction_state";
inline constexpr std::string_view kShareStateTopic = "__share_group_state";

}  // namespace ottla::broker
