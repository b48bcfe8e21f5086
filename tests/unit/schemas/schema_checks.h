// SPDX-License-Identifier: Apache-2.0
// Short forms of the calls of src/schemas, whose results are texts that tests can compare.
#pragma once

#include <gmock/gmock.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schemas/schema.h"

namespace ottla::schemas {

using testing::HasSubstr;

inline std::string text_or_error(const Result<std::string>& result) {
    return result ? *result : "error: " + result.error().detail;
}

inline std::string repeat(std::string_view text, size_t count) {
    std::string out;
    for (size_t i = 0; i < count; ++i) out += text;
    return out;
}

/// `pattern` for each number below `count`, with that number for every '@' and the next one for '^'.
inline std::string numbered(std::string_view pattern, size_t count) {
    std::string out;
    for (size_t i = 0; i < count; ++i) {
        for (const char c : pattern)
            out += c == '@'   ? std::to_string(i)
                   : c == '^' ? std::to_string(i + 1)
                              : std::string(1, c);
    }
    return out;
}

template <Format kFormat>
class FormatTest : public testing::Test {
protected:
    static SchemaPtr parse(std::string_view text, std::vector<Reference> references = {}) {
        return parse_schema(kFormat, text, std::move(references)).value();
    }

    static std::string error_of(std::string_view text, std::vector<Reference> references = {}) {
        const auto schema = parse_schema(kFormat, text, std::move(references));
        return schema ? "accepted" : schema.error().detail;
    }

    /// "KIND field;" for each reason why the new schema cannot read the old one's records.
    static std::string reasons(const SchemaPtr& before,
                               const SchemaPtr& after,
                               Policy policy = Policy::strict) {
        const auto found = check_compatibility(*after, *before, Direction::backward, policy);
        if (!found) return "error: " + found.error().detail;
        std::string text;
        for (const Incompatibility& reason : *found)
            text += reason.kind + (reason.field.empty() ? "" : " ") + reason.field + ';';
        return text;
    }
    static std::string reasons(std::string_view before, std::string_view after) {
        return reasons(parse(before), parse(after));
    }

    static std::string round_trip(const SchemaPtr& schema,
                                  std::string_view json,
                                  Unions unions = Unions::plain) {
        const auto payload = schema->from_json(json, {}, unions);
        return text_or_error(payload ? schema->to_json(*payload, {}, unions) : payload);
    }
};

}  // namespace ottla::schemas
