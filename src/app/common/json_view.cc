// SPDX-License-Identifier: Apache-2.0
#include "app/common/json_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/common/spelling.h"
#include "base/java_text.h"
#include "base/json_scan.h"
#include "base/numbers.h"
#include "base/printable.h"

namespace ottla::app {
namespace {

/// The valid JSON value that `text` starts with.
std::string_view leading_json_value(std::string_view text) {
    if (!std::string_view("\"[{").contains(text.front()))
        return text.substr(0, text.find_first_of(",]} \t\r\n"));
    int depth = 0;
    bool is_in_string = false;
    for (size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        if (c == '\\') ++at;
        if (c == '"') is_in_string = !is_in_string;
        if (is_in_string) continue;
        if (c == '[' || c == '{') ++depth;
        if (c == ']' || c == '}') --depth;
        if (depth == 0) return text.substr(0, at + 1);
    }
    return text;
}

}  // namespace

Result<JsonView> JsonView::parse(std::string_view text, Source source) {
    if (const auto error = scan_json(text)) {
        return fail(
            ErrorCode::malformed,
            fmt::format("{}not valid JSON at column {}: {}",
                        source == Source::file ? fmt::format("line {}: ", error->line) : "",
                        error->column,
                        is_utf16(text) ? "the text is UTF-16; save it as UTF-8" : error->reason));
    }
    JsonView view;
    view.document_ = text;
    view.source_ = source;
    return view.value_from(0).value_or(view);
}

std::optional<JsonView> JsonView::value_from(size_t offset) const {
    offset = document_.find_first_not_of(",: \t\r\n", offset);
    if (offset == std::string_view::npos || document_[offset] == ']' || document_[offset] == '}')
        return std::nullopt;
    JsonView view = *this;
    view.offset_ = offset;
    view.raw_ = leading_json_value(document_.substr(offset));
    return view;
}

std::optional<JsonView> JsonView::first_item() const {
    return is_list() || is_object() ? value_from(offset_ + 1) : std::nullopt;
}

std::optional<JsonView> JsonView::next_item() const { return value_from(offset_ + raw_.size()); }

std::string JsonView::text() const {
    if (!is_string()) return std::string(raw_);
    if (!raw_.contains('\\')) return std::string(raw_.substr(1, raw_.size() - 2));
    std::string content;
    content.reserve(raw_.size());
    scan_json(raw_, &content);
    return content;
}

Result<std::optional<int64_t>> JsonView::integer(std::string_view name,
                                                 int64_t min,
                                                 int64_t max) const {
    const auto number = whole_number<int64_t>(raw_);
    if (is_null() || (number && *number >= min && *number <= max)) return number;
    return error(fmt::format("\"{}\" must be an integer from {} to {}, not {}", name, min, max,
                             printable(raw_, kMostOfValue)));
}

Result<JsonView::Fields> JsonView::fields(std::span<const std::string_view> known) const {
    if (!is_object())
        return error(
            fmt::format("must be a JSON object; its fields are {}", fmt::join(known, ", ")));
    Fields found;
    for (auto key = first_item(); key;) {
        const std::string name = key->text();
        const auto field = std::ranges::find(known, name);
        if (field == known.end()) {
            return key->error(fmt::format(
                "unknown field {}{}; the fields are {}", ottla::in_quotes(name),
                suggestion(name, {known.begin(), known.end()}), fmt::join(known, ", ")));
        }
        const auto [entry, is_new] = found.emplace(*field, key->next_item().value_or(JsonView()));
        if (!is_new) return key->error(fmt::format("\"{}\" is given twice", name));
        key = entry->second.next_item();
    }
    return found;
}

std::unexpected<Error> JsonView::error(std::string_view why) const {
    if (source_ == Source::line) return fail(ErrorCode::malformed, std::string(why));
    const auto line = std::ranges::count(document_.substr(0, offset_), '\n') + 1;
    return fail(ErrorCode::malformed, fmt::format("line {}: {}", line, why));
}

}  // namespace ottla::app
