// SPDX-License-Identifier: Apache-2.0
// Credentials: checks the password or OAuth token of an HTTP request by the same SASL exchange as on the node's
// listeners, and records the attempt. It keeps no secret. Belongs to shard 0; close it before it is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contracts/node_view.h"
#include "http/authentication.h"
#include "ottla/log.h"
#include "server/frontend.h"
#include "server/token_keys.h"

namespace ottla::web {

/// A failed login gets its response no sooner, so that guessing is slow.
inline constexpr Duration kLoginFailureDelay = std::chrono::milliseconds(300);

using Login = http::Sessions::Session;

struct LoginMethods {
    bool password = false;
    bool token = false;
};

/// Whether a listener of this node has SASL or asks for a client certificate, or one of another node has SASL.
bool requires_login(const broker::Services& services, const broker::NodeView& node_view);
/// The host names under which browsers may reach this node, besides IP addresses and localhost.
std::vector<std::string> known_hosts(const broker::NodeFacts& node);
/// False once the SCRAM credential that was used has changed. Like the next two, it works on any shard.
bool is_current(const broker::Services& services, const Login& login);
/// The user that the client certificate maps to on that HTTPS listener.
std::optional<std::string> certificate_user(const broker::NodeFacts& node,
                                            std::string_view listener,
                                            const http::Request& request);
std::string random_token(Runtime& runtime);

class Credentials {
public:
    struct Options {
        /// For the logs and the metrics.
        std::string_view name;
        /// The setting that says whose users may log in.
        ListKey listeners;
        Duration lifetime;
        LogLevel success_level;
    };

    Credentials(server::Frontend& frontend, const broker::NodeView& node_view, Options options)
        : frontend_(frontend),
          services_(frontend.services()),
          node_view_(node_view),
          options_(options) {}

    [[nodiscard]] LoginMethods methods(const http::Request& request) const;
    /// Nothing if no listener accepts the Authorization header.
    Task<std::optional<Login>> check(const http::Request& request);
    [[nodiscard]] bool is_closed() const { return is_closed_; }
    Task<> close();

private:
    struct Method {
        std::string listener;
        broker::ListenerProtectionPtr protection;
        std::string mechanism;
    };

    [[nodiscard]] std::vector<Method> methods_for(const http::Request& request) const;
    Task<Result<Login>> authenticate(const Method& method, const http::Request& request);
    server::TokenKeys* keys_of(const Method& method);
    void record(const http::Request& request,
                const std::string& user,
                const std::string& mechanism,
                bool allowed);

    server::Frontend& frontend_;
    const broker::Services& services_;
    const broker::NodeView& node_view_;
    const Options options_;
    bool is_closed_ = false;
    /// With the listener whose rules they refer to.
    std::vector<std::pair<broker::ListenerProtectionPtr, std::unique_ptr<server::TokenKeys>>>
        token_keys_;
};

}  // namespace ottla::web
