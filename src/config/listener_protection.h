// SPDX-License-Identifier: Apache-2.0
// What protects a listener, as the configuration says it: its protocol (listener.security.protocol.map), the SASL
// mechanisms with the users that stand in the configuration, and what its certificates say about principals. Key stores
// are files, and read when the node starts (node/listeners/certificates.h).
// pure
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "ottla/settings.h"
#include "security/bearer.h"
#include "security/plain.h"
#include "security/principal_rules.h"

namespace ottla {
class TlsProfile;
}

namespace ottla::broker {

/// Of OAUTHBEARER.
struct BearerRules {
    security::TokenRules tokens;
    std::string keys_url;  ///< file, http or https; empty for unsecured tokens
    Duration keys_refresh{};
    /// After a failed fetch; it doubles up to the max.
    Duration retry_backoff{};
    Duration max_retry_backoff{};
    /// The `ssl.*` options of the login module, for an https issuer.
    std::map<std::string, std::string> tls_options;
};

/// Of GSSAPI.
struct GssapiRules {
    KerberosLogin login;
    security::KerberosRules names;
};

struct SaslRules {
    /// Those that are offered, in the order of the configuration.
    std::vector<std::string> mechanisms;
    security::PlainUsers plain_users;
    /// Where the passwords of other PLAIN users are checked; empty: there are none.
    std::string saslauthd_socket;
    std::optional<BearerRules> bearer;
    std::optional<GssapiRules> gssapi;
    /// By mechanism: after so long a client proves itself again (KIP-368); zero: never.
    std::map<std::string, Duration, std::less<>> sessions;
    /// Before a wrong credential is answered.
    Duration failure_delay{};
    size_t max_token_bytes = 0;
};

struct ListenerProtection {
    metadata::SecurityProtocol protocol = metadata::SecurityProtocol::plaintext;
    SaslRules sasl;
    security::PrincipalRules principals;
    /// Null until the key stores are read, and without TLS.
    std::shared_ptr<const TlsProfile> tls;

    [[nodiscard]] bool has_tls() const {
        return protocol == metadata::SecurityProtocol::ssl ||
               protocol == metadata::SecurityProtocol::sasl_ssl;
    }
    [[nodiscard]] bool has_sasl() const {
        return protocol == metadata::SecurityProtocol::sasl_plaintext ||
               protocol == metadata::SecurityProtocol::sasl_ssl;
    }
};
using ListenerProtectionPtr = std::shared_ptr<const ListenerProtection>;

/// By listener.security.protocol.map, else by its own name; capitals make no difference. invalid_config for a
/// protocol that does not exist.
Result<metadata::SecurityProtocol> protocol_of(const Settings& settings, std::string_view listener);
std::string_view name_of(metadata::SecurityProtocol protocol);

/// invalid_config names the setting that is missing or that this version does not serve.
Result<ListenerProtection> protection_of(const Settings& settings, std::string_view listener);

/// How this node proves who it is at such a listener of another one: `mechanism` is one of
/// sasl.mechanism.inter.broker.protocol and sasl.mechanism.controller.protocol.
Result<security::SaslIdentity> own_identity(const Settings& settings,
                                            std::string_view listener,
                                            std::string_view mechanism);

}  // namespace ottla::broker
