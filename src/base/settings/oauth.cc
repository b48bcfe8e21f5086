// SPDX-License-Identifier: Apache-2.0
// Broker settings: OAuth bearer tokens.
#include "base/settings/oauth.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kOauthRows[] = {
    {kOttlaOauthbearerAllowUnsecured, boolean, "false", "", kStatic,
     "An OAUTHBEARER listener without sasl.oauthbearer.jwks.endpoint.url takes unsigned "
     "tokens: "
     "anybody can be any user. For development. Also with listener.name.NAME. in front."},
    {kSaslOauthbearerAllowUnverifiedAudience, boolean, "false", "", kStatic,
     "Takes tokens that were made for anybody."},
    {kSaslOauthbearerAllowUnverifiedIssuer, boolean, "false", "", kStatic,
     "Takes tokens whoever says to have made them, as long as the keys fit."},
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
     "This node's name at the token endpoint; else clientId of its login module."},
    {kSaslOauthbearerClientCredentialsClientSecret, password, kUnset, "", kStatic,
     "This node's secret at the token endpoint; else clientSecret of its login module."},
    {kSaslOauthbearerClockSkewSeconds, int32, "30", "", kStatic,
     "How far the clocks of issuer and broker may be apart."},
    {kSaslOauthbearerExpectedAudience, list, "", "", kStatic,
     "For whom tokens have to be made: one of these."},
    {kSaslOauthbearerExpectedIssuer, string, kUnset, "", kStatic, "Who has to have made them."},
    {kSaslOauthbearerJwksEndpointRefreshMs, int64, "3600000", "", kStatic,
     "How often the issuer's keys are fetched again."},
    {kSaslOauthbearerJwksEndpointRetryBackoffMaxMs, int64, "10000", "", kStatic,
     "The longest wait between attempts to fetch the issuer's keys."},
    {kSaslOauthbearerJwksEndpointRetryBackoffMs, int64, "100", "", kStatic,
     "The wait after a failed fetch of the issuer's keys. It doubles with each failure."},
    {kSaslOauthbearerJwksEndpointUrl, string, kUnset, "", kStatic,
     "Where the keys are by which the issuer of OAUTHBEARER tokens signs them: file, http or "
     "https."},
    {"sasl.oauthbearer.jwt.retriever.class",
     class_name,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
     "",
     kStatic,
     {}},
    {"sasl.oauthbearer.jwt.validator.class", class_name,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator", "", kStatic,
     "Refused unless it names Kafka's own class: Java classes cannot run here."},
    {kSaslOauthbearerScope, string, kUnset, "", kStatic,
     "The scope that this node asks the token endpoint for."},
    {"sasl.oauthbearer.scope.claim.name", string, "scope", "", kStatic, {}},
    {kSaslOauthbearerSubClaimName, string, "sub", "", kStatic,
     "Where in a token the user's name stands."},
    {kSaslOauthbearerTokenEndpointUrl, string, kUnset, "", kStatic,
     "Where this node gets the token that it shows to other nodes: an issuer by http or https, "
     "or "
     "a file."},
};

}  // namespace

std::span<const Setting> oauth_rows() { return kOauthRows; }

}  // namespace ottla::setting
