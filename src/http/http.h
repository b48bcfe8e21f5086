// SPDX-License-Identifier: Apache-2.0
// As much of HTTP/1.1 as probes and Prometheus need: requests without a body, answers that are whole. What is
// longer, or says that a body follows, is refused, and the connection ends there. pure
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace ottla::admin {

struct HttpRequest {
    std::string method;
    std::string path;  ///< without the query
    bool keeps_open = true;
};

struct HttpResponse {
    int status = 200;
    std::string body;
    std::string type = "text/plain; charset=utf-8";
};

/// Cuts requests out of what a client sends.
class HttpReader {
public:
    static constexpr size_t kMostBytes = 8192;  ///< of one request's head

    void feed(std::string_view bytes) { received_ += bytes; }
    /// Nothing: more has to come. A response: the last one that this client gets.
    std::expected<std::optional<HttpRequest>, HttpResponse> next();

private:
    std::string received_;
};

/// With its head; without its body for HEAD.
std::string to_bytes(const HttpResponse& response, const HttpRequest& request);

}  // namespace ottla::admin
