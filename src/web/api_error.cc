// SPDX-License-Identifier: Apache-2.0
#include "web/api_error.h"

#include <fmt/format.h>

#include "base/java_text.h"
#include "base/json_document.h"
#include "base/json_writer.h"
#include "base/numbers.h"
#include "schemas/json_text.h"

namespace ottla::web {

std::string ApiError::body() const {
    return JsonWriter()
        .open('{')
        .key("error_code")
        .number(code)
        .key("message")
        .text(message)
        .close('}')
        .take();
}

ApiResult<Json> parse_body(std::string_view body, bool keeps_surrogates) {
    body = java_trim(without_byte_order_mark(body));
    if (body.empty() || body == "null") return api_error(422, "The request needs a body");
    Result<Json> json = parse_json_document(
        body, {.max_values = kMaxBodyValues, .keeps_surrogates = keeps_surrogates});
    if (!json)
        return api_error(json.error().code == ErrorCode::message_too_large ? 413 : 400,
                         "Cannot read the body: " + json.error().detail);
    if (json->kind() != Json::Kind::object) return api_error(400, "The body must be a JSON object");
    return *std::move(json);
}

std::string json_text(const Json& value) { return schemas::write_json(value); }

const Json* member_of(const Json& object, std::string_view name) {
    const Json* const member = object.find(name);
    return member == nullptr || member->kind() == Json::Kind::null ? nullptr : member;
}

ApiResult<std::optional<int32_t>> integer_in(const Json& object, std::string_view name) {
    const Json* const member = member_of(object, name);
    if (member == nullptr) return std::nullopt;
    const auto number = member->kind() == Json::Kind::text ? whole_number<int64_t>(member->value())
                                                           : member->as_integer();
    if (number && std::in_range<int32_t>(*number)) return static_cast<int32_t>(*number);
    return api_error(400, fmt::format("'{}' must be a 32-bit integer", name));
}

ApiResult<std::optional<std::string>> text_in(const Json& object, std::string_view name) {
    const Json* const member = member_of(object, name);
    if (member == nullptr) return std::nullopt;
    if (member->kind() == Json::Kind::list || member->kind() == Json::Kind::object)
        return api_error(400, fmt::format("'{}' must be a string", name));
    return member->kind() == Json::Kind::text ? member->value() : json_text(*member);
}

}  // namespace ottla::web
