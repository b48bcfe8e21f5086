// SPDX-License-Identifier: Apache-2.0
#include "schemas/json/patterns.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <string>

#include "base/printable.h"
#include "schemas/parsing.h"

namespace ottla::schemas::json {

namespace {

constexpr size_t kMaxProgramBytes = size_t{256} << 10;
constexpr size_t kMaxBytesPerSchema = size_t{16} << 20;
/// A class such as \p{L} has hundreds of ranges, which RE2 builds before it checks the size.
constexpr size_t kBytesPerUnicodeClass = 8192;

size_t parsed_size(std::string_view text) {
    size_t size = 2048 + 16 * text.size();
    for (size_t i = 1; i < text.size(); ++i) {
        if (text[i - 1] == '\\' && (text[i] == 'p' || text[i] == 'P'))
            size += kBytesPerUnicodeClass;
    }
    return size;
}

/// RE2 writes \u00e9 as \x{00e9}.
std::string in_re2_syntax(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const bool is_code = text.starts_with("\\u") && text.size() >= 6 && text[2] != '{';
        const std::string_view piece = text.substr(0, is_code ? 6 : text[0] == '\\' ? 2 : 1);
        out += is_code ? fmt::format("\\x{{{}}}", piece.substr(2)) : piece;
        text.remove_prefix(piece.size());
    }
    return out;
}

}  // namespace

struct Pattern::Program : RE2 {
    using RE2::RE2;
};

Pattern::Pattern(std::string_view text, size_t bytes_of_others) : text_(text) {
    if (bytes_of_others > kMaxBytesPerSchema || parsed_size(text) > kMaxProgramBytes) return;
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(kMaxProgramBytes);
    options.set_never_capture(true);
    program_ = std::make_shared<Program>(in_re2_syntax(text), options);
    const bool is_too_large = program_->error_code() == RE2::ErrorPatternTooLarge;
    memory_size_ = parsed_size(text) +
                   (is_too_large ? kMaxProgramBytes
                                 : 16 * static_cast<size_t>(std::max(program_->ProgramSize(), 0)));
}

Status Pattern::check_syntax() const {
    const RE2::ErrorCode code = program_ ? program_->error_code() : RE2::NoError;
    const bool is_reversed_range =
        code == RE2::ErrorBadCharRange && !program_->error_arg().contains('\\');
    if (is_reversed_range || code == RE2::ErrorMissingBracket || code == RE2::ErrorMissingParen ||
        code == RE2::ErrorUnexpectedParen || code == RE2::ErrorTrailingBackslash ||
        code == RE2::ErrorRepeatArgument) {
        return invalid("the pattern {} is invalid: {}", in_quotes(text_),
                       printable(program_->error(), 100));
    }
    return {};
}

std::optional<bool> Pattern::search(std::string_view subject) const {
    if (!program_ || !program_->ok()) return std::nullopt;
    return RE2::PartialMatch({subject.data(), subject.size()}, *program_);
}

size_t Pattern::search_cost(std::string_view subject) const {
    return 64 + (program_ && program_->ok() ? subject.size() * (memory_size_ / 512) : 0);
}

}  // namespace ottla::schemas::json
