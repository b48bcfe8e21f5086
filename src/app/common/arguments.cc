// SPDX-License-Identifier: Apache-2.0
#include "app/common/arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "app/common/spelling.h"

namespace ottla::app {

std::optional<int32_t> parse_node_id(std::string_view text) {
    int32_t id = -1;
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, id);
    if (error == std::errc{} && stop == end && id >= 0) return id;
    return std::nullopt;
}

std::string_view without_blanks(std::string_view text) {
    const size_t first = text.find_first_not_of(" \t");
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

std::optional<std::string> Arguments::word() {
    if (words_.empty() || words_.front().starts_with("--")) return std::nullopt;
    std::string first = std::move(words_.front());
    words_.erase(words_.begin());
    return first;
}

std::vector<std::string> Arguments::words() {
    std::vector<std::string> all;
    while (auto next = word()) all.push_back(*std::move(next));
    return all;
}

std::vector<std::string> Arguments::option_words(std::string_view name) {
    known_.emplace_back(name);
    std::vector<std::string> values;
    std::vector<std::string> others;
    bool is_inside = false;
    for (std::string& word : words_) {
        const bool is_option = word.starts_with("--");
        if (is_option) is_inside = word.substr(0, word.find('=')) == name;
        if (is_inside && word == name) continue;
        (is_inside ? values : others)
            .push_back(word.substr(is_inside && is_option ? name.size() + 1 : 0));
    }
    words_ = std::move(others);
    return values;
}

void Arguments::alias(std::string_view other, std::string_view name) {
    for (std::string& word : words_) {
        if (word.substr(0, word.find('=')) == other) word.replace(0, other.size(), name);
    }
}

Result<std::vector<std::string>> Arguments::options(std::string_view name) {
    known_.emplace_back(name);
    std::vector<std::string> values;
    const std::string joined = fmt::format("{}=", name);
    for (auto at = words_.begin(); at != words_.end();) {
        if (at->starts_with(joined)) {
            values.push_back(at->substr(joined.size()));
            at = words_.erase(at);
        } else if (*at == name) {
            if (at + 1 == words_.end()) {
                return fail(ErrorCode::invalid_argument, fmt::format("{} requires a value", name));
            }
            values.push_back(*(at + 1));
            at = words_.erase(at, at + 2);
        } else {
            ++at;
        }
    }
    return values;
}

Result<std::vector<std::optional<std::string>>> Arguments::options_or_flags(
    std::string_view name, std::string_view otherwise) {
    const std::string mark(1, '\0');  // No word of a command line has it.
    std::ranges::replace(words_, otherwise, fmt::format("{}={}", name, mark));
    TRY(const auto all, options(name));
    std::vector<std::optional<std::string>> values;
    for (const std::string& one : all)
        values.push_back(one == mark ? std::nullopt : std::optional(one));
    return values;
}

Result<std::optional<std::string>> Arguments::option(std::string_view name) {
    TRY(auto values, options(name));
    if (values.empty()) return std::nullopt;
    return std::move(values.back());
}

Result<std::string> Arguments::option_or(std::string_view name, std::string_view otherwise) {
    TRY(auto value, option(name));
    return value ? *std::move(value) : std::string(otherwise);
}

Result<std::optional<int64_t>> Arguments::number(std::string_view name,
                                                 int64_t least,
                                                 int64_t most) {
    TRY(const auto text, option(name));
    if (!text) return std::nullopt;
    int64_t value = 0;
    const char* end = text->data() + text->size();
    const auto [stop, error] =
        std::from_chars(text->data() + (text->starts_with('+') ? 1 : 0), end, value);
    if (error != std::errc{} || stop != end || value < least || value > most) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} {}: must be a number from {} to {}", name, *text, least, most));
    }
    return value;
}

bool Arguments::flag(std::string_view name) {
    known_.emplace_back(name);
    return std::erase(words_, name) > 0;
}

std::optional<std::string> Arguments::flag_or_option(std::string_view name) {
    const auto at = std::ranges::find(words_, name);
    const bool has_value =
        at == words_.end() || (at + 1 != words_.end() && !(at + 1)->starts_with("--"));
    if (!has_value) {
        words_.erase(at);
        return "";
    }
    return option(name).value_or(std::nullopt);
}

Status Arguments::finish() const {
    if (words_.empty()) return {};
    const std::string& word = words_.front();
    const std::string hint =
        word.starts_with('-') ? suggestion(word.substr(0, word.find('=')), known_) : "";
    return fail(ErrorCode::invalid_argument, fmt::format("unexpected argument '{}'{}", word, hint));
}

}  // namespace ottla::app
