// SPDX-License-Identifier: Apache-2.0
// GssapiSession: one side of a SASL GSSAPI authentication, by Cyrus SASL. Credentials are acquired for each session and
// handed to Cyrus, so every listener can have its own principal and a replaced keytab counts at once.
//
// Every call may block: a server reads its keytab and writes the replay cache, a client asks the KDC. Use a session
// from one thread at a time. Cyrus is initialized by the first use, with its GSSAPI plugin only.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/external_auth.h"

namespace ottla::io {

class GssapiSession {
public:
    enum class Side : uint8_t { server, client };
    /// `host`: of the server, for a client. Does not block.
    GssapiSession(Side side, KerberosLogin login, std::string host = {});
    ~GssapiSession();

    /// Acquires the credentials; the first `step` does it otherwise.
    Status open();
    Result<GssapiStep> step(std::string_view token);

private:
    struct Handles;
    const Side side_;
    const KerberosLogin login_;
    const std::string host_;
    const std::unique_ptr<Handles> handles_;
    bool is_started_ = false;
};

}  // namespace ottla::io
