// SPDX-License-Identifier: Apache-2.0
#include "app/common/setting_entries.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/java_text.h"

namespace ottla::app {

void Entries::add(const KeyValues& values, Settings::Source source, std::string_view from) {
    std::map<std::string, size_t> positions;
    for (size_t i = 0; i < all.size(); ++i) positions.emplace(all[i].key, i);
    for (const auto& [key, value] : values) {
        const auto [at, is_new] = positions.try_emplace(key, all.size());
        if (is_new) all.emplace_back();
        all[at->second] = {key, value, source, std::string(from)};
    }
}

void Entries::set(std::string_view key, std::string value) {
    const auto found = std::ranges::find(all, key, &Entry::key);
    if (found != all.end()) {
        found->value = std::move(value);
        return;
    }
    all.push_back(
        {std::string(key), std::move(value), Settings::Source::environment, "environment"});
}

void Entries::set_default(std::string_view key, std::string value) {
    if (!has(key)) set(key, std::move(value));
}

void Entries::erase(std::string_view key) {
    std::erase_if(all, [key](const Entry& entry) { return entry.key == key; });
}

const Entry* Entries::find(std::string_view key) const {
    const auto found = std::ranges::find(all, key, &Entry::key);
    return found == all.end() ? nullptr : &*found;
}

std::string Entries::text(std::string_view key) const {
    const Entry* const entry = find(key);
    return entry == nullptr ? std::string() : std::string(java_trim(entry->value));
}

std::string Entries::describe(std::string_view key) const {
    const Entry* const entry = find(key);
    CHECK(entry != nullptr, "only a setting that exists is described");
    if (entry->from.starts_with("KAFKA_")) return fmt::format("{}={}", entry->from, text(key));
    return fmt::format("{}={} ({})", key, text(key), entry->from);
}

}  // namespace ottla::app
