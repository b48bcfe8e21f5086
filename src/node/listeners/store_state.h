// SPDX-License-Identifier: Apache-2.0
// StoreState: the stores of one TlsUse, as they are in use and as their files have them. A state is
// never changed, so a worker thread can compute the next one while the shard reads it. The functions
// here do no I/O, but they parse keys and CRLs, which takes too long for a shard.
//
// Invariant: the key store, the trust store and each CRL file are independent. One that is unreadable
// or refused keeps its last content, and does not hold back the others. While a CRL file has never been
// read, no peer is trusted.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/listeners/tls_use.h"
#include "ottla/buffer.h"
#include "security/certificate_checks.h"

namespace ottla::node {

struct StoreState;
using StoreStatePtr = std::shared_ptr<const StoreState>;

struct StoreState {
    security::TlsStores in_use;
    /// The last readable content of each store.
    security::TlsStores offered;
    /// Of the settings and files that `offered` and `errors` come from; nothing until they were read.
    std::optional<size_t> fingerprint{};
    /// Why a store cannot be used, a sentence each.
    std::vector<std::string> errors{};
    /// The last readable content of each file in ssl.crl.location, as PEM.
    std::map<std::string, std::string> crl_files{};
    bool has_read_trust_store = false;
    /// Why a file with CRLs has never been read; empty if all have.
    std::string unread_crl{};
    /// The CRLs whose revocations a later file has undone, as PEM.
    std::string undone_crls{};
    /// Their issuers, and when they expire.
    std::vector<std::pair<std::string, WallTime>> undone_expiries{};
    /// The key store has a CRL that is in no other file.
    bool has_misplaced_crl = false;
    /// Why `offered` is not in use.
    std::vector<std::string> rejections{};
    /// The CRLs of both, while there are rejections to judge again.
    std::shared_ptr<const security::RevocationLists> crls{};
    /// What has changed in `in_use` since the previous state, such as "key store".
    std::vector<std::string_view> reloaded{};

    // The rest describes `in_use`.
    security::StoreSummary summary{};
    /// When the newest CRL of each issuer expires.
    std::vector<std::pair<std::string, WallTime>> crl_expiries{};
    /// Why nodes cannot log in; empty if they can.
    std::string login_problem{};

    /// The certificate in the key store that expires first; null without a key.
    [[nodiscard]] const security::NamedValidity* shortest_lived() const;
    /// Whether its certificate is outside its validity period.
    [[nodiscard]] bool is_out_of_date(WallTime now) const;
};

/// The settings of a use, and those of the files that they name which could be read.
struct StoreInput {
    Settings settings;
    std::map<std::string, Buffer> files{};
    /// Why values from config providers are the previous ones, a sentence each.
    std::vector<std::string> provider_errors{};
    /// See broker::KeySources.
    bool requires_crl = false;

    [[nodiscard]] broker::KeyFiles key_files() const;
};

StoreStatePtr first_state(const TlsUse& use);
/// Hands the stores that are acceptable to `renewal`. It returns `before` if nothing has changed.
StoreStatePtr reload_stores(const TlsUse& use,
                            StoreStatePtr before,
                            const StoreInput& input,
                            bool may_refuse,
                            KeyRenewal& renewal,
                            WallTime now);

/// Which stores a dynamic change is about.
struct StoreChange {
    bool of_key = false;
    bool of_trust = false;
    bool of_crls = false;
};
StoreChange store_change(const TlsUse& use, const Settings& current, const Settings& proposed);
/// Kafka's rules for a dynamic change, and those of `reload_stores`. `renewal` may be null.
Status check_store_change(const TlsUse& use,
                          const StoreState& state,
                          const StoreInput& proposed,
                          StoreChange change,
                          const KeyRenewal* renewal,
                          WallTime now);

/// The first profile of a use, with other stores.
TlsProfile with_stores(const TlsProfile& profile, const security::TlsStores& stores);

}  // namespace ottla::node
