// SPDX-License-Identifier: Apache-2.0
#include "features/produce/apis.h"

#include "server/api_row.h"

namespace ottla::server {

std::span<const ApiHandler> produce_apis() {
    static constexpr ApiHandler kRows[] = {
        {protocol::ApiKey::produce, 3, 13, 0, Flow::pipelined,
         kHandlerChecks<security::Operation::write, security::ResourceType::topic>, serve_produce},
    };
    return kRows;
}

}  // namespace ottla::server
