// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/apis.h"

#include "features/fetch/fetch.h"
#include "server/api_row.h"

namespace ottla::server {

std::span<const ApiHandler> fetch_apis() {
    using security::Operation;
    using security::ResourceType;

    static constexpr ApiHandler kRows[] = {
        {protocol::ApiKey::fetch, 4, 18, 4, Flow::one_at_a_time,
         kHandlerChecks<Operation::read, ResourceType::topic>, serve_fetch},
        row<handle_list_offsets>(1, 11, Flow::pipelined,
                                 kHandlerChecks<Operation::describe, ResourceType::topic>),
        row<handle_offset_for_leader_epoch>(
            2, 4, Flow::pipelined, kHandlerChecks<Operation::describe, ResourceType::topic>),
    };
    return kRows;
}

}  // namespace ottla::server
