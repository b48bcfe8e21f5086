// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in sasl.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr NumberKey kConnectionFailedAuthenticationDelayMs{
    "connection.failed.authentication.delay.ms"};
inline constexpr NumberKey kConnectionsMaxReauthMs{"connections.max.reauth.ms"};
inline constexpr NumberKey kDelegationTokenExpiryTimeMs{"delegation.token.expiry.time.ms"};
inline constexpr NumberKey kDelegationTokenMaxLifetimeMs{"delegation.token.max.lifetime.ms"};
inline constexpr TextKey kDelegationTokenSecretKey{"delegation.token.secret.key"};
inline constexpr TextKey kOttlaFirstUsers{"ottla.first.users"};
inline constexpr TextKey kOttlaJaasConfig{"ottla.jaas.config"};
inline constexpr TextKey kOttlaSaslauthdSocket{"ottla.saslauthd.socket"};
inline constexpr ListKey kSaslEnabledMechanisms{"sasl.enabled.mechanisms"};
inline constexpr ListKey kSaslKerberosPrincipalToLocalRules{
    "sasl.kerberos.principal.to.local.rules"};
inline constexpr TextKey kSaslKerberosServiceName{"sasl.kerberos.service.name"};
inline constexpr NumberKey kSaslServerMaxReceiveSize{"sasl.server.max.receive.size"};

}  // namespace ottla::setting
