// SPDX-License-Identifier: Apache-2.0
// TokenKeys: the keys by which a listener's issuer signs its tokens (sasl.oauthbearer.jwks.endpoint.url), on one shard.
// Fetched when the shard begins to serve, every so often, and soon after a token came that none of them fits: issuers
// change their keys. What was fetched last counts until something newer is there. Until the first fetch has succeeded,
// logins wait: clients take a rejected token for a permanent error.
#pragma once

#include <memory>
#include <string>

#include "config/listener_protection.h"
#include "ottla/sync.h"
#include "shard/services.h"

namespace ottla::server {

class TokenKeys {
public:
    TokenKeys(const broker::Services& services,
              std::string listener,
              const broker::BearerRules& rules);
    void start() { runtime_.spawn(watch()); }
    Task<> stop();

    /// Null: none yet.
    [[nodiscard]] const std::shared_ptr<const security::WebKeys>& current() const { return keys_; }
    /// Fails if there are still none after a while, or the listener stops.
    Task<Status> wait_for_first();
    /// A token was refused: the issuer may have new ones.
    void doubt();

private:
    Task<> watch();
    Task<Status> fetch();
    Task<> rest(Duration span, bool wakes);

    Runtime& runtime_;
    FileSystem& files_;
    Transport& transport_;
    Logger& log_;
    ExternalAuth* const external_auth_;
    const std::string listener_;
    const broker::BearerRules& rules_;
    std::shared_ptr<const security::WebKeys> keys_;
    bool in_doubt_ = false;
    bool stopping_ = false;
    Event changed_;
    Event stops_;
    Gate inside_;
};

}  // namespace ottla::server
