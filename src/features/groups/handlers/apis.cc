// SPDX-License-Identifier: Apache-2.0
#include "features/groups/handlers/apis.h"

#include "features/groups/group_coordinators.h"
#include "server/api_row.h"

namespace ottla::server {

std::span<const ApiHandler> group_apis() {
    using security::Operation;
    using security::ResourceType;

    static constexpr ApiHandler kRows[] = {
        row<handle_offset_commit>(2, 10, Flow::pipelined,
                                  kHandlerChecks<Operation::read, ResourceType::group>),
        row<handle_offset_fetch>(1, 10, Flow::pipelined,
                                 kHandlerChecks<Operation::describe, ResourceType::group>),
        row<handle_join_group>(0, 9, Flow::pipelined,
                               kTableChecks<Operation::read, ResourceType::group>),
        row<handle_heartbeat>(0, 4, Flow::pipelined,
                              kTableChecks<Operation::read, ResourceType::group>),
        row<handle_leave_group>(0, 5, Flow::pipelined,
                                kTableChecks<Operation::read, ResourceType::group>),
        row<handle_sync_group>(0, 5, Flow::pipelined,
                               kTableChecks<Operation::read, ResourceType::group>),
        row<handle_describe_groups>(0, 6, Flow::pipelined,
                                    kHandlerChecks<Operation::describe, ResourceType::group>),
        row<handle_list_groups>(0, 5, Flow::pipelined,
                                kHandlerChecks<Operation::describe, ResourceType::group>),
        row<handle_txn_offset_commit>(
            0, 6, Flow::pipelined,
            kHandlerChecks<Operation::write, ResourceType::transactional_id>),
        row<handle_delete_groups>(0, 3, Flow::pipelined,
                                  kHandlerChecks<Operation::remove, ResourceType::group>),
        row<handle_offset_delete>(0, 0, Flow::pipelined,
                                  kTableChecks<Operation::remove, ResourceType::group>),
        row<handle_consumer_group_heartbeat>(0, 1, Flow::pipelined,
                                             kTableChecks<Operation::read, ResourceType::group>),
        row<handle_consumer_group_describe>(
            0, 1, Flow::pipelined, kHandlerChecks<Operation::describe, ResourceType::group>),
    };
    return kRows;
}

}  // namespace ottla::server
