// SPDX-License-Identifier: Apache-2.0
// Regular expressions, replacements and case mapping with Java's syntax and results, by PCRE2 and
// libunistring. They are for rules that operators write: matching backtracks, within a fixed number
// of steps. Patterns that clients send are read by RE2. Texts are UTF-8. pure
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::security {

/// Immutable, and usable on any thread.
class JavaRegex {
public:
    struct Piece {
        std::string text;
        std::optional<size_t> group;  ///< follows the text
    };
    using Replacement = std::vector<Piece>;

    /// invalid_config names what is wrong or not supported.
    static Result<JavaRegex> compile(std::string_view pattern);

    [[nodiscard]] size_t group_count() const;
    /// `$1` and `${name}` are groups, and a backslash quotes the next character. invalid_config
    /// where Java would throw at the first match.
    [[nodiscard]] Result<Replacement> parse_replacement(std::string_view text) const;

    /// These fail if `text` is not UTF-8, or matching takes too many steps.
    [[nodiscard]] Result<bool> matches(std::string_view text) const;
    enum class Scope : uint8_t { first, all };
    [[nodiscard]] Result<std::string> replace(std::string_view text,
                                              const Replacement& replacement,
                                              Scope scope) const;

private:
    struct Compiled;
    explicit JavaRegex(std::shared_ptr<const Compiled> compiled) : compiled_(std::move(compiled)) {}

    std::shared_ptr<const Compiled> compiled_;
};

/// As String.toLowerCase and toUpperCase in an English locale: "ß" becomes "SS".
std::string unicode_lower(std::string_view text);
std::string unicode_upper(std::string_view text);

}  // namespace ottla::security
