// SPDX-License-Identifier: Apache-2.0
// One page of the web, by GET or POST over http or https: the keys and tokens of an OAuth issuer. Whole or not at
// all: no redirections, no cookies, a bound for its size. Over https the system's authorities vouch for the server.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/tls_profile.h"
#include "ottla/ports.h"

namespace ottla::client {

struct WebAddress {
    bool is_secret = false;  ///< https
    Endpoint endpoint;
    std::string path;
};
/// invalid_config for what is no http or https URL.
Result<WebAddress> parse_web_address(std::string_view url);

/// The body of an answer that has come so far; nothing: more has to come. `ended`: nothing more will. malformed for no
/// HTTP, unknown_server_error for a status other than 200.
Result<std::optional<std::string>> body_of(std::string_view received, bool ended);

struct WebForm {
    std::string authorization;  ///< the value of that header
    std::string body;           ///< URL-encoded
};

/// `tls`: of https; the same one every time. With a form it is a POST.
Task<Result<std::string>> fetch_page(Ports ports,
                                     std::string url,
                                     TlsProfilePtr tls,
                                     Instant deadline,
                                     std::optional<WebForm> form = {});

}  // namespace ottla::client
