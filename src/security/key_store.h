// SPDX-License-Identifier: Apache-2.0
// Key stores as operators have them: PEM, PKCS12, and Java's own JKS and JCEKS, told apart by their content,
// because today's keytool writes PKCS12 into `.jks` files too. What comes out is PEM, for base/tls_profile.h.
//
// JKS (numbers big-endian; text has a length of two bytes):
//
//   feedfeed  version  count  { tag alias time entry }...  SHA-1(password, "Mighty Aphrodite", all before)
//   tag 1     length, key under Sun's own cipher; count of certificates, each: type, length, DER
//   tag 2     a certificate that is trusted
//
// Errors: invalid_config with a reason that fits behind a file's name. Wrong passwords are told from damage only where the
// format can. pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::security {

struct OwnKey {
    std::string certificates;  ///< PEM, our own first
    std::string key;           ///< PEM, not encrypted
    bool operator==(const OwnKey&) const = default;
};

/// Both are PEM.
struct TrustStore {
    std::string certificates;
    std::string crls;
    bool operator==(const TrustStore&) const = default;
};

/// All that one side of TLS takes from files.
struct TlsStores {
    OwnKey own{};
    TrustStore trust{};
    /// PEM, from files of their own.
    std::string crls{};

    [[nodiscard]] std::string all_crls() const { return trust.crls + crls; }
    bool operator==(const TlsStores&) const = default;
};

struct StorePasswords {
    std::string store;
    std::string key;  ///< empty: that of the store
};

/// The private key of a store, with its certificates. Of several, the one that Kafka would use.
Result<OwnKey> read_own_key(std::string_view store, const StorePasswords& passwords);
/// The certificates that a store says to trust, and that of its own key, as Java does; PEM.
Result<std::string> read_trusted(std::string_view store, const std::string& password);
/// The same, with the CRLs that a PEM store has.
Result<TrustStore> read_trust_store(std::string_view store, const std::string& password);
/// A file with at least one CRL, in PEM or DER. The result is PEM.
Result<std::string> read_crls(std::string_view file);
/// `key` is OwnKey::key.
bool is_dsa_key(std::string_view key);

}  // namespace ottla::security
