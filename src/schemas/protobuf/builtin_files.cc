// SPDX-License-Identifier: Apache-2.0
// The files that serializers import without registering them. libprotobuf has those of
// google/protobuf. Of the others, only the names and numbers that the wire format needs are here.
#include <fmt/format.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/source_context.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

/// A path without ".proto", whose folder is the package, and the declarations.
constexpr auto kDeclaredFiles = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"confluent/meta",
     "message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }"
     "extend google.protobuf.FileOptions { Meta file_meta = 1088; }"
     "extend google.protobuf.MessageOptions { Meta message_meta = 1088; }"
     "extend google.protobuf.FieldOptions { Meta field_meta = 1088; }"
     "extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }"
     "extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }"},
    {"confluent/type/decimal",
     "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }"},
    {"confluent/type/variant", "message Variant { bytes metadata = 1; bytes value = 2; }"},
    {"google/type/calendar_period",
     "enum CalendarPeriod { CALENDAR_PERIOD_UNSPECIFIED = 0; DAY = 1; WEEK = 2; FORTNIGHT = 3; "
     "MONTH = 4; QUARTER = 5; HALF = 6; YEAR = 7; }"},
    {"google/type/color",
     "message Color { float red = 1; float green = 2; float blue = 3; protobuf.FloatValue alpha = "
     "4; }"},
    {"google/type/date", "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"},
    {"google/type/datetime",
     "message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4; int32 "
     "minutes = 5; int32 seconds = 6; int32 nanos = 7; oneof time_offset { protobuf.Duration "
     "utc_offset = 8; TimeZone time_zone = 9; } } message TimeZone { string id = 1; string version "
     "= 2; }"},
    {"google/type/dayofweek",
     "enum DayOfWeek { DAY_OF_WEEK_UNSPECIFIED = 0; MONDAY = 1; TUESDAY = 2; WEDNESDAY = 3; "
     "THURSDAY = 4; FRIDAY = 5; SATURDAY = 6; SUNDAY = 7; }"},
    {"google/type/decimal", "message Decimal { string value = 1; }"},
    {"google/type/expr",
     "message Expr { string expression = 1; string title = 2; string description = 3; string "
     "location = 4; }"},
    {"google/type/fraction", "message Fraction { int64 numerator = 1; int64 denominator = 2; }"},
    {"google/type/interval",
     "message Interval { protobuf.Timestamp start_time = 1; protobuf.Timestamp end_time = 2; }"},
    {"google/type/latlng", "message LatLng { double latitude = 1; double longitude = 2; }"},
    {"google/type/money",
     "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"},
    {"google/type/month",
     "enum Month { MONTH_UNSPECIFIED = 0; JANUARY = 1; FEBRUARY = 2; MARCH = 3; APRIL = 4; MAY = "
     "5; JUNE = 6; JULY = 7; AUGUST = 8; SEPTEMBER = 9; OCTOBER = 10; NOVEMBER = 11; DECEMBER = "
     "12; }"},
    {"google/type/phone_number",
     "message PhoneNumber { message ShortCode { string region_code = 1; string number = 2; } oneof "
     "kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }"},
    {"google/type/postal_address",
     "message PostalAddress { int32 revision = 1; string region_code = 2; string language_code = "
     "3; string postal_code = 4; string sorting_code = 5; string administrative_area = 6; string "
     "locality = 7; string sublocality = 8; repeated string address_lines = 9; repeated string "
     "recipients = 10; string organization = 11; }"},
    {"google/type/quaternion",
     "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }"},
    {"google/type/timeofday",
     "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; "
     "}"},
});

/// The types that descriptor.proto has gained since libprotobuf 3.21, which is what Debian 12 has.
constexpr std::string_view kNewerDescriptorTypes = R"(syntax = "proto2";
enum Edition { EDITION_UNKNOWN = 0; EDITION_LEGACY = 900; EDITION_PROTO2 = 998;
  EDITION_PROTO3 = 999; EDITION_2023 = 1000; EDITION_2024 = 1001; EDITION_MAX = 2147483647; }
enum SymbolVisibility { VISIBILITY_UNSET = 0; VISIBILITY_LOCAL = 1; VISIBILITY_EXPORT = 2; }
message FeatureSet {
  enum FieldPresence {
    FIELD_PRESENCE_UNKNOWN = 0; EXPLICIT = 1; IMPLICIT = 2; LEGACY_REQUIRED = 3; }
  enum EnumType { ENUM_TYPE_UNKNOWN = 0; OPEN = 1; CLOSED = 2; }
  enum RepeatedFieldEncoding { REPEATED_FIELD_ENCODING_UNKNOWN = 0; PACKED = 1; EXPANDED = 2; }
  enum Utf8Validation { UTF8_VALIDATION_UNKNOWN = 0; VERIFY = 2; NONE = 3; }
  enum MessageEncoding { MESSAGE_ENCODING_UNKNOWN = 0; LENGTH_PREFIXED = 1; DELIMITED = 2; }
  enum JsonFormat { JSON_FORMAT_UNKNOWN = 0; ALLOW = 1; LEGACY_BEST_EFFORT = 2; }
  enum EnforceNamingStyle { ENFORCE_NAMING_STYLE_UNKNOWN = 0; STYLE2024 = 1; STYLE_LEGACY = 2; }
  message VisibilityFeature {
    enum DefaultSymbolVisibility { DEFAULT_SYMBOL_VISIBILITY_UNKNOWN = 0; EXPORT_ALL = 1;
      EXPORT_TOP_LEVEL = 2; LOCAL_ALL = 3; STRICT = 4; } }
  optional FieldPresence field_presence = 1; optional EnumType enum_type = 2;
  optional RepeatedFieldEncoding repeated_field_encoding = 3;
  optional Utf8Validation utf8_validation = 4; optional MessageEncoding message_encoding = 5;
  optional JsonFormat json_format = 6; optional EnforceNamingStyle enforce_naming_style = 7;
  optional VisibilityFeature.DefaultSymbolVisibility default_symbol_visibility = 8;
  extensions 1000 to 10000; }
message FeatureSetDefaults {
  message FeatureSetEditionDefault { optional Edition edition = 3;
    optional FeatureSet overridable_features = 4; optional FeatureSet fixed_features = 5; }
  repeated FeatureSetEditionDefault defaults = 1; optional Edition minimum_edition = 4;
  optional Edition maximum_edition = 5; }
message FieldOptions {
  enum OptionRetention { RETENTION_UNKNOWN = 0; RETENTION_RUNTIME = 1; RETENTION_SOURCE = 2; }
  enum OptionTargetType { TARGET_TYPE_UNKNOWN = 0; TARGET_TYPE_FILE = 1;
    TARGET_TYPE_EXTENSION_RANGE = 2; TARGET_TYPE_MESSAGE = 3; TARGET_TYPE_FIELD = 4;
    TARGET_TYPE_ONEOF = 5; TARGET_TYPE_ENUM = 6; TARGET_TYPE_ENUM_ENTRY = 7;
    TARGET_TYPE_SERVICE = 8; TARGET_TYPE_METHOD = 9; }
  message EditionDefault { optional string value = 2; optional Edition edition = 3; }
  message FeatureSupport { optional Edition edition_introduced = 1;
    optional Edition edition_deprecated = 2; optional string deprecation_warning = 3;
    optional Edition edition_removed = 4; } }
message ExtensionRangeOptions {
  enum VerificationState { DECLARATION = 0; UNVERIFIED = 1; }
  message Declaration { optional int32 number = 1; optional string full_name = 2;
    optional string type = 3; optional bool reserved = 5; optional bool repeated = 6; } }
message GeneratedCodeInfo { message Annotation { enum Semantic { NONE = 0; SET = 1; ALIAS = 2; } } }
)";

void add_missing_types(Scope& scope, Scope& newer) {
    for (Enum& enumeration : newer.enums) {
        if (std::ranges::count(scope.enums, enumeration.name, &Enum::name) == 0)
            scope.enums.push_back(std::move(enumeration));
    }
    for (Message& message : newer.messages) {
        const auto known = std::ranges::find(scope.messages, message.name, &Message::name);
        if (known == scope.messages.end()) {
            scope.messages.push_back(std::move(message));
        } else {
            add_missing_types(*known, message);
        }
    }
}

struct BuiltinFiles {
    BuiltinFiles() {
        namespace pb = google::protobuf;
        for (const pb::Descriptor* type :
             {pb::Any::descriptor(), pb::SourceContext::descriptor(), pb::Type::descriptor(),
              pb::Api::descriptor(), pb::FileOptions::descriptor(), pb::Duration::descriptor(),
              pb::Empty::descriptor(), pb::FieldMask::descriptor(), pb::Struct::descriptor(),
              pb::Timestamp::descriptor(), pb::BoolValue::descriptor()}) {
            pb::FileDescriptorProto descriptor;
            type->file()->CopyTo(&descriptor);
            File file = read_descriptor(descriptor.SerializeAsString()).value();
            if (type == pb::FileOptions::descriptor()) {
                File newer = parse_file(kNewerDescriptorTypes).value();
                add_missing_types(file, newer);
            }
            add(descriptor.name(), std::move(file));
        }
        for (const auto& [path, declarations] : kDeclaredFiles) {
            std::string package(path.substr(0, path.rfind('/')));
            std::ranges::replace(package, '/', '.');
            add(fmt::format("{}.proto", path),
                parse_file(fmt::format("syntax = 'proto3'; package {}; {}", package, declarations))
                    .value());
        }
    }

    void add(std::string path, File file) {
        link(files.emplace_back(std::move(file)), dependencies, true).value();
        dependencies.push_back({std::move(path), &files.back()});
    }

    std::deque<File> files;
    std::vector<Dependency> dependencies;
};

}  // namespace

const std::vector<Dependency>& builtin_files() {
    static const BuiltinFiles builtin;
    return builtin.dependencies;
}

}  // namespace ottla::schemas::protobuf
