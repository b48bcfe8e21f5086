// SPDX-License-Identifier: Apache-2.0
// The few cryptographic functions that authentication needs, by OpenSSL. Bytes travel in std::string. pure
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ottla::security {

enum class Hash : uint8_t { sha256, sha512 };

std::string digest(Hash hash, std::string_view data);
std::string hmac(Hash hash, std::string_view key, std::string_view data);
/// PBKDF2 with HMAC, as long as the hash: SCRAM's Hi().
std::string stretch(Hash hash, std::string_view password, std::string_view salt, int32_t iterations);
/// Takes as long whether they differ early or late; their lengths are no secret.
bool equal_in_constant_time(std::string_view a, std::string_view b);
/// Of texts whose lengths are a secret too.
bool same_secret(std::string_view a, std::string_view b);

}  // namespace ottla::security
