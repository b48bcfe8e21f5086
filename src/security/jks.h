// SPDX-License-Identifier: Apache-2.0
// Java's JKS container (drawn in security/key_store.h): keys and certificates as DER. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ottla/result.h"
#include "security/store_entries.h"

namespace ottla::security {

/// JCEKS too.
bool is_jks(std::string_view bytes);
/// An empty password is not checked, as in Java: certificates are no secret.
Result<StoreEntries> parse_jks(std::string_view bytes, std::string_view password);
/// PrivateKeyInfo out of what Sun's cipher sealed; nothing for a wrong password.
std::optional<std::string> unseal_jks_key(std::string_view sealed, std::string_view password);
/// The same for JCEKS, whose cipher is triple DES with a key from MD5.
std::optional<std::string> unseal_jceks_key(std::string_view sealed,
                                            std::string_view password,
                                            std::string salt,
                                            int64_t iterations);

}  // namespace ottla::security
