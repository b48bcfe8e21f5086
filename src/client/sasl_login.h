// SPDX-License-Identifier: Apache-2.0
// SaslLogin: the client's side of one authentication, whatever the mechanism. It adds to the pure mechanisms of
// security/ what has to be waited for: an OAuth token from its issuer, a Kerberos ticket from the KDC.
//
// A shard keeps its token for three quarters of its lifetime, and to its end while the issuer cannot be reached.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/external_auth.h"
#include "ottla/ports.h"
#include "security/sasl.h"

namespace ottla::client {

class SaslLogin {
public:
    /// `identity` outlives the object.
    SaslLogin(Ports ports, const security::SaslIdentity& identity)
        : ports_(ports), identity_(identity) {}

    /// Obtains the credentials for that server, and returns the first token.
    Task<Result<std::string>> begin(std::string host, Instant deadline);
    /// The token that answers the server's; nothing when the authentication is complete.
    Task<Result<std::optional<std::string>>> answer(std::string token, Instant deadline);
    /// The server did not take the credentials: they are not used for much longer.
    void rejected();

private:
    Ports ports_;
    const security::SaslIdentity& identity_;
    std::unique_ptr<security::SaslClient> mechanism_;
    std::unique_ptr<GssapiExchange> gssapi_;
    bool is_gssapi_done_ = false;
};

}  // namespace ottla::client
