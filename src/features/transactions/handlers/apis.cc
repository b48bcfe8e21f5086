// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/handlers/apis.h"

#include "features/transactions/transaction_coordinators.h"
#include "server/api_row.h"

namespace ottla::server {

std::span<const ApiHandler> transaction_apis() {
    using security::Operation;
    using security::ResourceType;

    static constexpr ApiHandler kRows[] = {
        row<handle_init_producer_id>(
            0, 5, Flow::alone, kHandlerChecks<Operation::idempotent_write, ResourceType::any>),
        row<handle_add_partitions_to_txn>(
            0, 5, Flow::pipelined,
            kHandlerChecks<Operation::write, ResourceType::transactional_id>),
        row<handle_add_offsets_to_txn>(
            0, 4, Flow::pipelined, kTableChecks<Operation::write, ResourceType::transactional_id>),
        row<handle_end_txn>(0, 5, Flow::pipelined,
                            kTableChecks<Operation::write, ResourceType::transactional_id>),
        row<handle_write_txn_markers>(1, 2, Flow::pipelined,
                                      kHandlerChecks<Operation::cluster_action, ResourceType::any>),
        row<handle_describe_producers>(0, 0, Flow::pipelined,
                                       kHandlerChecks<Operation::read, ResourceType::topic>),
        row<handle_describe_transactions>(
            0, 0, Flow::pipelined,
            kHandlerChecks<Operation::describe, ResourceType::transactional_id>),
        row<handle_list_transactions>(
            0, 2, Flow::pipelined,
            kHandlerChecks<Operation::describe, ResourceType::transactional_id>),
    };
    return kRows;
}

}  // namespace ottla::server
