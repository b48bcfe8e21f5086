// SPDX-License-Identifier: Apache-2.0
#include "features/administration/apis.h"

#include "features/administration/administration.h"
#include "server/api_row.h"

namespace ottla::server {

namespace {

using security::Operation;
using security::ResourceType;

constexpr ApiHandler kAdministrationApis[] = {
    row<handle_create_topics>(
        2, 7, Flow::alone, kHandlerChecks<Operation::create, ResourceType::topic>, Listeners::both),
    row<handle_delete_topics>(
        1, 6, Flow::alone, kHandlerChecks<Operation::remove, ResourceType::topic>, Listeners::both),
    row<handle_delete_records>(
        0, 2, Flow::alone, kHandlerChecks<Operation::remove, ResourceType::topic>),
    row<handle_describe_acls>(1,
                              3,
                              Flow::pipelined,
                              kTableChecks<Operation::describe, ResourceType::cluster>,
                              Listeners::both),
    row<handle_create_acls>(
        1, 3, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_delete_acls>(
        1, 3, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_describe_configs>(1,
                                 4,
                                 Flow::pipelined,
                                 kHandlerChecks<Operation::describe_configs, ResourceType::any>,
                                 Listeners::both),
    row<handle_alter_configs>(0,
                              2,
                              Flow::alone,
                              kHandlerChecks<Operation::alter_configs, ResourceType::any>,
                              Listeners::both),
    row<handle_alter_replica_log_dirs>(
        1, 2, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>),
    row<handle_describe_log_dirs>(
        1, 5, Flow::pipelined, kTableChecks<Operation::describe, ResourceType::cluster>),
    row<handle_create_partitions>(
        0, 3, Flow::alone, kHandlerChecks<Operation::alter, ResourceType::topic>, Listeners::both),
    row<handle_create_delegation_token>(
        1,
        3,
        Flow::alone,
        kHandlerChecks<Operation::create_tokens, ResourceType::user>,
        Listeners::both),
    row<handle_renew_delegation_token>(1, 2, Flow::alone, kNeedsNoAcl, Listeners::both),
    row<handle_expire_delegation_token>(1, 2, Flow::alone, kNeedsNoAcl, Listeners::both),
    row<handle_describe_delegation_token>(
        1,
        3,
        Flow::pipelined,
        kHandlerChecks<Operation::describe_tokens, ResourceType::user>,
        Listeners::both),
    row<handle_elect_leaders>(
        0, 2, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_incremental_alter_configs>(
        0,
        1,
        Flow::alone,
        kHandlerChecks<Operation::alter_configs, ResourceType::any>,
        Listeners::both),
    row<handle_alter_partition_reassignments>(
        0, 1, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_list_partition_reassignments>(
        0,
        0,
        Flow::pipelined,
        kTableChecks<Operation::describe, ResourceType::cluster>,
        Listeners::both),
    row<handle_describe_client_quotas>(
        0, 1, Flow::pipelined, kTableChecks<Operation::describe_configs, ResourceType::cluster>),
    row<handle_alter_client_quotas>(0,
                                    1,
                                    Flow::alone,
                                    kTableChecks<Operation::alter_configs, ResourceType::cluster>,
                                    Listeners::both),
    row<handle_describe_user_scram_credentials>(
        0,
        0,
        Flow::pipelined,
        kTableChecks<Operation::describe, ResourceType::cluster>,
        Listeners::both),
    row<handle_alter_user_scram_credentials>(
        0, 0, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_describe_quorum>(0,
                                2,
                                Flow::pipelined,
                                kTableChecks<Operation::describe, ResourceType::cluster>,
                                Listeners::both),
    row<handle_update_features>(
        0, 2, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_describe_cluster>(0, 2, Flow::pipelined, kNeedsNoAcl),
    row<handle_unregister_broker>(
        0, 0, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_unregister_controller>(
        0, 0, Flow::alone, kTableChecks<Operation::alter, ResourceType::cluster>, Listeners::both),
    row<handle_list_config_resources>(
        0, 1, Flow::pipelined, kTableChecks<Operation::describe_configs, ResourceType::cluster>),
    row<handle_describe_topic_partitions>(
        0, 0, Flow::pipelined, kHandlerChecks<Operation::describe, ResourceType::topic>),
    row<handle_add_raft_voter>(
        0, 1, Flow::pipelined, kTableChecks<Operation::alter, ResourceType::cluster>),
    row<handle_remove_raft_voter>(
        0, 0, Flow::pipelined, kTableChecks<Operation::alter, ResourceType::cluster>),
};

}  // namespace

std::span<const ApiHandler> administration_apis() { return kAdministrationApis; }

}  // namespace ottla::server
