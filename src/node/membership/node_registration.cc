// SPDX-License-Identifier: Apache-2.0
#include "node/membership/node_registration.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/interval.h"
#include "base/loopback.h"
#include "base/settings/replication.h"
#include "base/uuid.h"
#include "client/connector.h"
#include "metadata/name_case.h"
#include "metadata/new_addresses.h"

namespace ottla::node {

namespace {

/// Of one attempt. The log then says what the node is waiting for.
constexpr Duration kRegistrationTimeout = std::chrono::seconds(2);
constexpr Duration kOwnAddressTimeout = std::chrono::seconds(1);

/// Clients have to resolve it.
bool is_dns_name(const std::string& host) {
    return !is_loopback_host(host) && !host.contains(':') &&
           host.find_first_not_of("0123456789.") != std::string::npos;
}

Duration address_change_delay(const Settings& settings) {
    return interval_of(settings.number(setting::kOttlaAddressChangeDelayMs));
}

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
        const ErrorCode code =
            response ? static_cast<ErrorCode>(response->error_code) : response.error().code;
        if (response && !is_transient_rejection(code)) {
            co_return fail(code, fmt::format("the active controller rejected the registration of "
                                             "this controller: {}",
                                             name_of(code)));
        }
        std::string awaited =
            "an active controller: " +
            (response ? "the active controller has changed" : response.error().detail);
        const bool go_on = co_await lifecycle_.retries().wait_for(std::move(awaited));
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
    bound_ = for_brokers;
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

/// The address that the listener is bound to, or else the one from which this machine reaches other nodes. The broker's
/// own name cannot tell, because DNS may still have the old address. Empty if it is unknown or no client resolves a name.
Task<std::string> NodeRegistration::find_own_address(std::vector<AdvertisedListener> advertised) {
    if (!bound_) co_return "";
    std::erase_if(advertised, [this](const AdvertisedListener& one) {
        return !is_dns_name(one.endpoint.host) || one.endpoint.host == bound_->host;
    });
    if (advertised.empty()) co_return "";
    if (!bound_->host.empty() && bound_->host != "0.0.0.0" && bound_->host != "::")
        co_return bound_->host;
    std::vector<Endpoint> peers = quorum_.setup().others;
    if (const auto active = quorum_.driver().endpoint_of(quorum_.active_controller()))
        peers.insert(peers.begin(), *active);
    for (const Endpoint& peer : peers) {
        if (lifecycle_.retries().is_over()) break;
        auto connecting = client::connect_unless(lifecycle_.ports(), peer,
                                                 lifecycle_.runtime().now() + kOwnAddressTimeout,
                                                 nullptr, lifecycle_.interrupted());
        const auto stream = co_await std::move(connecting);
        if (!stream) continue;
        const std::string address = (*stream)->local().host;
        (*stream)->close();
        if (!is_loopback_host(address)) co_return address;
    }
    co_return "";
}

bool NodeRegistration::declare_address(const std::string& address,
                                       protocol::BrokerRegistrationRequest& request) const {
    if (address.empty()) return false;
    const std::string feature = std::string(metadata::kAddressFeaturePrefix) + address;
    request.features.push_back({feature, 0, 1});
    const metadata::ImagePtr image = quorum_.image();
    const metadata::Broker* const before = image->broker(config_.id);
    if (before == nullptr || image->brokers.size() < 2) return false;
    const bool has_moved = std::ranges::any_of(before->features, [&feature](const auto& one) {
        return one.first.starts_with(metadata::kAddressFeaturePrefix) && one.first != feature;
    });
    const bool is_new =
        (has_moved || metadata::has_new_address(*image, config_.id)) &&
        lifecycle_.runtime().now() < started_ + address_change_delay(config_.settings);
    if (is_new) request.features.push_back({std::string(metadata::kNewAddressFeature), 0, 1});
    return is_new;
}

Task<> NodeRegistration::end_new_address_later() {
    const Gate::Pass pass = lifecycle_.background().enter();
    if (!pass || lifecycle_.is_stopping()) co_return;
    const Duration left = std::max(
        started_ + address_change_delay(config_.settings) - lifecycle_.runtime().now(), Duration());
    lifecycle_.log().write(
        LogLevel::info,
        fmt::format("this broker has a new IP address, and DNS caches may have the old one: for {} "
                    "s it leads only partitions that no other broker can lead "
                    "(ottla.address.change.delay.ms)",
                    std::chrono::ceil<std::chrono::seconds>(left).count()));
    co_await lifecycle_.sleep_for(left);
    if (!lifecycle_.is_stopping() && !lifecycle_.failure()) membership_.end_new_address();
}

Task<Status> NodeRegistration::register_broker(std::vector<AdvertisedListener> listeners,
                                               bool lacks_logs) {
    CHECK(config_.is_broker && incarnation_id_ == Uuid(), "a broker process has one incarnation");
    const std::string address = co_await find_own_address(listeners);
    auto request = broker_registration(config_, *quorum_.image(), std::move(listeners));
    const bool has_new_address = declare_address(address, request);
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
    CO_TRY_STATUS(co_await membership_.enter(std::move(request), lifecycle_.retries()));
    if (has_new_address) lifecycle_.runtime().spawn(end_new_address_later());
    co_return Status();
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
