// SPDX-License-Identifier: Apache-2.0
// OAUTHBEARER (RFC 7628, KIP-255, KIP-768): a client shows a token that an issuer has signed (RFC 7519), and is whom it
// names. Whoever has the token is let in, so it belongs on connections that TLS protects.
//
//   client   n,,^Aauth=Bearer eyJhbGciOi...^A^A
//   server   nothing: he is in;  {"status":"invalid_token"}: the client answers ^A, and it ends
//
// A token has to be signed by a key of the issuer, be for this cluster (audience), be neither too old nor too young, and
// say who, when and until when. pure
#pragma once

#include "security/sasl.h"
#include "security/web_keys.h"

namespace ottla::security {

/// Of sasl.oauthbearer.* settings.
struct TokenRules {
    std::vector<std::string> audiences;  ///< one of them has to be the token's; none: any will do
    std::string issuer;                  ///< empty: any will do
    std::string user_claim = "sub";
    Duration clock_skew{};
    /// Tokens without a signature are taken instead of signed ones: for development.
    bool is_unsecured = false;
};

struct TokenUser {
    std::string name;
    WallTime valid_until;
};
/// sasl_authentication_failed says what is wrong with the token, which whoever has it can read in it.
Result<TokenUser> check_token(std::string_view token,
                              const WebKeys& keys,
                              const TokenRules& rules,
                              WallTime now);

/// When a token says that it ends, unverified; nothing for what is no JWT.
std::optional<WallTime> token_expiry(std::string_view token);

class BearerServer final : public SaslServer {
public:
    /// `keys` null: the issuer has not been reached yet. `rules` outlives the object.
    BearerServer(std::shared_ptr<const WebKeys> keys, const TokenRules& rules, WallTime now)
        : keys_(std::move(keys)), rules_(rules), now_(now) {}
    Result<std::string> step(std::string_view token) override;

private:
    const std::shared_ptr<const WebKeys> keys_;
    const TokenRules& rules_;
    const WallTime now_;
    std::optional<Error> refusal_;  // told in the second step
};

}  // namespace ottla::security
