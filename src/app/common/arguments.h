// SPDX-License-Identifier: Apache-2.0
// The words of a command line: positional words, `--name value` or `--name=value`, and `--flag`.
// A command takes what it knows and then calls `finish`, which refuses whatever is left by name.
// pure
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/result.h"

namespace ottla::app {

/// The id of a node, a number from 0 on; nothing for anything else.
std::optional<int32_t> parse_node_id(std::string_view text);
std::string_view without_blanks(std::string_view text);

class Arguments {
public:
    explicit Arguments(std::vector<std::string> words) : words_(std::move(words)), typed_(words_) {}

    /// From now on `-name` means `--name`, as in Kafka's tools.
    void allow_single_dash() { allows_single_dash_ = true; }

    /// The next positional word; nothing when there is none before an option or the end.
    std::optional<std::string> word();
    /// All positional words up to the next option.
    std::vector<std::string> words();
    /// The value of an option, wherever it stands; invalid_argument when its value is missing.
    /// The same error if it is given twice with different values.
    Result<std::optional<std::string>> option(std::string_view name);
    Result<std::string> option_or(std::string_view name, std::string_view otherwise);
    /// Every value of a repeatable option, in order.
    Result<std::vector<std::string>> options(std::string_view name);
    /// The same for an option that takes all words up to the next option.
    std::vector<std::string> option_words(std::string_view name);
    /// The same for an option for which the flag `otherwise` may stand: then nothing, in its place.
    Result<std::vector<std::optional<std::string>>> options_or_flags(std::string_view name,
                                                                     std::string_view otherwise);
    Result<std::optional<int64_t>> number(std::string_view name, int64_t least, int64_t most);
    bool flag(std::string_view name);
    /// An option whose value may be missing: then it is "". Nothing when it does not stand there.
    std::optional<std::string> flag_or_option(std::string_view name);
    /// Lets the last value of the option win, so that a wrapper script can give it a default.
    Status keep_last(std::string_view name);
    /// Makes `other` a second spelling of the option `name`.
    void alias(std::string_view other, std::string_view name);
    /// invalid_argument naming the first word that nobody took, and a known option that is close.
    /// Also for an option that is followed by another one instead of its value.
    Status finish() const;

private:
    [[nodiscard]] bool is_option(std::string_view word) const;
    void rename(std::string_view from, std::string_view to);
    void declare(std::string_view name);

    std::vector<std::string> words_;
    std::vector<std::string> typed_;  ///< all words, also those that were taken
    std::vector<std::string> with_values_;
    bool allows_single_dash_ = false;
    std::vector<std::string> known_;  ///< the options that the command has looked for
};

}  // namespace ottla::app
