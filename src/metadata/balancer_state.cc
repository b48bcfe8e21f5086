// SPDX-License-Identifier: Apache-2.0
#include "metadata/balancer_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/numbers.h"
#include "base/settings/balancer.h"
#include "base/uuid.h"
#include "ottla/settings.h"

namespace ottla::metadata {

namespace {

std::vector<std::string> stored_list(const MetadataImage& image, std::string_view name) {
    const std::string* const text = image.config_value(ResourceType::broker, "", name);
    return text == nullptr ? std::vector<std::string>() : split_list(*text);
}

std::optional<BalancerMove> parse_move(std::string text) {
    std::ranges::replace(text, ':', ',');
    const std::vector<std::string> fields = split_list(text);
    // A later version may append fields.
    const std::optional<Uuid> topic = fields.size() >= 6 ? parse_uuid(fields[0]) : std::nullopt;
    if (!topic) return std::nullopt;
    const auto number = [&fields](size_t index) {
        return whole_number<int32_t>(fields[index]).value_or(-1);
    };
    const int32_t goal =
        std::clamp<int32_t>(number(4), 0, std::to_underlying(BalancerGoal::balance));
    return BalancerMove{*topic,
                        PartitionIndex{number(1)},
                        BrokerId{number(2)},
                        BrokerId{number(3)},
                        static_cast<BalancerGoal>(goal),
                        std::clamp(number(5), 0, BalancerMove::kMaxDoublings)};
}

}  // namespace

const Partition* BalancerMove::partition_in(const MetadataImage& image) const {
    const TopicPtr found = image.topic(topic);
    return found ? found->partition(partition) : nullptr;
}

std::vector<BalancerMove> running_moves(const MetadataImage& image) {
    std::vector<BalancerMove> moves;
    for (const std::string& text : stored_list(image, kBalancerMoves)) {
        const std::optional<BalancerMove> move = parse_move(text);
        const Partition* const partition = move ? move->partition_in(image) : nullptr;
        if (partition != nullptr && partition->adding_replicas == std::vector{move->to} &&
            partition->removing_replicas == std::vector{move->from})
            moves.push_back(*move);
    }
    return moves;
}

std::string encode_moves(const std::vector<BalancerMove>& moves) {
    std::string text;
    for (const BalancerMove& move : moves) {
        text += fmt::format("{}{}:{}:{}:{}:{}:{}", text.empty() ? "" : ",", to_string(move.topic),
                            move.partition.value(), move.from.value(), move.to.value(),
                            static_cast<int>(move.goal), move.doublings);
    }
    return text;
}

bool only_moves_differ(const MetadataImage& before, const MetadataImage& after, BrokerId self) {
    const std::string id = std::to_string(self.value());
    // By address, because writing the same values again reloads key stores.
    if (&before.config(ResourceType::broker, id) != &after.config(ResourceType::broker, id))
        return false;
    ConfigValues old_values = before.config(ResourceType::broker, "");
    ConfigValues new_values = after.config(ResourceType::broker, "");
    if (old_values == new_values) return false;
    for (ConfigValues* const values : {&old_values, &new_values})
        values->erase(std::string(kBalancerMoves));
    return old_values == new_values;
}

std::set<BrokerId> decommissioned_brokers(const MetadataImage& image) {
    std::set<BrokerId> brokers;
    for (const std::string& text : stored_list(image, setting::kOttlaBalancerDecommission.name)) {
        if (const auto id = whole_number<int32_t>(text)) brokers.emplace(*id);
    }
    return brokers;
}

}  // namespace ottla::metadata
