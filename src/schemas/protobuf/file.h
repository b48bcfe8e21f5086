// SPDX-License-Identifier: Apache-2.0
// A .proto file as it was written, and what can be done with it. A descriptor cannot serve here: the
// stored text keeps the spelling of numbers and options, and registries accept files that protoc
// rejects. `link` fills in the members marked as linked, after which the file must not move. pure
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schemas/comparison.h"
#include "schemas/schema.h"

namespace ottla::schemas::protobuf {

inline constexpr size_t kMaxNesting = 64;
inline constexpr int32_t kMaxFieldNumber = (1 << 29) - 1;

/// In the order of FieldDescriptorProto.Type, and with its numbers.
enum class Type : uint8_t {
    unknown,
    float64,
    float32,
    int64,
    uint64,
    int32,
    fixed64,
    fixed32,
    boolean,
    string,
    group,
    message,
    bytes,
    uint32,
    enumeration,
    sfixed32,
    sfixed64,
    sint32,
    sint64
};

/// Empty unless the type is a scalar.
std::string_view scalar_name(Type type);
Type find_scalar(std::string_view name);
/// 4 or 8, or 0 for other types.
size_t fixed_size(Type type);
bool is_packable(Type type);
std::string camel_case(std::string_view name);

/// The value of an option.
struct Value {
    enum class Kind : uint8_t { word, number, string, message, list };

    Kind kind = Kind::word;
    std::string text;
    std::vector<Value> items;
    /// Its name, if it is an item of a message.
    std::string key;
    std::string qualified_key;  ///< linked, if the key names an extension
};

/// Turns the items of a message that have the same key into one list.
void merge_repeated_keys(Value& message);

struct Enum;
struct Field;
struct File;
struct Message;

/// `(name).path = value`
struct Option {
    std::string name;
    Value value;
    bool is_extension = false;
    std::vector<std::string> path;
    const Field* extension = nullptr;  ///< linked, if it is known
};
using Options = std::vector<Option>;

struct TypeName {
    /// With a leading dot, or as written if it is a scalar or unknown.
    [[nodiscard]] std::string qualified() const;

    std::string written;
    // Linked.
    Type type = Type::unknown;
    const Message* message = nullptr;
    const Enum* enumeration = nullptr;
};

/// In the order of FieldDescriptorProto.Label.
enum class Label : uint8_t { none, optional, required, repeated };
inline constexpr std::array<std::string_view, 4> kLabelNames{"", "optional", "required",
                                                             "repeated"};

struct Field {
    [[nodiscard]] bool is_map() const;
    [[nodiscard]] bool is_repeated() const { return label == Label::repeated || is_map(); }
    [[nodiscard]] bool has_presence() const {
        return (label != Label::none && !is_implicit) || oneof || type.message != nullptr;
    }

    std::string name;
    int32_t number = 0;
    TypeName type;
    Label label = Label::none;
    std::optional<size_t> oneof;
    /// `default` and `json_name` come last.
    Options options;
    bool is_group = false;
    /// The one message that a group or a `map<>` declares.
    std::vector<Message> body;
    // Linked.
    std::string json_name;
    std::string extension_name;
    bool is_packed = false;
    bool is_required = false;
    bool is_implicit = false;   ///< without presence despite its label
    bool is_delimited = false;  ///< encoded as a group
};

/// An element of `reserved` or `extensions`: a name, a number, or an inclusive range.
struct Range {
    int32_t first = INT32_MAX;
    std::optional<int32_t> last;
    std::optional<std::string> name;
};

struct RangeList {
    std::vector<Range> ranges;
    Options options;
};

struct EnumValue {
    std::string name;
    int32_t number = 0;
    Options options;
};

struct Enum {
    std::string name;
    Options options;
    std::vector<RangeList> reserved;
    std::vector<EnumValue> values;
    // Linked.
    std::string full_name;
    bool is_closed = false;
    std::map<int32_t, std::string_view> names;
    std::map<std::string_view, int32_t> numbers;
};

struct Oneof {
    std::string name;
    Options options;
};

struct Extend {
    TypeName target;
    std::vector<Field> fields;
};

/// What both a file and a message can contain.
struct Scope {
    Options options;
    std::vector<Message> messages;
    std::vector<Enum> enums;
    std::vector<Extend> extends;
};

/// The types of google.protobuf that have their own form in JSON.
enum class WellKnown : uint8_t {
    none,
    wrapper,  ///< written as its field 1, like Int32Value, Struct and ListValue
    value,
    timestamp,
    duration,
    field_mask,
    any,
};

/// Whether these are the fields of a valid Timestamp or Duration, as `kind` says.
bool is_valid_time(WellKnown kind, int64_t seconds, int64_t nanos);

struct Message : Scope {
    [[nodiscard]] const Field* find(int32_t number) const;
    /// The fields of each oneof, and after them the other fields.
    [[nodiscard]] std::vector<std::vector<const Field*>> fields_by_oneof() const;

    std::string name;
    std::vector<Field> fields;
    std::vector<Oneof> oneofs;
    std::vector<RangeList> reserved;
    std::vector<RangeList> extension_ranges;
    // Linked.
    const File* file = nullptr;
    std::string full_name;
    /// If so, it has the fields 1 and 2, and the first is a scalar.
    bool is_map_entry = false;
    WellKnown well_known = WellKnown::none;
    std::map<int32_t, const Field*> by_number;
    std::map<std::string_view, const Field*> by_name;  ///< also by JSON name
};

struct Method {
    std::string name;
    /// The request and the response.
    std::array<TypeName, 2> types;
    std::array<bool, 2> streams{};
    Options options;
};

struct Service {
    std::string name;
    Options options;
    std::vector<Method> methods;
};

struct Symbol {
    const Message* message = nullptr;
    const Enum* enumeration = nullptr;
    const Field* extension = nullptr;
};

struct Dependency {
    std::string path;
    const File* file = nullptr;
};

struct File : Scope {
    /// The message that the type URL of an Any names, here or in a dependency.
    [[nodiscard]] const Message* find_by_url(std::string_view url) const;

    std::string syntax;
    std::string package;
    std::vector<std::string> imports;
    std::vector<std::string> public_imports;
    std::vector<Service> services;
    // Linked.
    std::map<std::string_view, Symbol> symbols;
    std::vector<Dependency> dependencies;
};

const Option* find_option(const Options& options, std::string_view name);
/// The `default` option of a field, as it is printed for a type.
Option default_option(std::string_view type, std::string text);
/// Makes `field` a `map<key, value>`.
void declare_map(Field& field, std::string key, std::string value);

Result<File> parse_file(std::string_view text);
/// From a serialized FileDescriptorProto. Its names are not checked: print and parse the result.
Result<File> read_descriptor(const std::string& bytes);

/// The files that every schema can use without a reference.
const std::vector<Dependency>& builtin_files();
/// Resolves names. A later dependency hides an earlier one. Unless `is_new`, types may be unknown.
Status link(File& file, std::vector<Dependency> dependencies, bool is_new);

enum class Extensions : uint8_t { printed, ignored };
std::string print_file(const File& file, Extensions extensions = Extensions::printed);
std::string print_value(const Value& value);

// These need linked files.
std::string print_normalized(const File& file);
std::string write_descriptor(const File& file);
void compare_files(const File& reader, const File& writer, Comparison& comparison);
Result<std::string> decode(const Message& message,
                           std::string_view payload,
                           Conversion& conversion);
Result<std::string> encode(const Message& message, std::string_view json, Conversion& conversion);

}  // namespace ottla::schemas::protobuf
