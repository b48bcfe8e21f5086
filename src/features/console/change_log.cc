// SPDX-License-Identifier: Apache-2.0
#include "features/console/change_log.h"

#include <fmt/format.h>

#include "audit/queue.h"
#include "base/json_writer.h"
#include "base/printable.h"

namespace ottla::console {

namespace {

constexpr size_t kMaxLoggedRequestBytes = 500;

bool is_secret(const Json& object, std::string_view name) {
    // Only a quota has a number as its value.
    if (name == "key" || name == "value") return !object.number("value");
    return name == "headers" || name == "password" || name == "draft";
}

void write_without_secrets(const Json& json, JsonWriter& out) {
    switch (json.kind()) {
        case Json::Kind::null: out.null(); break;
        case Json::Kind::boolean: out.flag(json.is_true()); break;
        case Json::Kind::number:
            json.as_integer() ? out.number(*json.as_integer()) : out.number(json.as_double());
            break;
        case Json::Kind::text: out.text(json.value()); break;
        case Json::Kind::list:
            out.open('[');
            for (const Json& item : json.items()) write_without_secrets(item, out);
            out.close(']');
            break;
        case Json::Kind::object:
            out.open('{');
            for (size_t i = 0; i < json.keys().size(); ++i) {
                const std::string& name = json.keys()[i];
                if (is_secret(json, name) || name == "unchanged") continue;
                write_without_secrets(json.items()[i], out.key(name));
            }
            out.close('}');
            break;
    }
}

/// At any depth of a Kafka response.
ErrorCode first_error(const Json& response) {
    auto code = static_cast<ErrorCode>(response.integer("errorCode").value_or(0));
    for (const Json& item : response.items()) {
        if (code == ErrorCode::none) code = first_error(item);
    }
    return code;
}

}  // namespace

void record_change(const Caller& caller,
                   std::string_view call,
                   const Json& params,
                   const Result<std::string>& result) {
    const ErrorCode code =
        result ? first_error(Json::parse(*result).value_or(Json())) : result.error().code;
    const std::string_view error = code == ErrorCode::none ? "" : name_of(code);
    JsonWriter request;
    write_without_secrets(params, request);
    const audit::ConsoleChange change{caller.actor(), call, request.written(), error};
    if (audit::Queue* const queue = caller.frontend().audit())
        queue->record(change, caller.runtime().wall_time());
    caller.services().log.write(
        LogLevel::info, fmt::format("console: {} by {} from {} {}{}: {}", call,
                                    ottla::in_quotes(change.actor.principal), change.actor.host,
                                    error.empty() ? "is done" : "failed with ", error,
                                    printable(change.request, kMaxLoggedRequestBytes)));
}

}  // namespace ottla::console
