// SPDX-License-Identifier: Apache-2.0
// Runs our readers on the cases of `run`, which describes the format. ReadConfig.java does the same
// with Java's and Kafka's.
#include <fmt/format.h>

#include <iostream>
#include <sstream>

#include "base/numbers.h"
#include "base/properties.h"
#include "base/protocol_map.h"
#include "base/settings/network.h"
#include "ottla/settings.h"
#include "security/jaas.h"

namespace ottla {
namespace {

using Fields = std::vector<std::string>;

std::string from_hex(std::string_view word) {
    std::string bytes;
    for (size_t at = 1; at < word.size(); at += 2) {
        bytes += static_cast<char>(*whole_number<uint8_t>(word.substr(at, 2), 16));
    }
    return bytes;
}

void add_module(const security::JaasModule& module, Fields& fields) {
    fields.push_back(module.name);
    for (const auto& [key, value] : module.options) fields.insert(fields.end(), {key, value});
}

Result<Fields> read_setting(const std::string& name, const std::string& value, bool of_topic) {
    if (of_topic) {
        TRY_STATUS(check_topic_setting(name, value));
        return Fields{*topic_override({{name, value}}, TopicTextKey(name))};
    }
    Settings settings;
    TRY_STATUS(settings.set(name, value, Settings::Source::file));
    return Fields{settings.text(TextKey(name))};
}

Result<Fields> read_protocols(const KeyValues& values) {
    Settings settings;
    for (const auto& [key, value] : values) {
        TRY_STATUS(settings.set(key, value, Settings::Source::file));
    }
    Fields protocols;
    for (const std::string& listener : settings.list(setting::kListeners)) {
        TRY(std::string name, listener_protocol(settings, listener.substr(0, listener.find(':'))));
        protocols.push_back(std::move(name));
    }
    return protocols;
}

Result<Fields> read(std::string_view kind, const Fields& input) {
    Fields fields;
    if (kind == "properties") {
        TRY(const KeyValues values, parse_properties(input[0]));
        for (const auto& [key, value] : values) fields.insert(fields.end(), {key, value});
    } else if (kind == "escape") {
        fields.push_back(escape_property(input[0]));
    } else if (kind == "jaas") {
        TRY(const security::JaasModule module, security::parse_jaas_entry(input[0]));
        add_module(module, fields);
    } else if (kind == "jaas-file") {
        TRY(security::JaasFile file, security::parse_jaas_file(input[0]));
        for (const security::JaasModule& module : file["KafkaServer"]) add_module(module, fields);
    } else if (kind == "protocols") {
        TRY(const KeyValues values, parse_properties(input[0]));
        return read_protocols(values);
    } else {
        return read_setting(input[0], input[1], kind == "topic");
    }
    return fields;
}

}  // namespace
}  // namespace ottla

int main() {
    for (std::string line; std::getline(std::cin, line);) {
        std::istringstream words(line);
        std::string kind;
        words >> kind;
        ottla::Fields input;
        for (std::string word; words >> word;) input.push_back(ottla::from_hex(word));
        const auto result = ottla::read(kind, input);
        std::cout << (result ? "ok" : "refused");
        for (const std::string& field : result ? *result : ottla::Fields{result.error().detail}) {
            std::cout << " x";
            for (const char c : field) std::cout << fmt::format("{:02x}", static_cast<uint8_t>(c));
        }
        std::cout << '\n';
    }
}
