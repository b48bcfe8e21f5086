// SPDX-License-Identifier: Apache-2.0
// Decides which of its renewed stores a node takes (docs/adr/0320).
//
// Nodes get new files one at a time, so the stores in use stand for those of the other nodes.
// Invariants:
// - A store is refused only where nodes log in, and only if they could with the stores in use.
// - Every CRL is taken, also one in a trust store that is refused.
// - Once the certificate in use is expired or revoked, only the new trust store decides.
// pure
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ottla/types.h"
#include "security/key_store.h"
#include "security/principal_rules.h"

namespace ottla::security {

class RevocationLists;

/// What other nodes require of this node's certificate on one listener.
struct NodeLogin {
    /// They connect to it.
    bool as_server = false;
    /// They ask for it when this node connects.
    bool as_client = false;
    /// There is no other node yet, so both stores may be replaced at once.
    bool is_alone = false;
    /// The hosts that they verify it against.
    std::vector<std::string> hosts{};
    /// Its subject is the node's principal, and ssl.allow.dn.changes is false.
    bool keeps_subject = false;
    /// ssl.allow.san.changes is false.
    bool keeps_hosts = true;
    /// The certificates with which the node has joined the cluster. Their subject may always return.
    std::string first_certificates{};
    PrincipalRules principals{};
    /// Nothing unless an authorizer judges the certificate's principal.
    std::optional<std::set<std::string, std::less<>>> super_users{};

    [[nodiscard]] bool exists() const { return as_server || as_client; }
    [[nodiscard]] bool is_super_user(const std::string& subject) const;
};

struct Renewal {
    /// The stores to use from now on.
    TlsStores stores;
    /// Why the offered key store is not among them; empty if it is.
    std::string key_error{};
    std::string trust_error{};
};

/// `crls` has those of `in_use` and of `offered`. If only one store is taken, the other may be
/// acceptable in the next call.
Renewal judge_renewal(const TlsStores& in_use,
                      const TlsStores& offered,
                      const RevocationLists& crls,
                      const NodeLogin& login,
                      WallTime now);

/// Whether nodes that have the same stores can log in to each other, apart from expiry and CRLs.
Status check_node_login(const TlsStores& stores, const NodeLogin& login);

}  // namespace ottla::security
