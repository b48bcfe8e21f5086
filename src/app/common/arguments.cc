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

bool Arguments::is_option(std::string_view word) const {
    if (word.size() < 2 || word[0] != '-') return false;
    return word[1] == '-' || (allows_single_dash_ && word[1] >= 'a' && word[1] <= 'z');
}

void Arguments::rename(std::string_view from, std::string_view to) {
    for (std::vector<std::string>* list : {&words_, &typed_}) {
        for (std::string& word : *list) {
            if (word.substr(0, word.find('=')) == from) word.replace(0, from.size(), to);
        }
    }
}

void Arguments::declare(std::string_view name) {
    known_.emplace_back(name);
    alias(name, name);
}

std::optional<std::string> Arguments::word() {
    if (words_.empty() || is_option(words_.front())) return std::nullopt;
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
    declare(name);
    std::vector<std::string> values;
    std::vector<std::string> others;
    bool is_inside = false;
    for (std::string& word : words_) {
        const bool is_name = is_option(word);
        if (is_name) is_inside = word.substr(0, word.find('=')) == name;
        if (is_inside && word == name) continue;
        (is_inside ? values : others)
            .push_back(word.substr(is_inside && is_name ? name.size() + 1 : 0));
    }
    words_ = std::move(others);
    return values;
}

void Arguments::alias(std::string_view other, std::string_view name) {
    rename(other, name);
    if (allows_single_dash_ && other.starts_with("--")) rename(other.substr(1), name);
}

Result<std::vector<std::string>> Arguments::options(std::string_view name) {
    declare(name);
    std::vector<std::string> values;
    with_values_.emplace_back(name);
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
    declare(otherwise);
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
    if (std::ranges::count(values, values.back()) != std::ssize(values)) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} is given more than once, but takes one value", name));
    }
    return std::move(values.back());
}

Status Arguments::keep_last(std::string_view name) {
    TRY(const auto values, options(name));
    if (!values.empty()) words_.push_back(fmt::format("{}={}", name, values.back()));
    return {};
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
    declare(name);
    return std::erase(words_, name) > 0;
}

std::optional<std::string> Arguments::flag_or_option(std::string_view name) {
    declare(name);
    const auto at = std::ranges::find_if(
        words_, [name](const std::string& word) { return word.substr(0, word.find('=')) == name; });
    if (at == words_.end()) return std::nullopt;
    const bool is_apart = *at == name && at + 1 != words_.end() && !is_option(*(at + 1));
    std::string value = is_apart ? *(at + 1) : at->substr(std::min(name.size() + 1, at->size()));
    words_.erase(at, at + (is_apart ? 2 : 1));
    return value;
}

Status Arguments::finish() const {
    for (size_t i = 0; i + 1 < typed_.size(); ++i) {
        const std::string next = typed_[i + 1].substr(0, typed_[i + 1].find('='));
        if (std::ranges::count(with_values_, typed_[i]) == 0 ||
            std::ranges::count(known_, next) == 0)
            continue;
        return fail(
            ErrorCode::invalid_argument,
            fmt::format("{} requires a value, but the option {} follows it", typed_[i], next));
    }
    if (words_.empty()) return {};
    const std::string& word = words_.front();
    const std::string hint =
        word.starts_with('-') ? suggestion(word.substr(0, word.find('=')), known_) : "";
    return fail(ErrorCode::invalid_argument, fmt::format("unexpected argument '{}'{}", word, hint));
}

}  // namespace ottla::app
