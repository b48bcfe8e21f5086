// SPDX-License-Identifier: Apache-2.0
#include "security/jaas.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/java_text.h"

namespace ottla::security {

namespace {

constexpr std::string_view kSymbols = ";{}=";

enum class Syntax : uint8_t {
    java,     ///< java.io.StreamTokenizer, as Kafka and the JDK set it up
    relaxed,  ///< also unquoted paths, URLs and numbers
};

bool is_blank(char c) { return static_cast<unsigned char>(c) <= ' '; }

bool starts_java_word(char c) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || c == '_' || c == '$' || static_cast<unsigned char>(c) >= 0x80;
}

bool continues_java_word(char c) {
    return starts_java_word(c) || (c >= '0' && c <= '9') || c == '.' || c == '-';
}

/// Moves what follows a backslash from `text` to `value`: an octal code, a letter as in C, or any
/// other character as itself.
void take_escape(std::string_view& text, std::string& value) {
    const size_t max_digits = text.front() <= '3' ? 3 : 2;
    char32_t code = 0;
    size_t digits = 0;
    for (; digits < std::min(max_digits, text.size()); ++digits) {
        if (text[digits] < '0' || text[digits] > '7') break;
        code = 8 * code + static_cast<char32_t>(text[digits] - '0');
    }
    if (digits > 0) {
        append_utf8(value, code);
    } else {
        const size_t letter = std::string_view("abfnrtv").find(text.front());
        value += letter == std::string_view::npos ? text.front() : "\a\b\f\n\r\t\v"[letter];
    }
    text.remove_prefix(std::max<size_t>(digits, 1));
}

struct Token {
    std::string text;
    bool is_symbol = false;
    [[nodiscard]] bool is(char symbol) const { return is_symbol && text.starts_with(symbol); }
    /// Of the end of the text.
    [[nodiscard]] bool is_end() const { return is_symbol && text.empty(); }
};

class Scanner {
public:
    Scanner(std::string_view text, Syntax syntax) : rest_(text), syntax_(syntax) {}

    Result<Token> next() {
        TRY_STATUS(skip_blanks());
        if (rest_.empty()) return Token{{}, true};
        const char first = rest_.front();
        if (kSymbols.contains(first)) {
            rest_.remove_prefix(1);
            return Token{std::string(1, first), true};
        }
        if (first == '"' || first == '\'') return quoted(first);
        if (syntax_ == Syntax::java && !starts_java_word(first))
            return bad("the value must be quoted");
        const auto is_in_word = [this](char c) {
            return syntax_ == Syntax::java ? continues_java_word(c)
                                           : !is_blank(c) && !kSymbols.contains(c);
        };
        const auto end = static_cast<size_t>(std::ranges::find_if_not(rest_, is_in_word) - rest_.begin());
        Token word{std::string(rest_.substr(0, end)), false};
        rest_.remove_prefix(end);
        return word;
    }
    std::unexpected<Error> bad(std::string_view what) const {
        return fail(ErrorCode::invalid_config, fmt::format("JAAS, line {}: {}", line_, what));
    }

private:
    void skip(size_t count) {
        count = std::min(count, rest_.size());
        line_ += static_cast<size_t>(std::ranges::count(rest_.substr(0, count), '\n'));
        rest_.remove_prefix(count);
    }
    Status skip_blanks() {
        while (!rest_.empty()) {
            if (is_blank(rest_.front())) {
                skip(1);
            } else if (rest_.starts_with("/*")) {
                const size_t end = rest_.find("*/", 2);
                if (end == std::string_view::npos && syntax_ == Syntax::relaxed) {
                    return bad("unterminated comment");
                }
                skip(std::min(end, rest_.size()) + 2);
            } else if (rest_.starts_with(syntax_ == Syntax::java ? "/" : "//")) {
                skip(rest_.find_first_of("\r\n"));
            } else {
                return {};
            }
        }
        return {};
    }
    Result<Token> quoted(char quote) {
        Token token;
        std::string_view text = rest_.substr(1);
        while (!text.empty() && text.front() != '\n' && text.front() != '\r') {
            const char c = text.front();
            text.remove_prefix(1);
            if (c == quote) {
                skip(rest_.size() - text.size());
                return token;
            }
            if (c == '\\' && !text.empty()) {
                take_escape(text, token.text);
            } else {
                token.text += c;
            }
        }
        if (syntax_ == Syntax::relaxed) return bad("unterminated quoted string");
        skip(rest_.size() - text.size());
        return token;
    }

    std::string_view rest_;
    Syntax syntax_;
    size_t line_ = 1;
};

/// Behind the name of its class, up to ';'.
Result<JaasModule> parse_module(Scanner& scanner, std::string name) {
    JaasModule module{std::move(name), {}};
    TRY(const Token flag, scanner.next());
    if (flag.is_symbol) return scanner.bad("'required' is missing after the login module class");
    while (true) {
        TRY(const Token key, scanner.next());
        if (key.is(';')) return module;
        if (key.is_symbol) return scanner.bad("';' is missing after the last option");
        TRY(const Token equals, scanner.next());
        TRY(const Token value, scanner.next());
        if (!equals.is('=') || value.is_symbol)
            return scanner.bad("options must have the form key=\"value\"");
        module.options.insert_or_assign(key.text, value.text);
    }
}

Result<JaasModule> parse_entry(Scanner scanner) {
    TRY(Token name, scanner.next());
    if (name.is_symbol) return scanner.bad("the login module class name is missing");
    TRY(JaasModule module, parse_module(scanner, std::move(name.text)));
    TRY(const Token end, scanner.next());
    if (!end.is_end()) return scanner.bad("only one login module is allowed");
    return module;
}

Result<JaasFile> parse_file(Scanner scanner) {
    JaasFile file;
    while (true) {
        TRY(const Token context, scanner.next());
        if (context.is_end()) return file;
        TRY(const Token opening, scanner.next());
        if (context.is_symbol || !opening.is('{')) return scanner.bad("expected: Name { ... };");
        std::vector<JaasModule>& modules = file[context.text];
        while (true) {
            TRY(Token name, scanner.next());
            if (name.is('}')) break;
            if (name.is_symbol) return scanner.bad("the login module class name is missing");
            TRY(JaasModule module, parse_module(scanner, std::move(name.text)));
            modules.push_back(std::move(module));
        }
        TRY(const Token end, scanner.next());
        if (!end.is(';')) return scanner.bad("';' is missing after '}'");
    }
}

std::string jaas_string(std::string_view text) {
    std::string quoted = "\"";
    for (const char c : text) {
        const bool is_special = c == '"' || c == '\\' || c == '\n' || c == '\r';
        quoted += is_special ? fmt::format("\\{:03o}", static_cast<int>(c)) : std::string(1, c);
    }
    return quoted + '"';
}

}  // namespace

std::string JaasModule::option(std::string_view key) const {
    const auto found = options.find(key);
    return found == options.end() ? "" : found->second;
}

bool JaasModule::is(std::string_view class_name) const {
    return name == class_name || name.ends_with("." + std::string(class_name));
}

Result<JaasModule> parse_jaas_entry(std::string_view text) {
    auto module = parse_entry({text, Syntax::java});
    return module ? module : parse_entry({text, Syntax::relaxed});
}

Result<JaasFile> parse_jaas_file(std::string_view text) {
    TRY(const std::string decoded, decode_text_file(text));
    auto file = parse_file({decoded, Syntax::java});
    return file ? file : parse_file({decoded, Syntax::relaxed});
}

std::string jaas_file_text(const JaasFile& file) {
    std::string text;
    for (const auto& [context, modules] : file) {
        text += fmt::format("{} {{\n", jaas_string(context));
        for (const JaasModule& module : modules) {
            text += jaas_string(module.name) + " required";
            for (const auto& [key, value] : module.options) {
                text += fmt::format(" {}={}", jaas_string(key), jaas_string(value));
            }
            text += ";\n";
        }
        text += "};\n";
    }
    return text;
}

std::optional<JaasModule> merged_module(const std::vector<JaasModule>& modules,
                                        std::string_view class_name) {
    std::optional<JaasModule> merged;
    for (const JaasModule& module : modules) {
        if (!module.is(class_name)) continue;
        if (!merged) merged = module;
        merged->options.insert(module.options.begin(), module.options.end());
    }
    return merged;
}

}  // namespace ottla::security
