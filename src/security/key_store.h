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

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::security {

struct OwnKey {
    std::string certificates;  ///< PEM, our own first
    std::string key;           ///< PEM, not encrypted
};

struct StorePasswords {
    std::string store;
    std::string key;  ///< empty: that of the store
};

/// The private key of a store, with its certificates. Of several, the one that Kafka would use.
Result<OwnKey> read_own_key(std::string_view store, const StorePasswords& passwords);
/// The certificates that a store says to trust, and that of its own key, as Java does; PEM.
Result<std::string> read_trusted(std::string_view store, const std::string& password);
/// `key` is OwnKey::key.
bool is_dsa_key(std::string_view key);
/// When the first certificate of a PEM runs out; nothing without one.
std::optional<WallTime> valid_until(std::string_view certificates);

/// What a renewed certificate is compared by; all take the first certificate of a PEM.
bool have_same_subject(std::string_view certificates, std::string_view others);
/// Its subject alternative names, each in DER.
std::set<std::string> alternative_names(std::string_view certificates);
/// Would a peer that trusts `trusted` (empty: whom the system trusts) accept it at that time?
Status check_trusted(std::string_view certificates, std::string_view trusted, WallTime now);

}  // namespace ottla::security
