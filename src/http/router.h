// SPDX-License-Identifier: Apache-2.0
// Router: maps a method and a path to a member function of a feature.
//
//   router.add<&Registry::schema>(*this, "GET", "/schemas/ids/{}");
//
// `{}` matches one path segment. HEAD uses the GET route. Without a route, GET gets 404 and other methods 405. A body
// beyond the route's limit gets 413, or 400 if the route takes none. Routes are added before the server listens.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "http/handler.h"

namespace ottla::http {

/// The decoded segments of `path` that match the `{}` of `pattern`. Nothing if the path does not match.
std::optional<std::vector<std::string>> match_path(std::string_view pattern, std::string_view path);

class Router final : public Handler {
public:
    /// `Member` is a `Task<Response> (Owner::*)(Request)`. `owner` outlives the server.
    template <auto Member, class Owner>
    void add(Owner& owner, std::string_view method, std::string path, size_t max_body_bytes = 0) {
        const auto call = [](void* object, Request request) {
            return (static_cast<Owner*>(object)->*Member)(std::move(request));
        };
        routes_.push_back({method, std::move(path), max_body_bytes, &owner, call});
    }

    Task<Response> serve(Request request) override;
    /// The largest body that any route takes.
    [[nodiscard]] size_t max_body_bytes() const override;

private:
    struct Route {
        std::string_view method;
        std::string path;
        size_t max_body_bytes;
        void* owner;
        Task<Response> (*call)(void* owner, Request request);
    };
    std::vector<Route> routes_;
};

}  // namespace ottla::http
