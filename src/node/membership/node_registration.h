// SPDX-License-Identifier: Apache-2.0
// NodeRegistration: what this process tells the active controller about itself, as a controller and as a broker, and the
// check that the addresses in it work. It also finds out whether the broker's IP address has changed since its last
// registration (metadata/new_addresses.h). It belongs to the control shard.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/directories/node_storage.h"
#include "node/membership/address_check.h"
#include "node/membership/membership.h"
#include "node/membership/registrations.h"
#include "node/quorum/quorum_member.h"

namespace ottla::node {

class NodeRegistration {
public:
    NodeRegistration(Lifecycle& lifecycle,
                     const broker::NodeFacts& config,
                     QuorumMember& quorum,
                     NodeStorage& storage,
                     Membership& membership)
        : lifecycle_(lifecycle),
          config_(config),
          quorum_(quorum),
          storage_(storage),
          membership_(membership),
          addresses_(lifecycle.ports(), lifecycle.log()),
          started_(lifecycle.runtime().now()) {}

    Task<Status> register_controller();
    /// Before `register_broker`, with all listeners bound: can the other nodes reach this one?
    Task<> check_addresses(std::vector<AdvertisedListener> advertised,
                           std::vector<AdvertisedListener> bound);
    /// `lacks_logs`: the broker has lost replicas, so its last shutdown does not count as clean.
    Task<Status> register_broker(std::vector<AdvertisedListener> listeners, bool lacks_logs);
    /// The broker's listeners have changed.
    Task<> advertise(std::vector<AdvertisedListener> listeners);
    [[nodiscard]] Status check_not_replaced(const metadata::MetadataImage& image) const;

    [[nodiscard]] AddressCheck& addresses() { return addresses_; }
    [[nodiscard]] Membership& membership() const { return membership_; }

private:
    Task<std::string> find_own_address(std::vector<AdvertisedListener> advertised);
    /// Adds the features of metadata/new_addresses.h. Returns whether the address is new.
    bool declare_address(const std::string& address,
                         protocol::BrokerRegistrationRequest& request) const;
    Task<> end_new_address_later();

    Lifecycle& lifecycle_;
    const broker::NodeFacts& config_;
    QuorumMember& quorum_;
    NodeStorage& storage_;
    Membership& membership_;
    AddressCheck addresses_;
    const Instant started_;
    /// Of the listener for other brokers, if there are other nodes.
    std::optional<Endpoint> bound_;
    Uuid incarnation_id_;
};

}  // namespace ottla::node
