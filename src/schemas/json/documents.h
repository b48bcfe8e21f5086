// SPDX-License-Identifier: Apache-2.0
// Documents: finds the target of a `$ref` among a JSON schema and its references, by `$id`, anchor
// and JSON pointer. A URL is only a name: nothing is ever fetched. pure
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/json.h"
#include "schemas/parsing.h"

namespace ottla::schemas::json {

enum class Draft : uint8_t {
    v4,
    v6,
    v7,
    modern,  ///< 2019-09 and 2020-12
};

struct Subschema {
    const Json* json = nullptr;
    Draft draft = Draft::v7;
};

class Documents {
public:
    explicit Documents(ExpansionLimit& limit) : limit_(limit) {}

    /// The first document is the root, whose name is empty. Other names are relative to its `$id`.
    Result<Subschema> add(std::string_view name, const Json& document);
    /// `reference` is the value of a `$ref` in one of the documents. The result is null if it leads
    /// nowhere.
    Subschema resolve(const Json& reference);

private:
    struct Resource {
        std::string uri;
        Subschema root;
        std::map<std::string_view, const Json*> anchors;
        /// By `id`, the keyword of draft 4, which generators such as Connect's also write without `$schema`.
        std::map<std::string_view, const Json*> old_ids;
    };

    Status index(const Json& json, Resource* resource);
    Result<Resource*> add_resource(std::string uri, Subschema root);
    Subschema follow(std::string_view text, const Resource* resource);
    const Json* find_child(const Json& parent, std::string_view key);

    ExpansionLimit& limit_;
    std::deque<Resource> resources_;
    std::map<std::string, const Resource*> by_uri_;
    std::unordered_map<const Json*, const Resource*> scopes_;  // Of each `$ref`.
    std::unordered_map<const Json*, std::map<std::string_view, size_t>> member_positions_;
};

inline bool is_reference_keyword(std::string_view key, Draft draft) {
    return key == "$ref" ||
           (draft == Draft::modern && (key == "$dynamicRef" || key == "$recursiveRef"));
}

inline const char* id_keyword(Draft draft) { return draft == Draft::v4 ? "id" : "$id"; }

}  // namespace ottla::schemas::json
