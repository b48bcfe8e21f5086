// SPDX-License-Identifier: Apache-2.0
// What the parsers of the three formats share: their entry points, errors and the bound on work. pure
#pragma once

#include <fmt/format.h>

#include <string_view>
#include <vector>

#include "schemas/schema.h"

namespace ottla::schemas {

inline constexpr size_t kMaxNameBytes = 1024;

template <class... Args>
std::unexpected<Error> invalid(fmt::format_string<Args...> format, Args&&... args) {
    return fail(ErrorCode::malformed, fmt::format(format, std::forward<Args>(args)...));
}

/// Counts the bytes that a parser builds or searches where they can outgrow its input, as full
/// names do in a long namespace.
class ExpansionLimit {
public:
    Status charge(size_t bytes) {
        used_ += bytes;
        if (used_ <= kMaxBytes) return {};
        return fail(ErrorCode::message_too_large,
                    "the schema takes more than 64 MiB when its names and references are expanded");
    }

private:
    static constexpr size_t kMaxBytes = size_t{64} << 20;
    size_t used_ = 0;
};

struct SchemaSource {
    std::string_view text;
    std::vector<Reference> references;
    /// The direct and indirect references, each after those that it needs. All have the same format.
    std::vector<Reference> all_references;
    bool is_new = true;
};

Result<SchemaPtr> parse_avro(const SchemaSource& source);
Result<SchemaPtr> parse_json_schema(const SchemaSource& source);
Result<SchemaPtr> parse_protobuf(const SchemaSource& source);

/// The memory of a JSON schema that its text does not show: patterns, and the nodes of its references.
size_t json_graph_size(const Schema& schema);

}  // namespace ottla::schemas
