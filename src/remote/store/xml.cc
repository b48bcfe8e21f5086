// SPDX-License-Identifier: Apache-2.0
#include "remote/store/xml.h"

#include <expat.h>

#include <fmt/format.h>

#include <memory>
#include <utility>

namespace ottla::remote {

namespace {

constexpr size_t kMaxXmlDepth = 16;
constexpr size_t kMaxXmlElements = 50'000;

struct XmlBuilder {
    static XmlBuilder& of(void* builder) { return *static_cast<XmlBuilder*>(builder); }

    static void on_start(void* builder, const char* name, const char** /*attributes*/) {
        XmlBuilder& self = of(builder);
        self.open.emplace_back().name = name;
        if (self.open.size() > kMaxXmlDepth || ++self.count > kMaxXmlElements)
            XML_StopParser(self.parser, XML_FALSE);
    }
    static void on_end(void* builder, const char* /*name*/) {
        std::vector<XmlElement>& stack = of(builder).open;
        if (stack.size() == 1) return;
        stack[stack.size() - 2].children.push_back(std::move(stack.back()));
        stack.pop_back();
    }
    static void on_text(void* builder, const char* text, int size) {
        of(builder).open.back().text.append(text, static_cast<size_t>(size));
    }
    static void on_doctype(void* builder, const char*, const char*, const char*, int) {
        XML_StopParser(of(builder).parser, XML_FALSE);
    }

    XML_Parser parser;
    std::vector<XmlElement> open{};
    size_t count = 0;
};

}  // namespace

std::string XmlElement::find(std::string_view wanted) const {
    for (const XmlElement& child : children) {
        std::string found = child.name == wanted ? child.text : child.find(wanted);
        if (!found.empty()) return found;
    }
    return "";
}

Result<XmlElement> parse_xml(std::string_view text) {
    const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(
        XML_ParserCreate(nullptr), &XML_ParserFree);
    XmlBuilder builder{parser.get()};
    XML_SetUserData(parser.get(), &builder);
    XML_SetElementHandler(parser.get(), &XmlBuilder::on_start, &XmlBuilder::on_end);
    XML_SetCharacterDataHandler(parser.get(), &XmlBuilder::on_text);
    XML_SetStartDoctypeDeclHandler(parser.get(), &XmlBuilder::on_doctype);
    if (XML_Parse(parser.get(), text.data(), static_cast<int>(text.size()), XML_TRUE) !=
        XML_STATUS_OK)
        return fail(ErrorCode::io_error, "the response is not valid XML");
    return std::move(builder.open.front());
}

std::string xml_escaped(std::string_view text) {
    std::string escaped;
    for (const char c : text)
        escaped += std::string_view("<>&\r\n").contains(c) ? fmt::format("&#{};", int{c})
                                                           : std::string(1, c);
    return escaped;
}

}  // namespace ottla::remote
