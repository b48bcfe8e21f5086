// SPDX-License-Identifier: Apache-2.0
#include "client/web_page.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/numbers.h"

namespace ottla::client {

namespace {

constexpr size_t kMostBytes = 1024UZ * 1024;
constexpr std::string_view kLineEnd = "\r\n";

std::unexpected<Error> bad(std::string_view why) {
    return fail(ErrorCode::malformed, fmt::format("the answer makes no sense: {}", why));
}

bool same_letters(std::string_view a, std::string_view b) {
    const auto small = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
    return std::ranges::equal(a, b, {}, small, small);
}

/// Of a head, without the blanks around it; nothing without such a line.
std::optional<std::string_view> header(std::string_view head, std::string_view name) {
    while (!head.empty()) {
        const size_t end = std::min(head.find(kLineEnd), head.size());
        const std::string_view line = head.substr(0, end);
        head.remove_prefix(std::min(end + kLineEnd.size(), head.size()));
        const size_t colon = line.find(':');
        if (colon == std::string_view::npos || !same_letters(line.substr(0, colon), name)) continue;
        std::string_view value = line.substr(colon + 1);
        value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
        return value.substr(0, value.find_last_not_of(" \t") + 1);
    }
    return std::nullopt;
}

Result<std::optional<std::string>> joined_chunks(std::string_view rest) {
    std::string body;
    while (true) {
        const size_t line = rest.find(kLineEnd);
        if (line == std::string_view::npos) return std::nullopt;
        const std::string_view digits = rest.substr(0, std::min(rest.find(';'), line));
        const auto size = whole_number<size_t>(digits, 16);
        if (!size || *size > kMostBytes) return bad("the size of a chunk");
        rest.remove_prefix(line + kLineEnd.size());
        if (*size == 0) return body;
        if (rest.size() < *size + kLineEnd.size()) return std::nullopt;
        body += rest.substr(0, *size);
        rest.remove_prefix(*size + kLineEnd.size());
    }
}

std::string request_of(const WebAddress& address, const std::optional<WebForm>& form) {
    // Issuers make the `iss` of their tokens of this header.
    std::string host = to_string(address.endpoint);
    if (address.endpoint.port == (address.is_secret ? 443 : 80)) host.resize(host.rfind(':'));
    const std::string head =
        fmt::format("{} HTTP/1.1\r\nHost: {}\r\nAccept: application/json\r\nConnection: close\r\n",
                    address.path, host);
    if (!form) return fmt::format("GET {}\r\n", head);
    return fmt::format(
        "POST {}Authorization: {}\r\nContent-Type: application/x-www-form-urlencoded\r\n"
        "Content-Length: {}\r\n\r\n{}",
        head, form->authorization, form->body.size(), form->body);
}

}  // namespace

Result<WebAddress> parse_web_address(std::string_view url) {
    WebAddress address;
    address.is_secret = url.starts_with("https://");
    if (!address.is_secret && !url.starts_with("http://")) {
        return fail(ErrorCode::invalid_config,
                    fmt::format("{}: must begin with http:// or https://", url));
    }
    std::string_view rest = url.substr(url.find("//") + 2);
    const size_t slash = std::min(rest.find('/'), rest.size());
    std::string_view host = rest.substr(0, slash);
    address.path = slash == rest.size() ? "/" : std::string(rest.substr(slash));
    const size_t colon = host.find(':', host.starts_with('[') ? host.find(']') : 0);
    address.endpoint.port = address.is_secret ? 443 : 80;
    if (colon != std::string_view::npos) {
        const auto port = whole_number<uint16_t>(host.substr(colon + 1));
        if (!port)
            return fail(ErrorCode::invalid_config, fmt::format("{}: its port is no number", url));
        address.endpoint.port = *port;
        host = host.substr(0, colon);
    }
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    if (host.empty())
        return fail(ErrorCode::invalid_config, fmt::format("{}: it names no host", url));
    address.endpoint.host = host;
    return address;
}

Result<std::optional<std::string>> body_of(std::string_view received, bool ended) {
    constexpr std::string_view kBlankLine = "\r\n\r\n";
    const size_t end = received.find(kBlankLine);
    if (end == std::string_view::npos) {
        if (ended || received.size() > kMostBytes) return bad("it has no head");
        return std::nullopt;
    }
    const std::string_view head = received.substr(0, end);
    const std::string_view rest = received.substr(end + kBlankLine.size());
    if (!head.starts_with("HTTP/1.")) return bad("it is no HTTP");
    const std::string_view status = head.substr(std::min(head.find(' ') + 1, head.size()), 3);
    if (status != "200") {
        return fail(ErrorCode::unknown_server_error, fmt::format("the server answers {}", status));
    }
    if (header(head, "transfer-encoding")) {
        TRY(auto body, joined_chunks(rest));
        if (!body && ended) return bad("it ends too early");
        return body;
    }
    if (const auto length = header(head, "content-length")) {
        const auto size = whole_number<size_t>(*length);
        if (!size || *size > kMostBytes) return bad("its length");
        if (rest.size() >= *size) return std::string(rest.substr(0, *size));
        if (ended) return bad("it ends too early");
        return std::nullopt;
    }
    if (!ended) return std::nullopt;
    return std::string(rest);
}

Task<Result<std::string>> fetch_page(Ports ports,
                                     std::string url,
                                     TlsProfilePtr tls,
                                     Instant deadline,
                                     std::optional<WebForm> form) {
    CO_TRY(const WebAddress address, parse_web_address(url));
    auto connecting = ports.transport.connect(address.endpoint, deadline,
                                              address.is_secret ? std::move(tls) : nullptr);
    CO_TRY(const std::unique_ptr<Stream> stream, co_await std::move(connecting));
    const std::string request = request_of(address, form);
    auto writing = stream->write(Chain(Buffer::copy_of(request)));
    const Status written = co_await with_deadline(ports.runtime, writing, deadline);
    Result<std::optional<std::string>> body = std::optional<std::string>();
    if (!written) body = std::unexpected(written.error());
    std::string received;
    while (body && !*body) {
        auto reading = stream->read();
        const Result<Buffer> bytes = co_await with_deadline(ports.runtime, reading, deadline);
        const bool ended = !bytes && bytes.error().code == ErrorCode::end_of_stream;
        if (bytes) received += as_text(bytes->span());
        if (bytes || ended) {
            body = received.size() > kMostBytes ? bad("it is too long") : body_of(received, ended);
        } else {
            body = std::unexpected(bytes.error());
        }
    }
    stream->close();
    if (!body) co_return std::unexpected(body.error());
    co_return **std::move(body);
}

}  // namespace ottla::client
