// SPDX-License-Identifier: Apache-2.0
#include "http/http.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::admin {

namespace {

std::unexpected<HttpResponse> refuse(int status, std::string why) {
    return std::unexpected(HttpResponse{.status = status, .body = std::move(why) + "\n"});
}

std::string_view take_until(std::string_view& text, char end) {
    const size_t at = text.find(end);
    const std::string_view taken = text.substr(0, at);
    text.remove_prefix(at == std::string_view::npos ? text.size() : at + 1);
    return taken;
}

std::string_view take_line(std::string_view& text) {
    std::string_view line = take_until(text, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

std::string lower(std::string_view text) {
    std::string result(text);
    std::ranges::transform(result, result.begin(), [](char c) {
        return static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
    });
    return result;
}

std::string_view trimmed(std::string_view text) {
    while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
    while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
    return text;
}

/// Behind the blank line that ends a head; npos: it has not come yet.
size_t head_end(std::string_view received) {
    for (size_t at = received.find('\n'); at != std::string_view::npos;
         at = received.find('\n', at + 1)) {
        const std::string_view rest = received.substr(at + 1);
        if (rest.starts_with("\r\n")) return at + 3;
        if (rest.starts_with('\n')) return at + 2;
    }
    return std::string_view::npos;
}

std::string_view reason_of(int status) {
    switch (status) {
        case 200: return "OK";
        case 400: return "Bad Request";
        case 404: return "Not Found";
        case 405: return "Method Not Allowed";
        case 431: return "Request Header Fields Too Large";
        case 503: return "Service Unavailable";
        default: return "Unknown";
    }
}

std::expected<HttpRequest, HttpResponse> parse_head(std::string_view head) {
    std::string_view first = take_line(head);
    HttpRequest request;
    request.method = take_until(first, ' ');
    std::string_view target = take_until(first, ' ');
    request.path = take_until(target, '?');
    const bool is_http = first == "HTTP/1.1" || first == "HTTP/1.0";
    if (!is_http || !request.path.starts_with('/'))
        return refuse(400, "malformed request: expected HTTP/1.1");
    request.keeps_open = first == "HTTP/1.1";
    while (!head.empty()) {
        std::string_view value = take_line(head);
        const std::string name = lower(take_until(value, ':'));
        const std::string said = lower(trimmed(value));
        const bool has_body =
            (name == "content-length" && said != "0") || name == "transfer-encoding";
        if (has_body) return refuse(400, "a request body is not allowed");
        if (name != "connection") continue;
        if (said == "close") request.keeps_open = false;
        if (said == "keep-alive") request.keeps_open = true;
    }
    return request;
}

}  // namespace

std::expected<std::optional<HttpRequest>, HttpResponse> HttpReader::next() {
    // Some clients send blank lines between requests.
    received_.erase(0, std::min(received_.find_first_not_of("\r\n"), received_.size()));
    const size_t end = head_end(received_);
    if (std::min(end, received_.size()) > kMostBytes)
        return refuse(431, "the request headers are too large");
    if (end == std::string::npos) return std::nullopt;
    auto request = parse_head(std::string_view(received_).substr(0, end));
    received_.erase(0, end);
    if (!request) return std::unexpected(std::move(request).error());
    return *std::move(request);
}

std::string to_bytes(const HttpResponse& response, const HttpRequest& request) {
    std::string bytes = fmt::format(
        "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\n{}Connection: {}\r\n\r\n",
        response.status, reason_of(response.status), response.type, response.body.size(),
        response.status == 405 ? "Allow: GET, HEAD\r\n" : "",
        request.keeps_open ? "keep-alive" : "close");
    if (request.method != "HEAD") bytes += response.body;
    return bytes;
}

}  // namespace ottla::admin
