// SPDX-License-Identifier: Apache-2.0
// A value inside valid JSON text. It builds no tree, so it needs no memory, knows its line, and keeps
// its spelling: 1.10 stays 1.10. The text must outlive the view. Errors are `malformed`. pure
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "ottla/result.h"

namespace ottla::app {

class JsonView {
public:
    /// Errors of a file start with "line N: ". For a single line, the caller adds the position.
    enum class Source : uint8_t { file, line };
    using Fields = std::map<std::string_view, JsonView>;

    /// A null, as the value of a field that is missing.
    JsonView() = default;
    static Result<JsonView> parse(std::string_view text, Source source);

    [[nodiscard]] bool is_null() const { return raw_ == "null"; }
    [[nodiscard]] bool is_string() const { return raw_.starts_with('"'); }
    [[nodiscard]] bool is_list() const { return raw_.starts_with('['); }
    [[nodiscard]] bool is_object() const { return raw_.starts_with('{'); }
    /// The content of a string; any other value as it is written.
    [[nodiscard]] std::string text() const;
    /// Nothing for null. The error names the field.
    [[nodiscard]] Result<std::optional<int64_t>> integer(std::string_view name,
                                                         int64_t min,
                                                         int64_t max) const;

    /// The items of a list, or the keys and values of an object in turn.
    [[nodiscard]] std::optional<JsonView> first_item() const;
    [[nodiscard]] std::optional<JsonView> next_item() const;
    /// It must be an object, whose keys are among `known` and do not repeat.
    [[nodiscard]] Result<Fields> fields(std::span<const std::string_view> known) const;

    /// Where it starts in the text.
    [[nodiscard]] size_t offset() const { return offset_; }
    [[nodiscard]] std::unexpected<Error> error(std::string_view why) const;

private:
    /// The next value at or after `offset`; nothing if its list or object ends first.
    [[nodiscard]] std::optional<JsonView> value_from(size_t offset) const;

    std::string_view document_;
    std::string_view raw_ = "null";
    size_t offset_ = 0;
    Source source_ = Source::line;
};

}  // namespace ottla::app
