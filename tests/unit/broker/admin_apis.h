// SPDX-License-Identifier: Apache-2.0
// What administrators ask for: admin_requests_test.cc asks it in every version.
#pragma once

#include <array>

#include "protocol/api_key.h"

namespace ottla::test {

inline constexpr std::array kAdminApis = {
    protocol::ApiKey::offset_for_leader_epoch,
    protocol::ApiKey::describe_acls,
    protocol::ApiKey::create_acls,
    protocol::ApiKey::delete_acls,
    protocol::ApiKey::alter_configs,
    protocol::ApiKey::create_partitions,
    protocol::ApiKey::elect_leaders,
    protocol::ApiKey::incremental_alter_configs,
    protocol::ApiKey::alter_partition_reassignments,
    protocol::ApiKey::list_partition_reassignments,
    protocol::ApiKey::describe_client_quotas,
    protocol::ApiKey::alter_client_quotas,
    protocol::ApiKey::describe_user_scram_credentials,
    protocol::ApiKey::describe_quorum,
    protocol::ApiKey::update_features,
    protocol::ApiKey::unregister_broker,
    protocol::ApiKey::list_config_resources,
    protocol::ApiKey::describe_topic_partitions,
};

/// By GuardedRequestsTest.
inline constexpr std::array kGuardedApis = {
    protocol::ApiKey::sasl_handshake,
    protocol::ApiKey::sasl_authenticate,
    protocol::ApiKey::create_delegation_token,
    protocol::ApiKey::renew_delegation_token,
    protocol::ApiKey::expire_delegation_token,
    protocol::ApiKey::describe_delegation_token,
    protocol::ApiKey::alter_user_scram_credentials,
    protocol::ApiKey::add_raft_voter,
    protocol::ApiKey::remove_raft_voter,
};

}  // namespace ottla::test
