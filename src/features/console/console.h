// SPDX-License-Identifier: Apache-2.0
// Console: the web console's HTTP routes (docs/CONSOLE.md, docs/adr/0120-the-console.md).
//
//   GET  /, /assets/NAME             the embedded page
//   POST /api/session                who the user is and what the console allows
//   POST /api/login, /api/logout
//   POST /api/calls/NAME[?node=ID]   runs a call (calls.h) here, or forwards it to that broker
//
// Invariant: every request passes `check_request`, and every call `check_call`, before anything is read. Only the
// instance on shard 0 serves.
#pragma once

#include "client/connections.h"
#include "features/console/calls.h"
#include "features/console/logins.h"
#include "http/router.h"

namespace ottla::console {

class Console final : public broker::Feature {
public:
    Console(const broker::Services& services, Calls& calls, const broker::NodeView& node_view);

    /// Adds nothing if the console is disabled.
    void add_routes(http::Router& router) override;
    void on_serving() override;
    Task<> close_routes() override;

private:
    Task<http::Response> serve_asset(http::Request request);
    Task<http::Response> serve_api(http::Request request);
    /// An error response if the request is for an unknown host, or needs TLS.
    [[nodiscard]] std::optional<http::Response> check_request(const http::Request& request) const;
    [[nodiscard]] Status check_call(const http::Request& request,
                                    Reach reach,
                                    bool is_authenticated) const;
    JsonTask respond(const http::Request& request);
    [[nodiscard]] std::string describe_session(const http::Request& request) const;
    JsonTask run_call(const http::Request& request);
    JsonTask forward(BrokerId node, broker::ConsoleCall call);

    Calls& calls_;
    const broker::Services& services_;
    const broker::NodeView& node_view_;
    Logins logins_;
    client::Connections peers_;
    size_t running_calls_ = 0;
};

}  // namespace ottla::console
