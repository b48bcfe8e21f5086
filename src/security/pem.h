// SPDX-License-Identifier: Apache-2.0
// PEM as it reaches a broker: from a file, or from a setting whose line breaks have become blanks,
// have been removed, or are still written as \n. Text around the blocks is ignored. pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::security {

struct PemBlock {
    std::string label;  ///< "CERTIFICATE", "RSA PRIVATE KEY"
    /// The DEK-Info header of a key that is encrypted in OpenSSL's traditional way; else empty.
    std::string cipher;
    std::string der;
};

bool is_pem(std::string_view text);
/// The blocks whose label ends with `kind`. invalid_config names one of them that is damaged.
Result<std::vector<PemBlock>> pem_blocks(std::string_view text, std::string_view kind);
/// In the strict form that OpenSSL reads.
std::string to_pem(const PemBlock& block);

}  // namespace ottla::security
