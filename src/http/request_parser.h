// SPDX-License-Identifier: Apache-2.0
// RequestParser: cuts requests out of the bytes of one connection, with Boost.Beast's parser. Bodies have a
// Content-Length or are chunked. It holds at most one head, one body and the bytes of one read.
//
// A request without a body may end its lines with a bare LF, as hand-written probes do. With a body that is rejected,
// because a proxy could disagree about where the request ends. pure
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace ottla::http {

class RequestParser {
public:
    static constexpr size_t kMaxHeadBytes = 8192;

    explicit RequestParser(size_t max_body_bytes, size_t max_head_bytes = kMaxHeadBytes);
    ~RequestParser();
    RequestParser(const RequestParser&) = delete;
    RequestParser& operator=(const RequestParser&) = delete;

    void append(std::string_view bytes) { received_ += bytes; }
    /// Nothing: more bytes are needed. A response: the error to send before closing the connection.
    std::expected<std::optional<Request>, Response> next();
    /// True once for a request that waits for "100 Continue" before it sends its body.
    bool take_continue();
    /// The size of the body that is arriving. A chunked one beyond `small` counts with the limit.
    [[nodiscard]] size_t expected_body_bytes(size_t small) const;
    /// The head of a request has arrived, and not all of its body.
    [[nodiscard]] bool is_in_body() const { return current_ != nullptr; }
    /// No part of a request has arrived.
    [[nodiscard]] bool is_idle() const { return received_.empty() && !current_; }

private:
    class BeastParser;
    /// False: the head is incomplete.
    std::expected<bool, Response> parse_head();

    const size_t max_body_bytes_;
    const size_t max_head_bytes_;
    std::string received_;
    std::unique_ptr<BeastParser> current_;  // from the end of a head to the end of its body
    bool expects_continue_ = false;
};

}  // namespace ottla::http
