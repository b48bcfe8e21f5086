// SPDX-License-Identifier: Apache-2.0
// ExternalAuth: authentication that needs system libraries and daemons: Kerberos, saslauthd and OAuth issuers.
// Their calls block, so src/io runs them on threads of their own (docs/adr/0082). One object serves all shards; the
// simulator has none.
//
// Errors: sasl_authentication_failed when credentials were rejected, any other code when they could not be checked.
// Details are for the operator, not for an unauthenticated peer.
#pragma once

#include <memory>
#include <string>

#include "base/aws_identity.h"
#include "base/kerberos_login.h"
#include "base/web_request.h"
#include "ottla/runtime.h"
#include "ottla/sync.h"

namespace ottla {

struct GssapiStep {
    std::string token;  ///< for the peer; a client sends it even when it is done
    bool is_done = false;
    /// When a server is done: the client's principal with its realm, and the default realm of krb5.conf.
    std::string principal;
    std::string default_realm;
};

/// One side of one SASL GSSAPI authentication (RFC 4752), without a security layer. Belongs to one shard.
class GssapiExchange {
public:
    virtual ~GssapiExchange() = default;
    /// One call at a time, none after an error. A client begins with an empty token.
    virtual Task<Result<GssapiStep>> step(std::string token, Instant deadline) = 0;
};

struct PasswordCheck {
    std::string socket;  ///< of saslauthd
    std::string user;
    std::string password;
};

class ExternalAuth {
public:
    /// invalid_config unless clients can be accepted with this login. Reads files: call it before the shards run.
    virtual Status check_acceptor(const KerberosLogin& login) = 0;
    virtual std::unique_ptr<GssapiExchange> accept(ShardIndex shard, KerberosLogin login) = 0;
    /// To the principal `login.service`/`host`.
    virtual std::unique_ptr<GssapiExchange> initiate(ShardIndex shard,
                                                     KerberosLogin login,
                                                     std::string host) = 0;
    virtual Task<Status> check_password(ShardIndex shard,
                                        PasswordCheck check,
                                        Instant deadline) = 0;
    /// The body of a response with status 200. It fails at once when `stop`, if given, is notified.
    virtual Task<Result<std::string>> fetch(ShardIndex shard,
                                            WebRequest request,
                                            Instant deadline,
                                            Event* stop) = 0;
    /// Current keys of that identity. Only a broker has them, for its mirrors.
    virtual Task<Result<AwsKeys>> aws_keys(ShardIndex /*shard*/,
                                           AwsIdentity /*identity*/,
                                           Instant /*deadline*/) {
        co_return fail(ErrorCode::invalid_config, "only a mirror can log in with AWS IAM");
    }

protected:
    ~ExternalAuth() = default;
};

}  // namespace ottla
