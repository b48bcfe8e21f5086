// SPDX-License-Identifier: Apache-2.0
// Logins: who the user of a console request is. A password or an OAuth token is checked by the same SASL exchange as on
// the node's listeners, and is not kept. A client certificate needs no session.
//
// One login is checked at a time and a failure is held back, so guessing is slow and cannot keep the shard busy. A SCRAM
// user's sessions end when its credential changes. Belongs to shard 0; close it before it is destroyed.
#pragma once

#include <memory>
#include <vector>

#include "features/console/access.h"
#include "http/authentication.h"
#include "server/frontend.h"
#include "server/token_keys.h"

namespace ottla::console {

struct LoginMethods {
    bool password = false;
    bool token = false;
};

class Logins {
public:
    Logins(server::Frontend& frontend, const broker::NodeView& node_view);

    [[nodiscard]] LoginMethods methods(const http::Request& request) const;
    /// Checks the Authorization header and returns the token of a new session. Errors: sasl_authentication_failed, and
    /// throttling_quota_exceeded if too many logins wait.
    Task<Result<std::string>> log_in(const http::Request& request);
    void log_out(const http::Request& request);
    /// Without "User:". Nothing if the request has neither a valid session nor a client certificate.
    [[nodiscard]] std::optional<std::string> user_of(const http::Request& request) const;
    Task<> close();

private:
    struct Method {
        std::string listener;
        broker::ListenerProtectionPtr protection;
        std::string mechanism;
    };

    [[nodiscard]] std::vector<Method> methods_for(const http::Request& request) const;
    Task<Result<http::Sessions::Session>> authenticate(const Method& method,
                                                       const http::Request& request);
    server::TokenKeys* keys_of(const Method& method);
    /// The mechanism, and for SCRAM the user's stored key.
    [[nodiscard]] std::string credential_of(const std::string& user,
                                            const std::string& mechanism) const;
    void record(const http::Request& request,
                const std::string& user,
                const std::string& mechanism,
                bool allowed);
    std::string random_token();

    server::Frontend& frontend_;
    const broker::Services& services_;
    const broker::NodeView& node_view_;
    http::Sessions sessions_;
    Budget lock_;
    size_t waiting_ = 0;
    bool is_closed_ = false;
    /// With the listener whose rules they refer to.
    std::vector<std::pair<broker::ListenerProtectionPtr, std::unique_ptr<server::TokenKeys>>>
        token_keys_;
};

}  // namespace ottla::console
