// SPDX-License-Identifier: Apache-2.0
// RecordDecoder: converts keys and values that name a schema to JSON. Fetching a schema waits, and
// decoding does not, so decoding can run on a worker while nothing is being loaded.
//
// A long integer also begins with a zero byte. Eight bytes are therefore taken to have no schema unless
// they decode, with a schema that belongs to the topic. After a few unknown ids they cause no more lookups.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "client/schema_client.h"
#include "schemas/wire.h"

namespace ottla::client {

/// A key or a value of a record.
struct RecordPart {
    std::string_view topic;
    bool is_key = false;
    schemas::FramedPayload framed;

    [[nodiscard]] std::string_view header_name() const {
        return is_key ? schemas::kKeySchemaHeader : schemas::kValueSchemaHeader;
    }
};

struct DecodedPart {
    Result<std::string> json;
    /// Null if the schema could not be loaded. It lives until `clear`.
    const SchemaEntry* entry = nullptr;
};

class RecordDecoder {
public:
    RecordDecoder(SchemaClient& registry, schemas::Unions unions)
        : registry_(registry), unions_(unions) {}

    [[nodiscard]] bool needs_load(const RecordPart& part) const;
    /// It fails only if the registry is not available. Then nothing more is loaded.
    Task<Status> load(RecordPart part);
    /// Nothing if the part names no schema.
    [[nodiscard]] std::optional<DecodedPart> decode(const RecordPart& part) const;

    [[nodiscard]] bool is_empty() const { return schemas_.empty(); }
    /// Whether it holds so much that the caller should end its work or `clear` it.
    [[nodiscard]] bool is_full() const;
    void clear();

private:
    struct Loaded {
        Result<schemas::SchemaPtr> schema;
        SchemaEntry entry;
        /// It is registered for the topic, or a part that cannot be an integer has named it.
        bool belongs_to_topic = false;
    };
    /// The topic, whether it is a key, the id and the guid. An id can differ between contexts.
    using Key = std::tuple<std::string, bool, int32_t, std::string>;
    static std::optional<Key> key_of(const RecordPart& part);
    Task<Result<bool>> is_registered_for(RecordPart part, const Loaded& loaded);

    SchemaClient& registry_;
    schemas::Unions unions_;
    std::map<Key, Loaded> schemas_;
    Status available_;
    /// Of values and of keys.
    std::array<size_t, 2> integer_misses_{};
};

}  // namespace ottla::client
