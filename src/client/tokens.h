// SPDX-License-Identifier: Apache-2.0
// Delegation tokens (KIP-48), as their owners and renewers manage them. Principals are "Type:name"; periods are
// milliseconds, and -1 is the cluster's default, or for `expire` at once.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/client.h"

namespace ottla::client {

struct DelegationToken {
    std::string id;
    std::string hmac;  ///< base64: the password of the token's holder
    std::string owner;
    std::string requester;
    std::vector<std::string> renewers;
    WallTime issued;
    WallTime expires;
    WallTime max_expires;
};

struct NewToken {
    std::optional<std::string> owner;  ///< nothing: who asks
    std::vector<std::string> renewers;
    int64_t max_lifetime_ms = -1;
};

class DelegationTokens {
public:
    explicit DelegationTokens(Client& client) : client_(client) {}

    Task<Result<DelegationToken>> create(NewToken wanted, Instant deadline);
    /// Without owners: all that the caller may see.
    Task<Result<std::vector<DelegationToken>>> list(std::vector<std::string> owners,
                                                    Instant deadline);
    /// Both return the new expiry.
    Task<Result<WallTime>> renew(std::string hmac, int64_t period_ms, Instant deadline);
    Task<Result<WallTime>> expire(std::string hmac, int64_t period_ms, Instant deadline);

private:
    Client& client_;
};

}  // namespace ottla::client
