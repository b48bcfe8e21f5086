// SPDX-License-Identifier: Apache-2.0
// The APIs that set a connection up, on every listener: ApiVersions and SASL.
#pragma once

#include <span>

#include "protocol/api_versions.h"
#include "protocol/sasl_handshake.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::server {

std::span<const ApiHandler> connection_apis();
/// For a frame that is a SASL token and nothing else, as clients of SaslHandshake v0 send it.
const ApiHandler& raw_token_handler();

/// A row of its own: an unknown version is answered in version 0 without a look at the body.
Task<Answer> serve_api_versions(Context context, Buffer body);
Task<protocol::ApiVersionsResponse> handle_api_versions(Context context,
                                                        protocol::ApiVersionsRequest request);
/// A row of its own: a failed handshake closes the connection behind the response.
Task<Answer> serve_sasl_handshake(Context context, Buffer body);
/// A row of its own: a wrong credential closes the connection behind the answer.
Task<Answer> serve_sasl_authenticate(Context context, Buffer body);
/// A token without a header, and an answer without one.
Task<Answer> serve_raw_token(Context context, Buffer token);

}  // namespace ottla::server
