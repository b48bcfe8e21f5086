// SPDX-License-Identifier: Apache-2.0
#include "controller/balancer/departures.h"

#include <fmt/format.h>

#include <optional>
#include <string>

#include "base/numbers.h"
#include "base/uuid.h"
#include "ottla/settings.h"

namespace ottla::balancer {
namespace {

constexpr std::string_view kDeparturePrefix = "#balancer/";

}  // namespace

Departures stored_departures(const metadata::MetadataImage& image, Instant now) {
    Departures stored;
    const metadata::ConfigResource first{metadata::ResourceType::topic,
                                         std::string(kDeparturePrefix)};
    for (auto at = image.configs.lower_bound(first); at != image.configs.end(); ++at) {
        const std::string& name = at->first.name;
        if (at->first.type != first.type || !name.starts_with(kDeparturePrefix)) break;
        const std::vector<std::string> fields = split_list(name.substr(kDeparturePrefix.size()));
        if (fields.size() != 3) continue;
        const auto topic = parse_uuid(fields[0]);
        const auto partition = whole_number<int32_t>(fields[1]);
        const auto broker = whole_number<int32_t>(fields[2]);
        if (!topic || !partition || !broker) continue;
        const PartitionId id{*topic, PartitionIndex{*partition}};
        if (at->second->contains("replica")) stored[{id, BrokerId{*broker}, true}] = now;
        if (at->second->contains("leader")) stored[{id, BrokerId{*broker}, false}] = now;
    }
    return stored;
}

std::vector<protocol::ConfigRecord> departure_changes(const metadata::MetadataImage& image,
                                                      const Departures& wanted) {
    constexpr size_t kMaxRecords = 500;
    std::vector<protocol::ConfigRecord> records;
    const auto add_difference = [&records](const Departures& all, const Departures& except,
                                           const std::optional<std::string>& value) {
        for (const auto& [departure, time] : all) {
            if (records.size() == kMaxRecords || except.contains(departure)) continue;
            const auto& [id, broker, is_replica] = departure;
            records.push_back({static_cast<int8_t>(metadata::ResourceType::topic),
                               fmt::format("{}{},{},{}", kDeparturePrefix, to_string(id.first),
                                           id.second.value(), broker.value()),
                               is_replica ? "replica" : "leader", value});
        }
    };
    const Departures stored = stored_departures(image, {});
    add_difference(wanted, stored, "left");
    add_difference(stored, wanted, std::nullopt);
    return records;
}

}  // namespace ottla::balancer
