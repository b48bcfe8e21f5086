// SPDX-License-Identifier: Apache-2.0
// Logins: who the user of a console request is. A password or an OAuth token is checked by the same SASL exchange as on
// the node's listeners, and is not kept. A client certificate needs no session.
//
// One login is checked at a time and a failure is held back, so guessing is slow and cannot keep the shard busy. A SCRAM
// user's sessions end when its credential changes. Belongs to shard 0; close it before it is destroyed.
#pragma once

#include <optional>
#include <string>

#include "web/credentials.h"

namespace ottla::console {

class Logins {
public:
    Logins(server::Frontend& frontend, const broker::NodeView& node_view);

    [[nodiscard]] web::LoginMethods methods(const http::Request& request) const {
        return credentials_.methods(request);
    }
    /// Checks the Authorization header and returns the token of a new session. Errors: sasl_authentication_failed, and
    /// throttling_quota_exceeded if too many logins wait.
    Task<Result<std::string>> log_in(const http::Request& request);
    void log_out(const http::Request& request);
    /// Without "User:". A request with a token has the user of that session, and nobody once it has ended. Only one
    /// without a token has the user of its client certificate.
    [[nodiscard]] std::optional<std::string> user_of(const http::Request& request) const;
    [[nodiscard]] std::optional<std::string> certificate_user(const http::Request& request) const;
    Task<> close() { return credentials_.close(); }

private:
    server::Frontend& frontend_;
    web::Credentials credentials_;
    http::Sessions sessions_;
    Budget lock_;
    size_t waiting_ = 0;
};

}  // namespace ottla::console
