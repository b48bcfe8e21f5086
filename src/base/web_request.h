// SPDX-License-Identifier: Apache-2.0
// An HTTP request to an OAuth issuer, for its keys or for a token, or to a mirror's source registry
// (ExternalAuth::fetch).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ottla {

/// An error ends with this and the seconds, if the response has that header.
inline constexpr std::string_view kRetryAfter = ", Retry-After: ";

struct WebForm {
    std::string authorization;  ///< the value of the Authorization header
    std::string body;           ///< URL-encoded; without one the request is a GET
};

struct WebRequest {
    std::string url;  ///< http or https
    /// With a form the request is a POST. It follows no redirect, because it carries a secret.
    std::optional<WebForm> form;
    /// PEM. Without trusted certificates, those of the process or of the system apply.
    std::string trusted;
    std::string client_certificates;
    std::string client_key;
    /// Whole lines without their ends. With any, no redirect is followed, because they may be secrets.
    std::vector<std::string> headers;
    /// HOST:PORT of an HTTP proxy, instead of the rules of the process.
    std::string proxy;
    bool checks_host = true;
    bool allows_tls_1_2 = true;
    bool allows_tls_1_3 = true;
};

}  // namespace ottla
