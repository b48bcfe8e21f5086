// SPDX-License-Identifier: Apache-2.0
// Pattern: a regular expression of a JSON schema, matched by RE2 in linear time. One that RE2 cannot
// run, such as a lookahead, is accepted but has no result. Any thread may use it. pure
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "ottla/result.h"

namespace ottla::schemas::json {

class Pattern {
public:
    /// It is not compiled once the other patterns of its schema take too much memory.
    Pattern(std::string_view text, size_t bytes_of_others);

    [[nodiscard]] std::string_view text() const { return text_; }
    /// Fails if no dialect would accept the pattern.
    [[nodiscard]] Status check_syntax() const;
    /// Whether it matches anywhere in `subject`.
    [[nodiscard]] std::optional<bool> search(std::string_view subject) const;
    /// Estimates, in bytes.
    [[nodiscard]] size_t memory_size() const { return memory_size_; }
    [[nodiscard]] size_t search_cost(std::string_view subject) const;

private:
    struct Program;

    std::string_view text_;
    std::shared_ptr<const Program> program_;
    size_t memory_size_ = 0;
};

}  // namespace ottla::schemas::json
