// SPDX-License-Identifier: Apache-2.0
// Percent-encoding, for the paths and queries of the HTTP requests that we send. pure
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

namespace ottla {

/// Encodes all but RFC 3986's unreserved characters and those in `keep`.
inline std::string uri_encoded(std::string_view text, std::string_view keep = "") {
    std::string encoded;
    for (const char c : text) {
        const bool is_alphanumeric =
            (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (is_alphanumeric || std::string_view("-._~").contains(c) || keep.contains(c)) {
            encoded += c;
        } else {
            encoded += fmt::format("%{:02X}", static_cast<unsigned char>(c));
        }
    }
    return encoded;
}

}  // namespace ottla
