// SPDX-License-Identifier: Apache-2.0
#include "app/cli/schema_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/common/text_file.h"
#include "base/java_text.h"
#include "base/json_document.h"

namespace ottla::app {

Result<schemas::Format> schema_format(const std::optional<std::string>& type,
                                      std::string_view path,
                                      std::string_view text) {
    if (type) {
        if (const auto format = schemas::parse_format(ascii_upper(*type))) return *format;
        return fail(ErrorCode::invalid_argument,
                    fmt::format("type {}: must be avro, protobuf or json", *type));
    }
    const std::string name = ascii_lower(path);
    if (name.ends_with(".avsc")) return schemas::Format::avro;
    if (name.ends_with(".proto")) return schemas::Format::protobuf;
    if (name.ends_with(".json")) {
        const Result<Json> json = parse_json_document(text, {.allows_comments = true});
        if (!json)
            return fail(ErrorCode::invalid_config,
                        fmt::format("{}: {}", path, json.error().detail));
        if (json->text("type") == "record") return schemas::Format::avro;
        if (json->text("$schema") || json->text("type") == "object") return schemas::Format::json;
    }
    return fail(ErrorCode::invalid_argument,
                "cannot tell the type of the schema; set --type, or type in YAML, to avro, "
                "protobuf or json");
}

Result<std::string> read_schema_file(const std::string& path) {
    TRY(const std::string bytes,
        read_file_up_to(path == "-" ? "/dev/stdin" : path, schemas::kMaxSchemaBytes >> 20U));
    Result<std::string> text = decode_text_file(bytes);
    if (text && java_trim(*text).empty())
        text = fail(ErrorCode::invalid_config, "the file is empty");
    // With CR alone as the line end, a comment would swallow the rest of the file.
    if (text && !text->contains('\n')) std::ranges::replace(*text, '\r', '\n');
    if (!text) text.error().detail.insert(0, path + ": ");
    return text;
}

}  // namespace ottla::app
