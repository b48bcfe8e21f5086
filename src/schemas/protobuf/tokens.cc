// SPDX-License-Identifier: Apache-2.0
#include "schemas/protobuf/tokens.h"

#include <fmt/format.h>

#include <charconv>

#include "base/java_text.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "schemas/parsing.h"

namespace ottla::schemas::protobuf {

namespace {

constexpr size_t kMaxTokens = 500'000;

/// As in Confluent's parser, a numeric escape is a character and not a byte.
void append_unescaped(std::string& out, std::string_view text) {
    constexpr std::string_view kLetters = "abfnrtv";
    for (size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '\\' || i + 1 == text.size()) {
            out += text[i];
            continue;
        }
        const char letter = text[++i];
        const std::string_view digits = letter == 'x' ? text.substr(i + 1, 2) : text.substr(i, 3);
        uint32_t code = 0;
        const char* const end =
            std::from_chars(digits.begin(), digits.end(), code, letter == 'x' ? 16 : 8).ptr;
        if (end != digits.begin()) {
            append_utf8(out, code);
            i = static_cast<size_t>(end - text.begin()) - 1;
        } else {
            out += kLetters.contains(letter) ? "\a\b\f\n\r\t\v"[kLetters.find(letter)] : letter;
        }
    }
}

}  // namespace

Tokens::Tokens(std::string_view text)
    : input_(text.data(), static_cast<int>(text.size())), tokenizer_(&input_, this) {
    tokenizer_.set_allow_multiline_strings(true);
    tokenizer_.Next();
}

std::string_view Tokens::peek() {
    return status_ ? std::string_view(tokenizer_.current().text) : std::string_view();
}

std::string Tokens::take() {
    std::string text(peek());
    if (++count_ > kMaxTokens && status_)
        status_ = fail(ErrorCode::message_too_large,
                       fmt::format("the file has more than {} tokens", kMaxTokens));
    if (status_) tokenizer_.Next();
    return text;
}

bool Tokens::accept(std::string_view token) { return peek() == token && !take().empty(); }

void Tokens::expect(std::string_view token) {
    if (!accept(token)) reject_token(in_quotes(token));
}

std::string Tokens::identifier() {
    if (tokenizer_.current().type != Tokenizer::TYPE_IDENTIFIER) reject_token("a name");
    // Unlike protoc, Confluent accepts hyphens, which names that come from topics often have.
    std::string name = take();
    while (!peek().empty() && tokenizer_.current().column == tokenizer_.previous().end_column &&
           (peek() == "-" ||
            (name.back() == '-' && tokenizer_.current().type <= Tokenizer::TYPE_INTEGER))) {
        name += take();
    }
    if (name.size() > kMaxNameBytes)
        reject(fmt::format("a name is longer than {} bytes", kMaxNameBytes));
    return name;
}

std::string Tokens::dotted_name() {
    std::string name = accept(".") ? "." : "";
    name += identifier();
    while (accept(".")) name += '.' + identifier();
    if (name.size() > kMaxNameBytes)
        reject(fmt::format("a name is longer than {} bytes", kMaxNameBytes));
    return name;
}

std::string Tokens::word() {
    const std::string sign = accept("-") ? "-" : "";
    const Tokenizer::TokenType type = tokenizer_.current().type;
    if (type == Tokenizer::TYPE_SYMBOL) reject_token("a value");
    return sign + (type == Tokenizer::TYPE_INTEGER || type == Tokenizer::TYPE_FLOAT
                       ? take()
                       : dotted_name());
}

std::string Tokens::string() {
    if (!is_at_string()) reject_token("a string");
    std::string value;
    while (is_at_string()) {
        const std::string quoted = take();
        append_unescaped(value, std::string_view(quoted).substr(1, quoted.size() - 2));
    }
    if (!is_utf8(value)) reject("a string is not valid UTF-8");
    return value;
}

int32_t Tokens::integer() {
    const std::string sign = accept("-") ? "-" : "";
    const bool is_hex = peek().starts_with("0x") || peek().starts_with("0X");
    const auto value =
        whole_number<int32_t>(sign + std::string(peek().substr(is_hex ? 2 : 0)), is_hex ? 16 : 10);
    if (!value) reject_token("a 32-bit integer");
    take();
    return value.value_or(0);
}

void Tokens::reject(std::string_view problem) {
    reject_at(tokenizer_.current().line, tokenizer_.current().column, problem);
}

void Tokens::reject_token(std::string_view expected) {
    reject(fmt::format("expected {}, found {}", expected,
                       peek().empty() ? "the end" : in_quotes(peek(), 40)));
}

void Tokens::reject_at(int line, int column, std::string_view problem) {
    if (status_) status_ = invalid("line {}, column {}: {}", line + 1, column + 1, problem);
}

void Tokens::on_tokenizer_error(int line, int column, std::string_view problem) {
    // Confluent accepts any character after a backslash, as in the pattern "\d+", and "/*" in a comment.
    const bool is_accepted =
        problem.starts_with("Invalid escape sequence") || problem.contains("inside block comment");
    if (!is_accepted) reject_at(line, column, problem);
}

}  // namespace ottla::schemas::protobuf
