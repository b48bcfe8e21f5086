// SPDX-License-Identifier: Apache-2.0
// Schema: a parsed Avro, Protobuf or JSON schema, behind one interface.
//
// A schema is immutable and keeps the schemas that it references alive, so any thread may use it.
// Every call takes time in proportion to its input, up to the limits below: on a broker, make it on
// a worker. Errors are `malformed` for invalid input and `message_too_large` past a limit.
//
// The printed text is a storage format. The registry finds ids by its hash, so it must not change,
// and it must be the text that Confluent's registry stores. pure
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::schemas {

inline constexpr size_t kMaxSchemaBytes = size_t{4} << 20;
/// These two count indirect references too.
inline constexpr size_t kMaxReferencedSchemas = 1000;
inline constexpr size_t kMaxReferenceDepth = 100;
/// What the largest record may take to convert, and so may all records of one request together.
inline constexpr size_t kMaxConversionWork = size_t{512} << 20;

enum class Format : uint8_t { avro, json, protobuf };

/// The registry's `schemaType`: "AVRO", "JSON" or "PROTOBUF".
std::string_view format_name(Format format);
std::optional<Format> parse_format(std::string_view name);

class Schema;
using SchemaPtr = std::shared_ptr<const Schema>;

struct Reference {
    /// The import path (Protobuf), the `$ref` (JSON Schema), or a label (Avro).
    std::string name;
    SchemaPtr schema;
};

/// The position of a message in a Protobuf file: its index at each level of nesting. Empty means
/// the first message. The other formats ignore it.
using MessagePath = std::vector<int32_t>;

/// Which of two compared schemas reads the records of the other.
enum class Direction : uint8_t {
    backward,  ///< the new schema reads
    forward,   ///< the old schema reads
};

struct Incompatibility {
    /// Confluent's error type, such as "READER_FIELD_MISSING_DEFAULT_VALUE".
    std::string kind;
    /// The position in the schema as Confluent reports it, such as "/fields/1".
    std::string path;
    /// The position in a record, such as "customer.address.zip". Empty for the whole record.
    std::string field;
    /// A sentence that speaks of "the new schema" and "the old schema".
    std::string description;

    /// An element of `messages` in the registry's responses: `{errorType:'...', description:'...'}`.
    [[nodiscard]] std::string message() const;
};

/// How JSON holds Avro unions and decimals.
enum class Unions : uint8_t {
    wrapped,  ///< `{"string":"a"}` and bytes, as the Avro specification says
    plain,    ///< `"a"` and numbers
};

class Comparison;
class Conversion;

class Schema {
public:
    Schema(const Schema&) = delete;
    Schema& operator=(const Schema&) = delete;
    virtual ~Schema() = default;

    [[nodiscard]] Format format() const { return format_; }
    [[nodiscard]] const std::vector<Reference>& references() const { return references_; }
    /// The text to store.
    [[nodiscard]] const std::string& text() const { return text_; }
    /// The text to store with `normalize=true`.
    [[nodiscard]] virtual std::string normalized_text() const = 0;
    /// The text for the `format` parameter of a request: "resolved" (Avro), "serialized" or
    /// "ignore_extensions" (Protobuf). Any other value gives `text()`.
    [[nodiscard]] virtual std::string formatted_text(std::string_view style) const = 0;
    /// Equal for schemas that a lookup within a subject treats as the same. For Avro, it has the
    /// references written out and the properties sorted.
    [[nodiscard]] virtual std::string lookup_key() const { return text_; }
    /// An estimate of the bytes that it holds, without its references, for the bound of a cache.
    [[nodiscard]] size_t memory_size() const;

    /// The name that the record name strategies use: the full name of the Avro type or the Protobuf
    /// message, or the title of a JSON schema. Nothing if there is none. It is cheap, and the view
    /// lives as long as the schema.
    [[nodiscard]] virtual std::optional<std::string_view> record_name(
        std::span<const int32_t> path) const = 0;
    /// The path of the Protobuf message with this name, with or without its package.
    [[nodiscard]] virtual std::optional<MessagePath> find_message(std::string_view name) const;

    /// Converts a payload, without the framing of wire.h, to one line of JSON.
    /// Its steps are added to `work`, if that is given.
    [[nodiscard]] Result<std::string> to_json(std::string_view payload,
                                              std::span<const int32_t> path,
                                              Unions unions,
                                              size_t* work = nullptr) const;
    /// The reverse. It accepts both forms, except that with `plain` a decimal must be a number: "50"
    /// would be two bytes, and another amount. An error names the field that does not fit.
    [[nodiscard]] Result<std::string> from_json(std::string_view json,
                                                std::span<const int32_t> path,
                                                Unions unions,
                                                size_t* work = nullptr) const;

protected:
    Schema(Format format, std::vector<Reference> references);
    void set_text(std::string text);

private:
    friend class Comparison;
    /// Reports what this schema cannot read of `writer`, which has the same format.
    virtual void check_reads(const Schema& writer, Comparison& comparison) const = 0;
    virtual Result<std::string> decode(std::string_view payload,
                                       std::span<const int32_t> path,
                                       Unions unions,
                                       Conversion& conversion) const = 0;
    virtual Result<std::string> encode(std::string_view json,
                                       std::span<const int32_t> path,
                                       Unions unions,
                                       Conversion& conversion) const = 0;

    Format format_;
    std::vector<Reference> references_;
    std::string text_;
};

enum class Validation : uint8_t {
    new_schema,
    /// For a text that a registry has accepted before: Avro names and defaults are not checked.
    stored_schema,
};

/// `references` are the direct ones. Protobuf is accepted as text or as a base64 descriptor.
Result<SchemaPtr> parse_schema(Format format,
                               std::string_view text,
                               std::vector<Reference> references = {},
                               Validation validation = Validation::new_schema);

/// The registry's `compatibilityPolicy`. It only affects JSON Schema.
enum class Policy : uint8_t { strict, lenient };

/// The reasons, at most 100, why one schema cannot read the records of the other. Empty if it can.
/// Different formats are a reason. It fails only if the comparison needs too many steps.
Result<std::vector<Incompatibility>> check_compatibility(const Schema& new_schema,
                                                         const Schema& old_schema,
                                                         Direction direction,
                                                         Policy policy = Policy::strict);

}  // namespace ottla::schemas
