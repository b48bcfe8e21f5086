// SPDX-License-Identifier: Apache-2.0
// RecordFilter: which records a search returns. A record must contain the text `search`, and meet all
// `conditions` on its JSON, each like {"path": ["value", "total"], "operator": ">", "operand": "100"}.
//
// A path starts at "key" or "value". At an array it takes an index, or else tries every element. A field
// that is missing meets no condition. A whole key or value also counts as a string, and as a big-endian
// integer if it is binary and has 4 or 8 bytes. Quotes around a number or a boolean make no difference.
//
// A search finds what the console shows: JSON escapes count as their characters, binary bytes are found by
// their hex, and a search with a double quote ignores the spaces around JSON's punctuation. pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json.h"
#include "records/records.h"

namespace ottla::console {

struct FieldCondition {
    enum class Operator : uint8_t {
        equal,
        unequal,
        less,
        less_equal,
        greater,
        greater_equal,
        contains
    };

    bool is_of_key = false;
    std::vector<std::string> path;
    Operator op = Operator::equal;
    Json operand;
    /// The number or boolean that a string operand spells, and otherwise the operand.
    Json unquoted;
};

/// Whether the JSON comes from Protobuf, whose fields also go by their names in the .proto file.
struct ProtobufParts {
    bool key = false;
    bool value = false;
};

class RecordFilter {
public:
    /// `unreadable`: a condition names a field of what is not JSON, or has more than 50,000 values.
    enum class Match : uint8_t { no, yes, unreadable };

    /// Errors: invalid_request.
    static Result<RecordFilter> parse(const Json& params);

    [[nodiscard]] Match match(const Record& record, ProtobufParts protobuf) const;
    [[nodiscard]] bool has_conditions() const { return !conditions_.empty(); }

private:
    [[nodiscard]] bool contains_search(OptionalBytes bytes) const;
    [[nodiscard]] Match match_conditions(bool is_key, OptionalBytes bytes, bool is_protobuf) const;

    std::string search_;
    /// `search_` as it is compared with text that has escapes or other spacing.
    std::string normal_search_;
    bool ignores_spacing_ = false;
    std::optional<int64_t> searched_integer_;
    /// Empty unless the search is like `00 ff`.
    std::string searched_bytes_;
    std::vector<FieldCondition> conditions_;
};

}  // namespace ottla::console
