// SPDX-License-Identifier: Apache-2.0
// Broker settings: OAuth bearer tokens.
#include "base/settings/oauth.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kOauthRows[] = {
    {kOttlaOauthbearerAllowUnsecured, boolean, "false", "", kStatic,
     "Whether an OAUTHBEARER listener without sasl.oauthbearer.jwks.endpoint.url accepts unsigned "
     "tokens, so that any client can authenticate as any user. For development only. Can be "
     "prefixed with listener.name.NAME."},
    {kSaslOauthbearerAllowUnverifiedAudience, boolean, "false", "", kStatic,
     "Whether tokens for any audience are accepted if sasl.oauthbearer.expected.audience is not "
     "set."},
    {kSaslOauthbearerAllowUnverifiedIssuer, boolean, "false", "", kStatic,
     "Whether tokens with any `iss` claim are accepted if sasl.oauthbearer.expected.issuer is not "
     "set. The signature is still verified."},
    {"sasl.oauthbearer.assertion.algorithm", string, "RS256", "", kStatic, {}},
    {"sasl.oauthbearer.assertion.claim.aud", string, kUnset, "", kStatic, {}},
    {"sasl.oauthbearer.assertion.claim.exp.seconds", int32, "300", "0..86400", kStatic, {}},
    {"sasl.oauthbearer.assertion.claim.iss", string, kUnset, "", kStatic, {}},
    {"sasl.oauthbearer.assertion.claim.jti.include", boolean, "false", "", kStatic, {}},
    {"sasl.oauthbearer.assertion.claim.nbf.seconds", int32, "60", "0..3600", kStatic, {}},
    {"sasl.oauthbearer.assertion.claim.sub", string, kUnset, "", kStatic, {}},
    {"sasl.oauthbearer.assertion.file", string, kUnset, "", kStatic, {}},
    {"sasl.oauthbearer.assertion.private.key.file", string, kUnset, "", kStatic, {}},
    {"sasl.oauthbearer.assertion.private.key.passphrase", password, kUnset, "", kStatic, {}},
    {"sasl.oauthbearer.assertion.template.file", string, kUnset, "", kStatic, {}},
    {kSaslOauthbearerClientCredentialsClientId, string, kUnset, "", kStatic,
     "This node's client id at the token endpoint; defaults to clientId of its login module."},
    {kSaslOauthbearerClientCredentialsClientSecret, password, kUnset, "", kStatic,
     "This node's client secret at the token endpoint; defaults to clientSecret of its login "
     "module."},
    {kSaslOauthbearerClockSkewSeconds, int32, "30", "", kStatic,
     "The allowed clock difference between the token issuer and the broker."},
    {kSaslOauthbearerExpectedAudience, list, "", "", kStatic,
     "The accepted audiences: the `aud` claim of a token must contain one of them."},
    {kSaslOauthbearerExpectedIssuer, string, kUnset, "", kStatic,
     "The value that the `iss` claim of a token must have."},
    {kSaslOauthbearerJwksEndpointRefreshMs, int64, "3600000", "", kStatic,
     "How often the issuer's keys are refreshed."},
    {kSaslOauthbearerJwksEndpointRetryBackoffMaxMs, int64, "10000", "", kStatic,
     "The maximum backoff between attempts to fetch the issuer's keys."},
    {kSaslOauthbearerJwksEndpointRetryBackoffMs, int64, "100", "", kStatic,
     "The backoff after a failed fetch of the issuer's keys. It doubles with each failure."},
    {kSaslOauthbearerJwksEndpointUrl, string, kUnset, "", kStatic,
     "The file, http or https URL of the key set (JWKS) that verifies OAUTHBEARER tokens."},
    {"sasl.oauthbearer.jwt.retriever.class",
     class_name,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
     "",
     kStatic,
     {}},
    {"sasl.oauthbearer.jwt.validator.class", class_name,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator", "", kStatic,
     "Only Kafka's built-in class is accepted, because Java plugins cannot be loaded."},
    {kSaslOauthbearerScope, string, kUnset, "", kStatic,
     "The scope that this node requests from the token endpoint."},
    {"sasl.oauthbearer.scope.claim.name", string, "scope", "", kStatic, {}},
    {kSaslOauthbearerSubClaimName, string, "sub", "", kStatic,
     "The token claim that contains the user name."},
    {kSaslOauthbearerTokenEndpointUrl, string, kUnset, "", kStatic,
     "Where this node gets the token with which it authenticates to other nodes: an http or https "
     "token endpoint, or a file URL."},
};

}  // namespace

std::span<const Setting> oauth_rows() { return kOauthRows; }

}  // namespace ottla::setting
