// SPDX-License-Identifier: Apache-2.0
#include "http/router.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::http {

std::optional<std::vector<std::string>> match_path(std::string_view pattern,
                                                   std::string_view path) {
    if (std::ranges::count(pattern, '/') != std::ranges::count(path, '/')) return std::nullopt;
    std::vector<std::string> captures;
    while (!pattern.empty() || !path.empty()) {
        const std::string_view expected = take_until(pattern, '/');
        const std::string_view segment = take_until(path, '/');
        if (expected != "{}") {
            if (segment != expected) return std::nullopt;
            continue;
        }
        std::optional<std::string> decoded = percent_decode(segment);
        if (!decoded || decoded->empty()) return std::nullopt;
        captures.push_back(*std::move(decoded));
    }
    return captures;
}

size_t Router::max_body_bytes() const {
    size_t largest = 0;
    for (const Route& route : routes_) largest = std::max(largest, route.max_body_bytes);
    return largest;
}

Task<Response> Router::serve(Request request) {
    const std::string method = request.method == "HEAD" ? "GET" : request.method;
    std::string allowed;
    for (const Route& route : routes_) {
        auto captures = match_path(route.path, request.path);
        if (!captures) continue;
        if (route.method != method) {
            allowed.append(allowed.empty() ? "" : ", ");
            allowed.append(route.method == "GET" ? "GET, HEAD" : route.method);
            continue;
        }
        if (request.body.size() > route.max_body_bytes) {
            co_return route.max_body_bytes == 0
                ? make_response(400, "a request body is not allowed\n")
                : make_response(413, "the request body is too large\n");
        }
        request.captures = *std::move(captures);
        auto handling = route.call(route.owner, std::move(request));
        co_return co_await std::move(handling);
    }
    if (allowed.empty() && method == "GET") co_return make_response(404, "not found\n");
    if (allowed.empty()) allowed = "GET, HEAD";
    Response response = make_response(405, fmt::format("allowed methods: {}\n", allowed));
    response.headers.emplace_back("Allow", allowed);
    co_return response;
}

}  // namespace ottla::http
