// SPDX-License-Identifier: Apache-2.0
#include "schemas/warnings.h"

#include <fmt/format.h>

#include <map>
#include <string_view>

#include "schemas/protobuf/file.h"

namespace ottla::schemas {

namespace {

constexpr size_t kMaxWarnings = 20;

void add_reused_numbers(const std::vector<protobuf::Message>& messages,
                        const std::string& prefix,
                        std::vector<std::string>& warnings) {
    for (const protobuf::Message& message : messages) {
        const std::string name = prefix + message.name;
        std::map<int32_t, std::string_view> fields;
        for (const protobuf::Field& field : message.fields) {
            const auto [first, is_new] = fields.emplace(field.number, field.name);
            if (!is_new && warnings.size() < kMaxWarnings) {
                warnings.push_back(
                    fmt::format("The message {} uses the field number {} twice, for {} and {}.",
                                name, field.number, first->second, field.name));
            }
            add_reused_numbers(field.body, name + ".", warnings);
        }
        add_reused_numbers(message.messages, name + ".", warnings);
    }
}

}  // namespace

std::vector<std::string> find_warnings(const Schema& schema) {
    std::vector<std::string> warnings;
    if (schema.format() != Format::protobuf) return warnings;
    if (const Result<protobuf::File> file = protobuf::parse_file(schema.text()))
        add_reused_numbers(file->messages, "", warnings);
    return warnings;
}

}  // namespace ottla::schemas
