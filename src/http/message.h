// SPDX-License-Identifier: Apache-2.0
// HTTP/1.1 requests and responses as values. A request is complete, with its body, before a handler sees it.
// pure
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/types.h"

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
    /// The Content-Type in lower case, without its parameters.
    [[nodiscard]] std::string media_type() const;
    /// The one of `types` that Accept prefers, the first of equals. Nothing if it accepts none.
    [[nodiscard]] std::optional<std::string_view> preferred(
        std::span<const std::string_view> types) const;
};

inline constexpr std::string_view kPlainText = "text/plain; charset=utf-8";
inline constexpr std::string_view kJson = "application/json";

struct Response {
    int status = 200;
    std::string_view type = kPlainText;  ///< a literal
    Chain body;
    Fields headers;
    /// The server sends it so much later, and has released the request by then.
    Duration delay{};
};

Response make_response(int status, std::string_view body, std::string_view type = kPlainText);

/// The status line and the headers. Control characters in header values become spaces.
std::string response_head(const Response& response, bool keep_alive);

/// Nothing if an escape is incomplete.
std::optional<std::string> percent_decode(std::string_view text);

/// The next parameter of that name, decoded. Removes it and what precedes it from `query`.
std::optional<std::string> take_parameter(std::string_view& query, std::string_view name);

/// Removes the text up to `separator`, and the separator, from `text`. Returns that text.
std::string_view take_until(std::string_view& text, char separator);

}  // namespace ottla::http
