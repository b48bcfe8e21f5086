// SPDX-License-Identifier: Apache-2.0
// Prints a file in the layout that Confluent's registry stores. The body of a block is a series of
// sections, each of which begins with a line break if it has any content.
#include <fmt/format.h>

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "schemas/protobuf/file.h"

namespace ottla::schemas::protobuf {

namespace {

std::string string_literal(std::string_view text) {
    constexpr std::string_view kEscaped = "\a\b\f\n\r\t\v\\'\"";
    std::string out = "\"";
    for (const char c : text) {
        if (kEscaped.contains(c)) {
            out += {'\\', "abfnrtv\\'\""[kEscaped.find(c)]};
        } else {
            out += c == '\0' ? "\\000" : std::string_view(&c, 1);
        }
    }
    return out += '"';
}

class FilePrinter {
public:
    explicit FilePrinter(Extensions extensions)
        : has_extensions_(extensions == Extensions::printed) {}

    std::string run(const auto& root) {
        print(root);
        return std::move(out_);
    }

private:
    void print(const File& file) {
        if (!file.syntax.empty()) line("syntax = " + string_literal(file.syntax) + ';');
        if (!file.package.empty()) line("package " + file.package + ';');
        begin_section();
        for (const std::string& path : file.imports) line("import " + string_literal(path) + ';');
        for (const std::string& path : file.public_imports)
            line("import public " + string_literal(path) + ';');
        section(file.options);
        section(file.messages);
        print_each(file.enums);
        if (has_extensions_) section(file.extends);
        section(file.services);
    }

    void print(const Message& message) {
        open("message " + message.name);
        for (const RangeList& list : message.reserved) print("reserved ", list);
        section(message.options);
        const auto fields = message.fields_by_oneof();
        field_section(fields.back(), false);
        begin_section();
        for (size_t i = 0; i < message.oneofs.size(); ++i) {
            open("oneof " + message.oneofs[i].name);
            print_each(message.oneofs[i].options);
            for (const bool groups : {false, true}) field_section(fields[i], groups);
            close();
        }
        field_section(fields.back(), true);
        if (has_extensions_) {
            begin_section();
            for (const RangeList& list : message.extension_ranges) print("extensions ", list);
            section(message.extends);
        }
        section(message.messages);
        print_each(message.enums);
        close();
    }

    void field_section(const std::vector<const Field*>& fields, bool groups) {
        begin_section();
        for (const Field* field : fields) {
            if (field->is_group == groups) print(*field);
        }
    }

    void print(const Field& field) {
        if (field.label != Label::none)
            write(std::string(kLabelNames[static_cast<size_t>(field.label)]) + ' ');
        const std::string numbered = fmt::format(" {} = {}", field.name, field.number);
        if (field.is_group) {
            open("group" + numbered);
            print_each(field.body[0].fields);
            return close();
        }
        if (field.body.empty()) write(field.type.written);
        for (const Message& entry : field.body)
            write(fmt::format("map<{}, {}>", entry.fields[0].type.written,
                              entry.fields[1].type.written));
        write(numbered);
        end_statement(field.options);
    }

    void print(const Enum& enumeration) {
        open("enum " + enumeration.name);
        for (const RangeList& list : enumeration.reserved) print("reserved ", list);
        print_each(enumeration.options);
        for (const EnumValue& value : enumeration.values) {
            write(fmt::format("{} = {}", value.name, value.number));
            end_statement(value.options);
        }
        close();
    }

    void print(const char* keyword, const RangeList& list) {
        for (const Range& range : list.ranges) {
            write(std::exchange(keyword, ", "));
            write(range.name ? string_literal(*range.name) : std::to_string(range.first));
            if (range.last)
                write(*range.last < kMaxFieldNumber ? fmt::format(" to {}", *range.last)
                                                    : " to max");
        }
        end_statement(list.options);
    }

    void print(const Extend& extend) {
        open("extend " + extend.target.written);
        print_each(extend.fields);
        close();
    }

    void print(const Service& service) {
        open("service " + service.name);
        print_each(service.options);
        section(service.methods);
        close();
    }

    void print(const Method& method) {
        const auto type = [&](size_t i) {
            return (method.streams[i] ? "stream " : "") + method.types[i].written;
        };
        const std::string head =
            fmt::format("rpc {} ({}) returns ({})", method.name, type(0), type(1));
        if (shown(method.options).empty()) return line(head + ';');
        open(head);
        print_each(method.options);
        close("};");
    }

    void print(const Option& option) {
        if (shown({&option, 1}).empty()) return;
        write("option ");
        print(&option);
        line(";");
    }

    /// The assignment alone, as it appears in a list.
    void print(const Option* option) {
        write(option->is_extension ? '(' + option->name + ')' : option->name);
        for (const std::string& part : option->path) write('.' + part);
        write(" = ");
        const Value& value = option->value;
        value.kind == Value::Kind::list ? print_list(value.items, "[]", value.items.size() == 1)
                                        : print(value);
    }

    void print(const Value& value) {
        if (!value.key.empty()) write(value.key + ": ");
        if (value.kind >= Value::Kind::message)
            return print_list(value.items, value.kind == Value::Kind::list ? "[]" : "{}", false);
        write(value.kind == Value::Kind::string ? string_literal(value.text) : value.text);
    }

    void end_statement(const Options& options) {
        if (const auto list = shown(options); !list.empty()) {
            write(" ");
            print_list(list, "[]", list.size() == 1);
        }
        line(";");
    }

    void print_list(const auto& items, std::string_view brackets, bool is_inline) {
        write(brackets.substr(0, 1));
        if (is_inline) {
            print(items[0]);
        } else {
            line("");
            ++depth_;
            for (const auto& item : items) {
                print(item);
                line(&item == &items.back() ? "" : ",");
            }
            --depth_;
        }
        write(brackets.substr(1));
    }

    std::vector<const Option*> shown(std::span<const Option> options) const {
        std::vector<const Option*> list;
        for (const Option& option : options) {
            if (has_extensions_ || !option.is_extension || option.name.starts_with("confluent."))
                list.push_back(&option);
        }
        return list;
    }

    void print_each(const auto& items) {
        for (const auto& item : items) print(item);
    }
    void section(const auto& items) {
        begin_section();
        print_each(items);
    }
    void begin_section() { owes_break_ = true; }

    void open(const std::string& head) {
        write(head + " {");
        ++depth_;
        begin_section();
    }
    void close(const char* end = "}") {
        --depth_;
        owes_break_ = false;
        line(end);
    }

    void line(std::string_view text) {
        write(text);
        out_ += '\n';
    }
    void write(std::string_view text) {
        if (std::exchange(owes_break_, false)) {
            // An empty line is indented like the head of its block.
            if (out_.ends_with('\n') && depth_ > 0) out_.append(2 * (depth_ - 1), ' ');
            out_ += '\n';
        }
        if (out_.ends_with('\n')) out_.append(2 * depth_, ' ');
        out_ += text;
    }

    bool has_extensions_;
    bool owes_break_ = false;
    size_t depth_ = 0;
    std::string out_;
};

}  // namespace

std::string print_file(const File& file, Extensions extensions) {
    return FilePrinter(extensions).run(file);
}

std::string print_value(const Value& value) { return FilePrinter(Extensions::printed).run(value); }

}  // namespace ottla::schemas::protobuf
