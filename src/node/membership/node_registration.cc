// SPDX-License-Identifier: Apache-2.0
#include "node/membership/node_registration.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/uuid.h"
#include "metadata/name_case.h"

namespace ottla::node {

namespace {

/// Of one attempt. The log then says what the node is waiting for.
constexpr Duration kRegistrationTimeout = std::chrono::seconds(2);

Uuid random_id(Runtime& runtime) {
    const uint64_t high = runtime.random();
    const uint64_t low = runtime.random();
    return make_uuid(high, low);
}

}  // namespace

Task<Status> NodeRegistration::register_controller() {
    const auto request =
        controller_registration(config_, *quorum_.image(), random_id(lifecycle_.runtime()));
    while (true) {
        auto registering = quorum_.request(request, kRegistrationTimeout);
        const auto response = co_await std::move(registering);
        if (response && response->error_code == 0) co_return Status();
        if (response) {
            co_return fail(static_cast<ErrorCode>(response->error_code),
                           "the active controller rejected the registration of this controller");
        }
        const bool go_on = co_await lifecycle_.retries().wait_for(
            fmt::format("an active controller: {}", response.error().detail));
        if (!go_on)
            co_return fail(ErrorCode::cancelled,
                           "the node was stopped before its controller was registered");
    }
}

Task<> NodeRegistration::check_addresses(std::vector<AdvertisedListener> advertised,
                                         std::vector<AdvertisedListener> bound) {
    if (quorum_.setup().others.empty() && quorum_.image()->brokers.size() < 2) co_return;
    const auto find = [](const std::vector<AdvertisedListener>& all, const std::string& name) {
        const auto found = std::ranges::find(all, name, &AdvertisedListener::name);
        return found == all.end() ? std::nullopt : std::optional(found->endpoint);
    };
    const std::optional<Endpoint> for_brokers = find(bound, quorum_.peer_listeners().broker);
    const std::optional<Endpoint> told_brokers = find(advertised, quorum_.peer_listeners().broker);
    if (for_brokers && told_brokers) {
        AddressCheck::Address address{
            .setting = "advertised.listeners",
            .told = *told_brokers,
            .bound = *for_brokers,
            .consequence = "This broker stays fenced until the address works",
            .observer = &membership_};
        co_await addresses_.check(std::move(address));
    }
    const std::optional<Endpoint> for_controllers =
        find(bound, quorum_.peer_listeners().controller);
    const std::optional<Endpoint> told_controllers = quorum_.driver().endpoint_of(config_.id);
    if (for_controllers && told_controllers) {
        AddressCheck::Address address{
            .setting = quorum_.setup().static_voters.voters.empty() ? "the voter set of the quorum"
                                                                    : "controller.quorum.voters",
            .told = *told_controllers,
            .bound = *for_controllers,
            .consequence = "The quorum may not survive the failure of another controller"};
        co_await addresses_.check(std::move(address));
    }
}

Task<Status> NodeRegistration::register_broker(std::vector<AdvertisedListener> listeners,
                                               bool lacks_logs) {
    CHECK(config_.is_broker && incarnation_id_ == Uuid(), "a broker process has one incarnation");
    auto request = broker_registration(config_, *quorum_.image(), std::move(listeners));
    request.log_dirs = storage_.directories().directory_ids();
    if (!storage_.ignoring_case().empty())
        request.features.push_back({std::string(metadata::kIgnoresCaseFeature), 0, 1});
    request.incarnation_id = incarnation_id_ = random_id(lifecycle_.runtime());
    const BrokerEpoch clean = storage_.directories().previous_broker_epoch();
    const BrokerEpoch previous = lacks_logs ? BrokerEpoch{-1}
                                            : storage_.incarnation().previous_epoch(
                                                  *quorum_.image(), request.log_dirs, clean);
    request.previous_broker_epoch = previous.value();
    co_await storage_.incarnation().begin(request.incarnation_id, previous, clean.value() >= 0);
    co_return co_await membership_.enter(std::move(request), lifecycle_.retries());
}

Task<> NodeRegistration::advertise(std::vector<AdvertisedListener> listeners) {
    membership_.amend(
        broker_registration(config_, *quorum_.image(), std::move(listeners)).listeners);
    co_return;
}

/// Shards take roles and the broker epoch from the image: they must never see those of another process (KIP-903).
Status NodeRegistration::check_not_replaced(const metadata::MetadataImage& image) const {
    const metadata::Broker* const self = image.broker(config_.id);
    if (!config_.is_broker || self == nullptr || self->incarnation == incarnation_id_) return {};
    return fail(ErrorCode::duplicate_broker_registration,
                fmt::format("another process has registered as broker {}: this one was replaced, "
                            "or two nodes have the same node.id",
                            config_.id.value()));
}

}  // namespace ottla::node
