// SPDX-License-Identifier: Apache-2.0
// The grammar of proto2 and proto3, by recursive descent.
#include <fmt/format.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "schemas/protobuf/file.h"
#include "schemas/protobuf/tokens.h"

namespace ottla::schemas::protobuf {

namespace {

class FileParser {
public:
    explicit FileParser(std::string_view text) : tokens_(text) {}

    Result<File> run() {
        if (tokens_.peek() == "edition")
            tokens_.reject("editions are only supported as a descriptor in base64, not as text");
        if (tokens_.accept("syntax")) {
            tokens_.expect("=");
            file_.syntax = tokens_.string();
            if (file_.syntax != "proto2" && file_.syntax != "proto3")
                tokens_.reject("the syntax must be proto2 or proto3");
            tokens_.expect(";");
        }
        while (!tokens_.peek().empty()) parse_top_level();
        TRY_STATUS(tokens_.status());
        return std::move(file_);
    }

private:
    void parse_top_level() {
        if (tokens_.accept(";") || accept_declaration(file_)) return;
        if (tokens_.accept("service")) return parse_service(file_.services.emplace_back());
        if (tokens_.accept("package")) {
            file_.package = tokens_.dotted_name();
        } else if (!tokens_.accept("import")) {
            tokens_.reject_token("a declaration, such as a message");
        } else if (tokens_.accept("weak")) {
            tokens_.string();  // Confluent does not store weak imports.
        } else {
            auto& imports = tokens_.accept("public") ? file_.public_imports : file_.imports;
            imports.push_back(tokens_.string());
        }
        tokens_.expect(";");
    }

    bool accept_declaration(Scope& scope) {
        if (tokens_.accept("message")) {
            Message& message = scope.messages.emplace_back();
            message.name = tokens_.identifier();
            parse_block([&] { parse_member(message); });
        } else if (tokens_.accept("enum")) {
            Enum& enumeration = scope.enums.emplace_back(Enum{tokens_.identifier()});
            parse_block([&] { parse_member(enumeration); });
        } else if (tokens_.accept("extend")) {
            Extend& extend = scope.extends.emplace_back(Extend{{tokens_.dotted_name()}});
            parse_block([&] { extend.fields.push_back(parse_field()); });
        } else {
            return accept_option(scope.options);
        }
        return true;
    }

    void parse_member(Message& message) {
        if (accept_declaration(message)) return;
        if (tokens_.accept("reserved")) return message.reserved.push_back(parse_ranges(true));
        if (tokens_.accept("extensions"))
            return message.extension_ranges.push_back(parse_ranges(false));
        if (!tokens_.accept("oneof")) return message.fields.push_back(parse_field());
        Oneof& oneof = message.oneofs.emplace_back(Oneof{tokens_.identifier()});
        parse_block([&] {
            if (!accept_option(oneof.options))
                message.fields.push_back(parse_field(message.oneofs.size() - 1));
        });
    }

    void parse_member(Enum& enumeration) {
        if (accept_option(enumeration.options)) return;
        if (tokens_.accept("reserved")) return enumeration.reserved.push_back(parse_ranges(true));
        EnumValue& value = enumeration.values.emplace_back(EnumValue{tokens_.identifier()});
        tokens_.expect("=");
        value.number = tokens_.integer();
        value.options = parse_option_list();
        tokens_.expect(";");
    }

    Field parse_field(std::optional<size_t> oneof = std::nullopt) {
        Field field{.oneof = oneof};
        for (size_t i = 1; i < kLabelNames.size() && field.label == Label::none; ++i) {
            if (tokens_.accept(kLabelNames[i])) field.label = static_cast<Label>(i);
        }
        field.type.written = tokens_.dotted_name();
        const bool is_map = field.type.written == "map" && tokens_.accept("<");
        if ((is_map || oneof) && field.label != Label::none)
            tokens_.reject("a map or a field of a oneof has no label");
        if (file_.syntax == "proto3" && field.label == Label::required)
            tokens_.reject("proto3 has no required fields");
        if (file_.syntax != "proto3" && field.label == Label::none && !is_map && !oneof) {
            tokens_.reject(
                "a field must be optional, required or repeated, unless the file begins with "
                "syntax = \"proto3\";");
        }
        if (is_map) {
            parse_map(field);
        } else {
            field.name = tokens_.identifier();
        }
        tokens_.expect("=");
        field.number = tokens_.integer();
        field.is_group = field.type.written == "group";
        if (field.is_group) {
            Message& body = field.body.emplace_back();
            body.name = field.type.written = field.name;
            parse_block([&] { body.fields.push_back(parse_field()); });
            return field;
        }
        std::map<std::string, Option> last;
        for (Option& option : parse_option_list()) {
            if (option.is_extension || (option.name != "default" && option.name != "json_name")) {
                field.options.push_back(std::move(option));
            } else {
                last[option.name] = option.name == "default"
                                        ? default_option(field.type.written, option.value.text)
                                        : option;
            }
        }
        for (auto& [name, option] : last) field.options.push_back(std::move(option));
        tokens_.expect(";");
        return field;
    }

    void parse_map(Field& field) {
        const Type type = find_scalar(tokens_.peek());
        if (type <= Type::float32 || type == Type::bytes)
            tokens_.reject_token("an integer type, bool or string as the key of a map");
        std::string key = tokens_.identifier();
        tokens_.expect(",");
        std::string value = tokens_.dotted_name();
        tokens_.expect(">");
        field.name = tokens_.identifier();
        declare_map(field, std::move(key), std::move(value));
    }

    RangeList parse_ranges(bool is_reserved) {
        RangeList list;
        do {
            Range& range = list.ranges.emplace_back();
            if (is_reserved && tokens_.is_at_string()) {
                range.name = tokens_.string();
                continue;
            }
            range.first = tokens_.integer();
            if (tokens_.accept("to"))
                range.last = tokens_.accept("max") ? kMaxFieldNumber : tokens_.integer();
        } while (tokens_.accept(","));
        if (!is_reserved) list.options = parse_option_list();
        // Normalizing copies the options to each range.
        if (!list.options.empty() && list.ranges.size() > 8)
            tokens_.reject("more than 8 extension ranges share their options");
        tokens_.expect(";");
        return list;
    }

    void parse_service(Service& service) {
        service.name = tokens_.identifier();
        parse_block([&] {
            if (!accept_option(service.options)) parse_method(service.methods.emplace_back());
        });
    }

    void parse_method(Method& method) {
        tokens_.expect("rpc");
        method.name = tokens_.identifier();
        for (size_t i = 0; i < 2; ++i) {
            if (i == 1) tokens_.expect("returns");
            tokens_.expect("(");
            method.streams[i] = tokens_.accept("stream");
            method.types[i].written = tokens_.dotted_name();
            tokens_.expect(")");
        }
        if (tokens_.accept(";")) return;
        parse_block([&] {
            if (!accept_option(method.options)) tokens_.reject_token("an option");
        });
    }

    bool accept_option(Options& options) {
        if (!tokens_.accept("option")) return false;
        options.push_back(parse_option());
        tokens_.expect(";");
        return true;
    }

    Options parse_option_list() {
        Options options;
        if (!tokens_.accept("[")) return options;
        do options.push_back(parse_option());
        while (tokens_.accept(","));
        tokens_.expect("]");
        return options;
    }

    Option parse_option() {
        Option option{.is_extension = tokens_.accept("(")};
        option.name = tokens_.dotted_name();
        if (option.is_extension) tokens_.expect(")");
        while (option.path.size() < kMaxNesting && tokens_.accept(".")) {
            option.path.push_back(tokens_.peek() == "(" ? parse_enclosed_name("(", ")")
                                                        : tokens_.identifier());
        }
        tokens_.expect("=");
        option.value = parse_value();
        return option;
    }

    std::string parse_enclosed_name(const char* open, const char* close) {
        tokens_.expect(open);
        std::string name = open + tokens_.dotted_name() + close;
        tokens_.expect(close);
        return name;
    }

    Value parse_value() {
        if (tokens_.is_at_string()) return {Value::Kind::string, tokens_.string()};
        const bool is_list = tokens_.peek() == "[";
        if (!is_list && tokens_.peek() != "{") {
            const bool is_number = tokens_.peek().find_first_of("-0123456789") == 0;
            return {is_number ? Value::Kind::number : Value::Kind::word, tokens_.word()};
        }
        Value value{is_list ? Value::Kind::list : Value::Kind::message};
        const auto parse_item = [&] {
            std::string key;
            if (!is_list)
                key = tokens_.peek() == "[" ? parse_enclosed_name("[", "]") : tokens_.dotted_name();
            if (!is_list && tokens_.peek() != "{") tokens_.expect(":");
            value.items.emplace_back(parse_value()).key = std::move(key);
            tokens_.accept(",");
        };
        parse_block(parse_item, is_list ? "[]" : "{}");
        if (!is_list) merge_repeated_keys(value);
        return value;
    }

    void parse_block(const auto& parse_statement, std::string_view brackets = "{}") {
        tokens_.expect(brackets.substr(0, 1));
        if (++depth_ > kMaxNesting)
            tokens_.reject(fmt::format("the file is nested more than {} levels deep", kMaxNesting));
        while (!tokens_.peek().empty() && tokens_.peek() != brackets.substr(1)) {
            if (!tokens_.accept(";")) parse_statement();
        }
        --depth_;
        tokens_.expect(brackets.substr(1));
    }

    Tokens tokens_;
    File file_;
    size_t depth_ = 0;
};

}  // namespace

Result<File> parse_file(std::string_view text) { return FileParser(text).run(); }

}  // namespace ottla::schemas::protobuf
