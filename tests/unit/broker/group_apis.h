// SPDX-License-Identifier: Apache-2.0
// The APIs of groups: group_requests_test.cc asks them in every version, in the order of a group's life, and
// consumer_group_requests_test.cc those of the consumer protocol.
#pragma once

#include <array>

#include "protocol/api_key.h"

namespace ottla::test {

inline constexpr std::array kConsumerGroupApis = {
    protocol::ApiKey::consumer_group_heartbeat,
    protocol::ApiKey::consumer_group_describe,
};

inline constexpr std::array kGroupApis = {
    protocol::ApiKey::offset_commit,    protocol::ApiKey::offset_fetch,
    protocol::ApiKey::join_group,       protocol::ApiKey::heartbeat,
    protocol::ApiKey::leave_group,      protocol::ApiKey::sync_group,
    protocol::ApiKey::describe_groups,  protocol::ApiKey::list_groups,
    protocol::ApiKey::delete_groups,    protocol::ApiKey::offset_delete,
    protocol::ApiKey::find_coordinator,
};

}  // namespace ottla::test
