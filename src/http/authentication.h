// SPDX-License-Identifier: Apache-2.0
// Authentication over HTTP: the credentials in a request, and the sessions of users who have logged in. Checking a
// password is the caller's job.
//
// A session's token travels in the Authorization header, not in a cookie. Browsers never attach it by themselves, so
// a cross-site request has none, and other ports of the same host do not receive it. pure
#pragma once

#include <map>
#include <optional>
#include <string>

#include "http/message.h"
#include "ottla/types.h"

namespace ottla::http {

struct BasicCredentials {
    std::string user;
    std::string password;
};

/// RFC 7617.
std::optional<BasicCredentials> basic_credentials(const Request& request);
/// RFC 6750.
std::optional<std::string> bearer_token(const Request& request);

class Sessions {
public:
    static constexpr size_t kMaxSessions = 1024;
    /// A user's oldest session ends first, so that one user cannot log the others out.
    static constexpr size_t kMaxSessionsPerUser = 32;

    struct Session {
        std::string user;
        /// Identifies the credential that was used, so that the caller can notice when it changes.
        std::string credential;
        Instant expires;
    };

    /// `token` is unpredictable. At a limit, the session that would expire first ends.
    void open(const std::string& token, Session session);
    /// Null if the token is unknown or has expired.
    [[nodiscard]] const Session* find(const std::string& token, Instant now) const;
    void close(const std::string& token) { by_token_.erase(token); }

private:
    std::map<std::string, Session> by_token_;
};

}  // namespace ottla::http
