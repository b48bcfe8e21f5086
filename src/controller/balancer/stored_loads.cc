// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/stored_loads.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <tuple>

#include "base/numbers.h"
#include "base/uuid.h"
#include "metadata/balancer_loads.h"
#include "ottla/settings.h"

namespace ottla::balancer {
namespace {

using metadata::kBalancerLoadPrefix;

constexpr std::string_view kLoadKey = "load";
constexpr size_t kMaxStoredLoads = 10'000;
constexpr size_t kMaxLoadRecords = 500;
/// As in the brokers' reports, so that no sum overflows.
constexpr int64_t kMaxLevel = int64_t{1} << 44U;

std::string load_text(const LoadHistory::PlannedLevels& levels) {
    std::string text;
    for (const LoadHistory::PlannedLevel& level : levels)
        text +=
            fmt::format("{}{}{}", text.empty() ? "" : ",", level.swings ? "~" : "", level.value);
    return text;
}

LoadHistory::PlannedLevels parse_load(std::string_view text) {
    LoadHistory::PlannedLevels levels{};
    const std::vector<std::string> fields = split_list(text);
    for (size_t i = 0; i < std::min(fields.size(), kResources); ++i) {
        const bool swings = fields[i].starts_with('~');
        const int64_t value = whole_number<int64_t>(fields[i].substr(swings ? 1 : 0)).value_or(0);
        levels[i] = {std::clamp<int64_t>(value, 0, kMaxLevel), swings};
    }
    return levels;
}

LoadHistory::Summary busiest(const LoadHistory::Summary& all) {
    std::vector<std::tuple<int64_t, int64_t, PartitionId>> ranked;
    ranked.reserve(all.size());
    for (const auto& [id, levels] : all)
        ranked.emplace_back(levels[kServed].value, levels[kStored].value, id);
    std::ranges::sort(ranked, std::greater());
    ranked.resize(std::min(ranked.size(), kMaxStoredLoads));
    LoadHistory::Summary kept;
    for (const auto& [served, stored, id] : ranked) kept.emplace(id, all.at(id));
    return kept;
}

}  // namespace

LoadHistory::Summary stored_loads(const metadata::MetadataImage& image) {
    LoadHistory::Summary stored;
    const metadata::ConfigResource first{metadata::ResourceType::topic,
                                         std::string(kBalancerLoadPrefix)};
    for (auto at = image.configs.lower_bound(first); at != image.configs.end(); ++at) {
        const std::string& name = at->first.name;
        if (at->first.type != first.type || !name.starts_with(kBalancerLoadPrefix)) break;
        const std::vector<std::string> fields = split_list(name.substr(kBalancerLoadPrefix.size()));
        const auto load = at->second->find(kLoadKey);
        if (fields.size() != 2 || load == at->second->end()) continue;
        const auto topic = parse_uuid(fields[0]);
        const auto partition = whole_number<int32_t>(fields[1]);
        if (topic && partition)
            stored[{*topic, PartitionIndex{*partition}}] = parse_load(load->second);
    }
    return stored;
}

std::vector<protocol::ConfigRecord> load_changes(const metadata::MetadataImage& image,
                                                 const LoadHistory::Summary& wanted) {
    std::vector<protocol::ConfigRecord> records;
    const auto add = [&records](const PartitionId& id, std::optional<std::string> value) {
        if (records.size() == kMaxLoadRecords) return;
        records.push_back(
            {static_cast<int8_t>(metadata::ResourceType::topic),
             fmt::format("{}{},{}", kBalancerLoadPrefix, to_string(id.first), id.second.value()),
             std::string(kLoadKey), std::move(value)});
    };
    const LoadHistory::Summary stored = stored_loads(image);
    const LoadHistory::Summary kept = busiest(wanted);
    for (const auto& [id, levels] : stored) {
        if (!kept.contains(id)) add(id, std::nullopt);
    }
    for (const auto& [id, levels] : kept) {
        const auto known = stored.find(id);
        if (known == stored.end() || known->second != levels) add(id, load_text(levels));
    }
    return records;
}

}  // namespace ottla::balancer
