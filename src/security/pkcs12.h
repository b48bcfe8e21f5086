// SPDX-License-Identifier: Apache-2.0
// PKCS12 stores, read as Java reads them. OpenSSL's PKCS12_parse would need a MAC, and one password
// for the store and its key. pure
#pragma once

#include <string>
#include <string_view>

#include "ottla/result.h"
#include "security/store_entries.h"

namespace ottla::security {

bool is_pkcs12(std::string_view bytes);
/// The MAC is checked if there are one and a password. Keys stay encrypted.
Result<StoreEntries> parse_pkcs12(std::string_view bytes, const std::string& password);

}  // namespace ottla::security
