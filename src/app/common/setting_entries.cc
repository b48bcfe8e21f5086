// SPDX-License-Identifier: Apache-2.0
#include "app/common/setting_entries.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/java_text.h"

namespace ottla::app {

broker::ProvidedValuePtr provided_value(std::vector<std::string> files, ComputeValue compute) {
    class FromFiles final : public broker::ProvidedValue {
    public:
        FromFiles(std::vector<std::string> files, ComputeValue compute)
            : files_(std::move(files)), compute_(std::move(compute)) {}
        [[nodiscard]] const std::vector<std::string>& files() const override { return files_; }
        [[nodiscard]] Result<std::string> compute(const broker::KeyFiles& contents) const override {
            return compute_(contents);
        }

    private:
        std::vector<std::string> files_;
        ComputeValue compute_;
    };
    return std::make_shared<const FromFiles>(std::move(files), std::move(compute));
}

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
        found->provided = {};
        return;
    }
    all.push_back(
        {std::string(key), std::move(value), Settings::Source::environment, "environment"});
}

void Entries::follow_file(std::string_view key, const std::string& path) {
    const auto found = std::ranges::find(all, key, &Entry::key);
    CHECK(found != all.end(), "only a setting that exists follows a file");
    found->provided = provided_value({path}, [path](const broker::KeyFiles& contents) {
        const std::string_view text = without_byte_order_mark(contents.at(path));
        return std::string(text.substr(0, text.find_last_not_of("\r\n") + 1));
    });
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
