// SPDX-License-Identifier: Apache-2.0
// Errors and request bodies in the form that Confluent's HTTP APIs share.
// pure
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/json.h"

namespace ottla::web {

inline constexpr size_t kMaxBodyBytes = 4UZ * 1024 * 1024;
/// A parsed value takes a hundred times the memory of its shortest text.
inline constexpr size_t kMaxBodyValues = 250'000;
inline constexpr int kForbidden = 40301;

struct ApiError {
    /// An HTTP status, which two more digits may follow.
    int code = 0;
    std::string message;

    [[nodiscard]] int status() const { return code < 1000 ? code : code / 100; }
    /// `{"error_code":N,"message":"..."}`. Old clients fail on any other member.
    [[nodiscard]] std::string body() const;
};

template <class T>
using ApiResult = std::expected<T, ApiError>;

inline std::unexpected<ApiError> api_error(int code, std::string message) {
    return std::unexpected(ApiError{code, std::move(message)});
}

/// A JSON object. Of a repeated key, the last counts. For surrogates, see JsonDocumentOptions.
ApiResult<Json> parse_body(std::string_view body, bool keeps_surrogates = false);
/// A part of such a body without white space. Numbers keep all their digits.
std::string json_text(const Json& value);
/// Null if the member is absent or null.
const Json* member_of(const Json& object, std::string_view name);
/// A member that is a 32-bit integer, with or without quotes.
ApiResult<std::optional<int32_t>> integer_in(const Json& object, std::string_view name);
/// A member that is a string, or the text of a number or a boolean.
ApiResult<std::optional<std::string>> text_in(const Json& object, std::string_view name);

}  // namespace ottla::web
