// SPDX-License-Identifier: Apache-2.0
// HTTP/1.1 requests and responses as values. A request is complete, with its body, before a handler sees it.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ottla/buffer.h"

namespace ottla::http {

using Fields = std::vector<std::pair<std::string, std::string>>;

/// The client of a connection.
struct Peer {
    std::string address;
    uint16_t port = 0;
    bool has_tls = false;
    /// The subject of its verified TLS certificate; empty without one.
    std::string certificate_subject;
};

struct Request {
    std::string method;
    std::string path;   ///< still percent-encoded, without the query
    std::string query;  ///< without the question mark
    Fields headers;     ///< names in lower case
    std::string body;
    bool keep_alive = true;
    Peer peer;
    /// The decoded path segments that matched the `{}` of the route.
    std::vector<std::string> captures;

    /// The first header of that lower-case name.
    [[nodiscard]] std::optional<std::string_view> header(std::string_view name) const;
    /// The first query parameter of that name, decoded.
    [[nodiscard]] std::optional<std::string> parameter(std::string_view name) const;
};

inline constexpr std::string_view kPlainText = "text/plain; charset=utf-8";
inline constexpr std::string_view kJson = "application/json";

struct Response {
    int status = 200;
    std::string_view type = kPlainText;  ///< a literal
    Chain body;
    Fields headers;
};

Response make_response(int status, std::string_view body, std::string_view type = kPlainText);

/// The status line and the headers. Control characters in header values become spaces.
std::string response_head(const Response& response, bool keep_alive);

/// Nothing if an escape is incomplete.
std::optional<std::string> percent_decode(std::string_view text);

/// Removes the text up to `separator`, and the separator, from `text`. Returns that text.
std::string_view take_until(std::string_view& text, char separator);

}  // namespace ottla::http
