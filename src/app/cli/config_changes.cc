// SPDX-License-Identifier: Apache-2.0
#include "app/cli/config_changes.h"

#include <fmt/format.h>

namespace ottla::app {

namespace {

Result<client::ConfigChange> parse_pair(std::string_view option, std::string_view text) {
    const size_t equals = text.find('=');
    const std::string_view name = without_blanks(text.substr(0, equals));
    if (equals == std::string_view::npos || name.empty()) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("{} {}: must be key=value", option, text));
    }
    return client::ConfigChange{std::string(name),
                                std::string(without_blanks(text.substr(equals + 1)))};
}

}  // namespace

Result<std::vector<client::ConfigChange>> take_config_changes(Arguments& arguments,
                                                              std::string_view set,
                                                              std::string_view remove) {
    std::vector<client::ConfigChange> changes;
    TRY(const auto pairs, arguments.options(set));
    for (const std::string& text : pairs) {
        TRY(auto change, parse_pair(set, text));
        changes.push_back(std::move(change));
    }
    TRY(const auto names, arguments.options(remove));
    for (const std::string& name : names) changes.push_back({name, std::nullopt});
    return changes;
}

Result<std::vector<client::ConfigChange>> parse_added_configs(std::string_view text) {
    std::vector<client::ConfigChange> changes;
    while (!text.empty()) {
        size_t end = 0;
        for (bool is_list = false; end < text.size() && (is_list || text[end] != ','); ++end) {
            if (text[end] == '[') is_list = true;
            if (text[end] == ']') is_list = false;
        }
        TRY(auto change, parse_pair("--add-config", text.substr(0, end)));
        std::string& value = *change.value;
        if (value.starts_with('[') && value.ends_with(']'))
            value = value.substr(1, value.size() - 2);
        std::erase_if(changes,
                      [&change](const auto& earlier) { return earlier.name == change.name; });
        changes.push_back(std::move(change));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return changes;
}

}  // namespace ottla::app
