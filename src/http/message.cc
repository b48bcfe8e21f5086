// SPDX-License-Identifier: Apache-2.0
#include "http/message.h"

#include <algorithm>

#include "base/java_text.h"
#include "base/numbers.h"

namespace ottla::http {

namespace {

std::string_view reason_phrase(int status) {
    switch (status) {
        case 200: return "OK";
        case 204: return "No Content";
        case 400: return "Bad Request";
        case 401: return "Unauthorized";
        case 403: return "Forbidden";
        case 404: return "Not Found";
        case 405: return "Method Not Allowed";
        case 406: return "Not Acceptable";
        case 409: return "Conflict";
        case 413: return "Content Too Large";
        case 415: return "Unsupported Media Type";
        case 421: return "Misdirected Request";
        case 422: return "Unprocessable Content";
        case 429: return "Too Many Requests";
        case 431: return "Request Header Fields Too Large";
        case 500: return "Internal Server Error";
        case 502: return "Bad Gateway";
        case 503: return "Service Unavailable";
        default: return "Unknown";
    }
}

struct Preference {
    double quality = 0;
    int specificity = 0;
    auto operator<=>(const Preference&) const = default;
};

/// The most specific range of an Accept header that covers `type` decides.
Preference preference_for(std::string_view accept, std::string_view type) {
    Preference found;
    while (!accept.empty()) {
        std::string_view parameters = take_until(accept, ',');
        const std::string_view range = java_trim(take_until(parameters, ';'));
        int specificity = range == "*/*" || range == "*" ? 1 : 0;
        if (range.ends_with("/*") && type.starts_with(range.substr(0, range.size() - 1)))
            specificity = 2;
        if (range == type) specificity = 3;
        if (specificity <= found.specificity) continue;
        found = {1, specificity};
        if (const size_t at = parameters.find("q="); at != std::string_view::npos)
            std::from_chars(parameters.data() + at + 2, parameters.data() + parameters.size(),
                            found.quality);
    }
    return found;
}

}  // namespace

std::string_view take_until(std::string_view& text, char separator) {
    const size_t at = text.find(separator);
    const std::string_view taken = text.substr(0, at);
    text.remove_prefix(at == std::string_view::npos ? text.size() : at + 1);
    return taken;
}

std::optional<std::string> percent_decode(std::string_view text) {
    std::string decoded;
    for (size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            decoded += text[i];
            continue;
        }
        const std::string_view digits = text.substr(i + 1, 2);
        const auto byte = whole_number<uint8_t>(digits, 16);
        if (!byte || digits.size() != 2) return std::nullopt;
        decoded += static_cast<char>(*byte);
        i += 2;
    }
    return decoded;
}

std::optional<std::string_view> Request::header(std::string_view name) const {
    for (const auto& [key, value] : headers) {
        if (key == name) return value;
    }
    return std::nullopt;
}

std::optional<std::string> Request::parameter(std::string_view name) const {
    std::string_view rest = query;
    return take_parameter(rest, name);
}

std::optional<std::string> take_parameter(std::string_view& query, std::string_view name) {
    while (!query.empty()) {
        std::string_view pair = take_until(query, '&');
        if (take_until(pair, '=') != name) continue;
        std::string value(pair);
        std::ranges::replace(value, '+', ' ');
        return percent_decode(value);
    }
    return std::nullopt;
}

std::string Request::media_type() const {
    std::string_view type = header("content-type").value_or("");
    return ascii_lower(java_trim(take_until(type, ';')));
}

std::optional<std::string_view> Request::preferred(std::span<const std::string_view> types) const {
    const std::string accept = ascii_lower(header("accept").value_or(""));
    if (accept.empty()) return types.front();
    std::optional<std::string_view> best;
    Preference highest;
    for (const std::string_view type : types) {
        const Preference preference = preference_for(accept, type);
        if (preference.quality <= 0 || preference <= highest) continue;
        highest = preference;
        best = type;
    }
    return best;
}

Response make_response(int status, std::string_view body, std::string_view type) {
    return {.status = status, .type = type, .body = Buffer::copy_of(body)};
}

std::string response_head(const Response& response, bool keep_alive) {
    constexpr size_t kUsualHeadBytes = 160;
    std::string head;
    head.reserve(kUsualHeadBytes);
    head.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
    head.append(reason_phrase(response.status)).append("\r\nContent-Type: ").append(response.type);
    head.append("\r\nContent-Length: ").append(std::to_string(response.body.size())).append("\r\n");
    for (const auto& [name, value] : response.headers) {
        head.append(name).append(": ");
        for (const char c : value) head += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
        head += "\r\n";
    }
    head += keep_alive ? "Connection: keep-alive\r\n\r\n" : "Connection: close\r\n\r\n";
    return head;
}

}  // namespace ottla::http
