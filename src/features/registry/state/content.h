// SPDX-License-Identifier: Apache-2.0
// Content: what an id names. Requests, responses and the records of `_schemas` have it in the same JSON members.
// pure
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/json_writer.h"
#include "schemas/schema.h"
#include "web/api_error.h"

namespace ottla::registry {

using web::api_error;
using web::ApiResult;

inline constexpr int kInvalidSchema = 42201;
inline constexpr int32_t kLatestVersion = -1;

using Guid = std::array<unsigned char, 16>;

/// The order of the members is that of normalized references.
struct SchemaReference {
    std::string subject;
    int32_t version = 0;
    std::string name;
    auto operator<=>(const SchemaReference&) const = default;
};

struct SchemaMetadata {
    /// Set if a registration names its version.
    static constexpr const char* kVersionProperty = "confluent:version";

    std::map<std::string, std::set<std::string>> tags;
    std::map<std::string, std::string> properties;
    std::set<std::string> sensitive;

    static ApiResult<SchemaMetadata> read(const Json& json);
    /// Empty if `json` is, or is invalid.
    static SchemaMetadata of(std::string_view json);
    /// The entries of `other` win.
    void merge(const SchemaMetadata& other);
    [[nodiscard]] std::string to_json() const;
};

struct Content {
    schemas::Format format = schemas::Format::avro;
    std::string text;
    std::vector<SchemaReference> references;
    /// JSON; empty if absent. Rules are kept from a topic that was taken over, and never run.
    std::string metadata;
    std::string rule_set;

    bool operator==(const Content&) const = default;

    static ApiResult<Content> read(const Json& object);
    /// Writes its members, with `shown` for the text.
    void write(JsonWriter& out, std::string_view shown) const;
    /// Confluent's MD5. It leaves out the format, so equal guids do not prove equal contents.
    [[nodiscard]] Guid guid() const;
    [[nodiscard]] std::optional<std::string> property(const std::string& name) const;
    [[nodiscard]] size_t memory_size() const;
};

std::string format_guid(const Guid& guid);
std::optional<Guid> parse_guid(std::string text);

}  // namespace ottla::registry
