// SPDX-License-Identifier: Apache-2.0
#include "server/connection_apis.h"

#include "server/api_row.h"

namespace ottla::server {

std::span<const ApiHandler> connection_apis() {
    static constexpr ApiHandler kRows[] = {
        {protocol::ApiKey::api_versions, 0, 5, 0, Flow::pipelined, kNeedsNoAcl, serve_api_versions,
         Listeners::both},
        {protocol::ApiKey::sasl_handshake, 0, 1, 0, Flow::alone, kNeedsNoAcl, serve_sasl_handshake,
         Listeners::both, /*is_charged=*/false},
        {protocol::ApiKey::sasl_authenticate, 0, 2, 0, Flow::alone, kNeedsNoAcl,
         serve_sasl_authenticate, Listeners::both, /*is_charged=*/false},
    };
    return kRows;
}

const ApiHandler& raw_token_handler() {
    static constexpr ApiHandler kToken = {protocol::ApiKey::sasl_authenticate,
                                          0,
                                          0,
                                          0,
                                          Flow::alone,
                                          kNeedsNoAcl,
                                          serve_raw_token,
                                          Listeners::both,
                                          /*is_charged=*/false};
    return kToken;
}

}  // namespace ottla::server
