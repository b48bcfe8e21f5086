// SPDX-License-Identifier: Apache-2.0
// Reads the input as the bytes of an HTTP connection, whole and one byte at a time. The requests that both ways
// accept must be the same, and every function that reads a request must return.
#include "http/authentication.h"
#include "http/origin.h"
#include "http/request_parser.h"
#include "ottla/check.h"
#include "tests/fuzz/fuzzers.h"

namespace ottla {

namespace {

std::vector<std::string> http_requests_in(std::string_view bytes, size_t step) {
    constexpr size_t kMaxBody = 64;
    const std::vector<std::string> names{"*.example.com"};
    http::RequestParser parser(kMaxBody);
    std::vector<std::string> found;
    for (size_t at = 0; at < bytes.size(); at += step) {
        parser.append(bytes.substr(at, step));
        auto next = parser.next();
        for (; next && *next; next = parser.next()) {
            const http::Request& request = **next;
            CHECK(request.body.size() <= kMaxBody, "a body is within its limit");
            CHECK(request.path.starts_with('/'), "the target is a path");
            (void)request.parameter("x");
            (void)request.media_type();
            (void)request.preferred({&http::kJson, 1});
            (void)http::percent_decode(request.path);
            (void)http::basic_credentials(request);
            (void)http::is_known_host(request, names);
            (void)http::is_same_origin(request, names);
            found.push_back(request.method + request.path + request.body);
        }
        if (!next) break;
    }
    return found;
}

}  // namespace

void fuzz_http_request(std::span<const std::byte> input) {
    const auto whole = http_requests_in(as_text(input), input.size() + 1);
    const auto in_pieces = http_requests_in(as_text(input), 1);
    for (size_t i = 0; i < std::min(whole.size(), in_pieces.size()); ++i) {
        CHECK(whole[i] == in_pieces[i], "a request does not depend on how its bytes arrive");
    }
}

}  // namespace ottla
