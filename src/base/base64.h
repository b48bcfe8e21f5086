// SPDX-License-Identifier: Apache-2.0
// Base64 (RFC 4648), by OpenSSL. Bytes travel in std::string. pure
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ottla {

std::string to_base64(std::string_view bytes);
/// Nothing unless `text` is base64 with its padding, and without white space.
std::optional<std::string> from_base64(std::string_view text);

/// The URL-safe alphabet, without padding.
std::string to_url_base64(std::string_view bytes);
std::optional<std::string> from_url_base64(std::string_view text);

/// Either alphabet, with or without padding: for what other programs write.
std::optional<std::string> from_any_base64(std::string_view text);

}  // namespace ottla
