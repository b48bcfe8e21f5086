// SPDX-License-Identifier: Apache-2.0
// The client's side of OAUTHBEARER: where its token comes from, and the messages to the issuer (the client credentials
// grant of RFC 6749, KIP-768) and to the broker (RFC 7628). client/sasl_login.h does the fetching. pure
#pragma once

#include <array>
#include <map>
#include <optional>

#include "base/aws_identity.h"
#include "security/sasl.h"

namespace ottla::security {

enum class UrlScheme : uint8_t { file, http, https, other };
UrlScheme scheme_of(std::string_view url);
/// Of file:/path or file:///path.
std::string path_of_file_url(std::string_view url);

struct AccessToken {
    std::string text;
    WallTime expires{0};
    WallTime refresh_at{0};
};

struct BearerLogin {
    /// http or https: the issuer's token endpoint. file: the token itself. Empty: an unsecured token is made up.
    std::string url;
    std::string client_id;
    std::string client_secret;
    std::string scope;
    std::map<std::string, std::string> unsecured_claims;
    std::map<std::string, std::string> extensions;  ///< KIP-342
    std::map<std::string, std::string> tls_options;  ///< `ssl.*`, for an https issuer
    /// Instead of an issuer: the login of Amazon MSK, also with its own mechanism.
    std::optional<AwsIdentity> aws;

    /// Kept between connections. Each shard touches only its own entry.
    std::array<AccessToken, 64> token_by_shard;
};

/// The value of the Authorization header and the form of a request to the token endpoint.
std::string token_authorization(const BearerLogin& login);
std::string token_form(const BearerLogin& login);
/// malformed unless it has a token; the error never quotes it.
Result<AccessToken> parse_token_response(std::string_view body, WallTime now);
Result<AccessToken> parse_token_file(std::string_view content);
AccessToken unsecured_token(const BearerLogin& login, WallTime now);

class BearerClient final : public SaslClient {
public:
    BearerClient(const BearerLogin& login, std::string_view token);
    Result<std::string> step(std::string_view token) override;
    [[nodiscard]] bool is_done() const override { return is_done_; }

private:
    std::string greeting_;  // empty once it is sent
    bool is_rejected_ = false;
    bool is_done_ = false;
};

}  // namespace ottla::security
