// SPDX-License-Identifier: Apache-2.0
#include "controller/topic_names.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/printable.h"

namespace ottla::controller {
namespace {

constexpr size_t kLongestName = 249;

bool is_name_character(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
}

}  // namespace

Status check_topic_characters(std::string_view name) {
    if (name.empty()) {
        return fail(ErrorCode::invalid_topic_exception,
                    "Topic name is invalid: it must not be empty");
    }
    if (name == "." || name == "..") {
        return fail(ErrorCode::invalid_topic_exception,
                    "Topic name is invalid: '.' and '..' are not allowed");
    }
    if (name.size() > kLongestName) {
        return fail(ErrorCode::invalid_topic_exception,
                    fmt::format("Topic name is invalid: it has {} characters, the maximum is {}",
                                name.size(), kLongestName));
    }
    if (!std::ranges::all_of(name, is_name_character)) {
        return fail(ErrorCode::invalid_topic_exception,
                    fmt::format("Topic name is invalid: {} contains characters other than ASCII "
                                "letters, digits, '.', '_' and '-'",
                                in_quotes(name)));
    }
    return {};
}

}  // namespace ottla::controller
