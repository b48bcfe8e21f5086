// SPDX-License-Identifier: Apache-2.0
#include "node/membership/registrations.h"

#include <fmt/format.h>

#include "base/settings/process.h"
#include "config/http_listeners.h"
#include "metadata/backup.h"
#include "metadata/extensions.h"
#include "metadata/features.h"
#include "node/directories/log_directories.h"

namespace ottla::node {

namespace {

int16_t protocol_of(const broker::NodeFacts& facts, const std::string& listener) {
    const auto found = facts.protections.find(listener);
    const bool is_known = found != facts.protections.end() && found->second;
    return static_cast<int16_t>(is_known ? found->second->protocol
                                         : metadata::SecurityProtocol::plaintext);
}

template <class Request>
void add_feature_ranges(Request& request, const metadata::MetadataImage& image) {
    for (const auto& [name, range] : metadata::supported_features()) {
        // So that no controller finalizes a level that is not served here.
        const int16_t most = std::max(metadata::find_feature(name)->serves, image.feature(name));
        request.features.push_back({name, range.min, most});
    }
    request.features.push_back(
        {std::string(metadata::kOttlaVersion), 0, metadata::kConfirmedBackupLevel});
}

}  // namespace

Status check_served_levels(const metadata::MetadataImage& image) {
    std::string lowered;
    for (const metadata::Feature& feature : metadata::features()) {
        if (image.feature(feature.name) <= feature.serves) continue;
        lowered += fmt::format(" --feature {}={}", feature.name, feature.serves);
    }
    if (lowered.empty()) return {};
    return fail(ErrorCode::unsupported_version,
                fmt::format("the cluster has finalized feature levels that this version does not "
                            "support; downgrade them first through a running broker: "
                            "kafka-features downgrade{}",
                            lowered));
}

protocol::BrokerRegistrationRequest broker_registration(const broker::NodeFacts& facts,
                                                        const metadata::MetadataImage& image,
                                                        std::vector<AdvertisedListener> listeners) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = facts.id.value();
    request.cluster_id = facts.cluster_id;
    for (AdvertisedListener& listener : listeners) {
        const int16_t protocol = listener.protocol ? static_cast<int16_t>(*listener.protocol)
                                                   : protocol_of(facts, listener.name);
        request.listeners.push_back({std::move(listener.name), std::move(listener.endpoint.host),
                                     listener.endpoint.port, protocol});
    }
    add_feature_ranges(request, image);
    if (has_listener(facts.settings, broker::kRegistryListener))
        request.features.push_back({std::string(metadata::kSchemaRegistryFeature), 0, 1});
    request.rack = facts.settings.find(setting::kBrokerRack);
    return request;
}

protocol::ControllerRegistrationRequest controller_registration(
    const broker::NodeFacts& facts, const metadata::MetadataImage& image, const Uuid& incarnation) {
    protocol::ControllerRegistrationRequest request;
    request.controller_id = facts.id.value();
    request.incarnation_id = incarnation;
    for (auto& endpoint : LogDirectories::voter_endpoints(facts)) {
        const int16_t protocol = protocol_of(facts, endpoint.listener);
        request.listeners.push_back(
            {std::move(endpoint.listener), std::move(endpoint.host), endpoint.port, protocol});
    }
    add_feature_ranges(request, image);
    return request;
}

bool has_registration(const metadata::MetadataImage& image, BrokerId id, BrokerEpoch epoch) {
    const metadata::Broker* const known = image.broker(id);
    return image.end.value() > epoch.value() && known != nullptr && known->epoch >= epoch;
}

}  // namespace ottla::node
