// SPDX-License-Identifier: Apache-2.0
// What certificates say, and whether a peer would accept them. Every `certificates` is PEM with
// the key's own certificate first. pure
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::security {

class RevocationLists;

struct Validity {
    WallTime from;
    WallTime until;

    [[nodiscard]] int64_t lifetime_seconds() const { return (until.value() - from.value()) / 1000; }
};

/// Nothing without a certificate.
std::optional<Validity> validity_of(std::string_view certificates);
/// As security/certificate_name.h writes it; empty without a certificate.
std::string subject_of(std::string_view certificates);
bool have_same_subject(std::string_view certificates, std::string_view others);
/// Its subject alternative names, each in DER.
std::set<std::string> alternative_names(std::string_view certificates);
/// Whether a client that verifies host names accepts it at this name or address.
bool is_valid_for_host(std::string_view certificates, const std::string& host);

struct ChainRules {
    bool as_server = false;
    bool as_client = false;
    /// Without a time, no certificate is too old or too young.
    std::optional<WallTime> now{};
    const RevocationLists* crls = nullptr;
};
/// Whether a peer accepts the chain. An empty `trusted` stands for the system's trust store.
Status verify_chain(std::string_view certificates,
                    std::string_view trusted,
                    const ChainRules& rules);

struct NamedValidity {
    std::string subject;
    Validity validity;
};

/// What health needs to know about a key store and a trust store. None of it depends on the time.
struct StoreSummary {
    /// Of the key's certificate.
    std::optional<NamedValidity> own;
    /// Of the intermediate CA that issued it, if the key store has that and it expires sooner.
    std::optional<NamedValidity> issuer;
    /// Of the trusted CA at which its chain ends.
    std::optional<NamedValidity> root;
    bool is_revoked = false;
    /// When the last certificate of the trust store expires.
    std::optional<WallTime> trusted_until;
    /// The subjects of the CAs in both stores that have signed none of the CRLs.
    std::set<std::string> without_crl;
};
StoreSummary summarize_stores(std::string_view certificates,
                              std::string_view trusted,
                              const RevocationLists& crls);

}  // namespace ottla::security
