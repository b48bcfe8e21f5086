// SPDX-License-Identifier: Apache-2.0
// How a node or a command reaches an OAuth issuer, for its keys or for a token.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/external_auth.h"
#include "ottla/ports.h"

namespace ottla::client {

struct IssuerRequest {
    /// http or https; or file, whose content then is the response.
    std::string url;
    /// The `ssl.*` options of the login module. The stores are read for each request, so they can be
    /// renewed.
    std::map<std::string, std::string> tls_options;
    std::optional<WebForm> form;
    /// If it is notified, the request fails at once. It outlives the request.
    Event* stop = nullptr;
};

/// The body of the response. `external` is null in a process that has no HTTP client.
Task<Result<std::string>> call_issuer(Ports ports,
                                      ExternalAuth* external,
                                      IssuerRequest request,
                                      Instant deadline);

}  // namespace ottla::client
