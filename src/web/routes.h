// SPDX-License-Identifier: Apache-2.0
// Finds the row for a request in a table of routes.
// pure
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "http/router.h"
#include "web/api_error.h"

namespace ottla::web {

/// A `Route` has a `method` and a `path` for http::match_path.
template <class Route>
ApiResult<const Route*> find_route(std::span<const Route> routes,
                                   std::string_view method,
                                   std::string_view path,
                                   std::vector<std::string>& captures) {
    bool is_known_path = false;
    for (const Route& route : routes) {
        auto matched = http::match_path(route.path, path);
        is_known_path = is_known_path || matched;
        if (!matched || route.method != method) continue;
        captures = *std::move(matched);
        return &route;
    }
    return is_known_path ? api_error(405, "HTTP 405 Method Not Allowed")
                         : api_error(404, "HTTP 404 Not Found");
}

}  // namespace ottla::web
