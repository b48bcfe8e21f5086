// SPDX-License-Identifier: Apache-2.0
// Parses JSON that is printed again, such as a schema. Unlike Json::parse, it keeps the text of each
// number in `value()`, takes the last value of a repeated key, and requires valid UTF-8. pure
#pragma once

#include <string_view>

#include "base/json.h"
#include "ottla/result.h"

namespace ottla {

struct JsonDocumentOptions {
    size_t max_depth = 256;
    size_t max_values = 1'000'000;
    bool allows_comments = false;
    /// JavaScript escapes half of a surrogate pair if a text was cut inside an emoji. That becomes U+FFFD, or with this
    /// option the three bytes of its code point. They are not UTF-8, and only schemas::write_json prints them.
    bool keeps_surrogates = false;
};

/// Fails with `message_too_large` past `max_values`, and otherwise with `malformed`.
Result<Json> parse_json_document(std::string_view text, const JsonDocumentOptions& options = {});

}  // namespace ottla
