// SPDX-License-Identifier: Apache-2.0
// Any bytes as a JSON string (RFC 8259), for the output of commands and for the audit log.
// The result never contains a line break.
// pure
#pragma once

#include <string>
#include <string_view>

namespace ottla {

/// With its quotes; bytes that are not UTF-8 become U+FFFD.
std::string json_string(std::string_view text);

}  // namespace ottla
