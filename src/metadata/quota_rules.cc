// SPDX-License-Identifier: Apache-2.0
#include "metadata/quota_rules.h"

#include <limits>

namespace ottla::metadata {

namespace {

constexpr std::string_view kUser = "user";
constexpr std::string_view kClientId = "client-id";

/// In the order of QuotaType.
constexpr std::array<std::string_view, 4> kKeys = {
    "producer_byte_rate", "consumer_byte_rate", "controller_mutation_rate", "request_percentage"};

/// Our controller refuses NaN and negative quotas, but a log that Kafka wrote can have them. They throttle nobody there.
double limit_of(double stored) { return stored >= 0 ? stored : std::numeric_limits<double>::max(); }

}  // namespace

QuotaRules::Side QuotaRules::side_of(const QuotaEntity& entity, std::string_view type) {
    const auto found = entity.find(type);
    if (found == entity.end()) return {};
    if (!found->second) return {Side::Kind::any, {}};
    return {Side::Kind::named, *found->second};
}

void QuotaRules::replace(const QuotaEntity& entity, const Quotas& quotas) {
    const std::pair sides{side_of(entity, kUser), side_of(entity, kClientId)};
    if (sides == std::pair<Side, Side>()) return;  // Of an address: connections have those.
    for (size_t type = 0; type < kKeys.size(); ++type) {
        const auto quota = quotas.find(kKeys[type]);
        if (quota == quotas.end()) {
            limits_[type].erase(sides);
        } else {
            limits_[type][sides] = limit_of(quota->second);
        }
    }
}

void QuotaRules::follow(const MetadataImage& image) {
    const auto& quotas = image.client_quotas;
    if (followed_.is_same(quotas)) return;
    auto old = followed_.begin();
    for (const auto& entry : quotas) {
        // Images share most of their entries, which spares the comparison of their names.
        if (old != followed_.end() && &*old == &entry) {
            ++old;
            continue;
        }
        for (; old != followed_.end() && old->first < entry.first; ++old) replace(old->first, {});
        const bool is_known = old != followed_.end() && old->first == entry.first;
        if (!is_known || old->second != entry.second) replace(entry.first, *entry.second);
        if (is_known) ++old;
    }
    for (; old != followed_.end(); ++old) replace(old->first, {});
    followed_ = quotas;
}

std::optional<QuotaShare> QuotaRules::find(QuotaType type,
                                           std::string_view user,
                                           std::string_view client_id) const {
    using enum Side::Kind;
    constexpr std::pair<Side::Kind, Side::Kind> kOrder[] = {
        {named, named}, {named, any},  {named, absent}, {any, named},
        {any, any},     {any, absent}, {absent, named}, {absent, any}};
    const Limits& limits = limits_[static_cast<size_t>(type)];
    if (limits.empty()) return std::nullopt;
    const auto side = [](Side::Kind kind, std::string_view name) {
        return Side{kind, std::string(kind == named ? name : std::string_view())};
    };
    for (const auto& [of_user, of_client] : kOrder) {
        if (of_client != absent && client_id.empty()) continue;
        const auto found = limits.find({side(of_user, user), side(of_client, client_id)});
        if (found == limits.end()) continue;
        return QuotaShare{
            .user = std::string(of_user == absent ? std::string_view() : user),
            .client_id = std::string(of_client == absent ? std::string_view() : client_id),
            .limit = found->second};
    }
    return std::nullopt;
}

std::optional<double> connection_rate(const MetadataImage& image, const std::string& address) {
    if (image.client_quotas.empty()) return std::nullopt;
    for (const auto& name : {std::optional(address), std::optional<std::string>()}) {
        const auto* quotas = image.client_quotas.find(QuotaEntity{{"ip", name}});
        if (quotas == nullptr) continue;
        const auto rate = (*quotas)->find("connection_creation_rate");
        if (rate != (*quotas)->end()) return limit_of(rate->second);
    }
    return std::nullopt;
}

}  // namespace ottla::metadata
