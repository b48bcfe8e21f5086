// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in oauth.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kOttlaOauthbearerAllowUnsecured{"ottla.oauthbearer.allow.unsecured"};
inline constexpr FlagKey kSaslOauthbearerAllowUnverifiedAudience{
    "sasl.oauthbearer.allow.unverified.audience"};
inline constexpr FlagKey kSaslOauthbearerAllowUnverifiedIssuer{
    "sasl.oauthbearer.allow.unverified.issuer"};
inline constexpr TextKey kSaslOauthbearerClientCredentialsClientId{
    "sasl.oauthbearer.client.credentials.client.id"};
inline constexpr TextKey kSaslOauthbearerClientCredentialsClientSecret{
    "sasl.oauthbearer.client.credentials.client.secret"};
inline constexpr NumberKey kSaslOauthbearerClockSkewSeconds{"sasl.oauthbearer.clock.skew.seconds"};
inline constexpr ListKey kSaslOauthbearerExpectedAudience{"sasl.oauthbearer.expected.audience"};
inline constexpr TextKey kSaslOauthbearerExpectedIssuer{"sasl.oauthbearer.expected.issuer"};
inline constexpr NumberKey kSaslOauthbearerJwksEndpointRefreshMs{
    "sasl.oauthbearer.jwks.endpoint.refresh.ms"};
inline constexpr NumberKey kSaslOauthbearerJwksEndpointRetryBackoffMaxMs{
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"};
inline constexpr NumberKey kSaslOauthbearerJwksEndpointRetryBackoffMs{
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"};
inline constexpr TextKey kSaslOauthbearerJwksEndpointUrl{"sasl.oauthbearer.jwks.endpoint.url"};
inline constexpr TextKey kSaslOauthbearerScope{"sasl.oauthbearer.scope"};
inline constexpr TextKey kSaslOauthbearerSubClaimName{"sasl.oauthbearer.sub.claim.name"};
inline constexpr TextKey kSaslOauthbearerTokenEndpointUrl{"sasl.oauthbearer.token.endpoint.url"};

}  // namespace ottla::setting
