// SPDX-License-Identifier: Apache-2.0
// TlsUse: one place where a node shows a certificate or trusts others, such as a listener or a
// mirror. A listener's incoming and outgoing connections are one use, and always have the same stores.
#pragma once

#include <string>
#include <vector>

#include "base/tls_profile.h"
#include "config/key_sources.h"
#include "config/node_facts.h"
#include "security/renewal.h"

namespace ottla::node {

struct TlsUse {
    enum class Kind : uint8_t { listener, mirror, mirror_registry };
    Kind kind = Kind::listener;
    /// Of the listener or the mirror.
    std::string name;
    /// The profiles by which the transport knows its connections. One of them may be null.
    TlsProfilePtr serving{};
    TlsProfilePtr connecting{};
    security::NodeLogin login{};
    /// It is certain that `login` matters, so stores that do not allow it get a warning.
    bool warns_of_login = false;
    /// The keys are in the cluster's metadata, and only a command can renew them.
    bool is_stored = false;

    /// For messages, as in "listener INTERNAL".
    [[nodiscard]] std::string owner() const;
    /// The listener whose prefix the settings may have; empty for a mirror.
    [[nodiscard]] std::string_view listener() const;
    [[nodiscard]] const TlsProfile& first_profile() const {
        return serving ? *serving : *connecting;
    }
    /// Whether any peer gets to see its certificate.
    [[nodiscard]] bool shows_certificate() const;
    [[nodiscard]] bool verifies_peers() const;
};

/// Those of the listeners, and of the node's own logins.
std::vector<TlsUse> listener_uses(const broker::NodeFacts& node, bool has_peers);
TlsUse mirror_use(std::string mirror, bool is_for_registry, TlsProfilePtr profile);

/// invalid_config if a CRL is required, and the node uses TLS without any.
Status check_crl_requirement(const broker::NodeFacts& node, const broker::KeySources& sources);

}  // namespace ottla::node
