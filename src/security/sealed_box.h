// SPDX-License-Identifier: Apache-2.0
// Authenticated encryption with a password: AES-256-GCM, with a key from PBKDF2-HMAC-SHA256.
//
//   16 bytes of salt | ciphertext | 16 bytes of tag
//
// It takes tens of milliseconds.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ottla/types.h"

namespace ottla::security {

/// `salt` is random and never used again, so the key is too, and the nonce is constant.
std::string seal(std::string_view password, const Uuid& salt, std::string_view plain);
/// Nothing if the password is wrong or the box was changed.
std::optional<std::string> unseal(std::string_view password, std::string_view box);

}  // namespace ottla::security
