// SPDX-License-Identifier: Apache-2.0
// BrokerLinks: one shard's connections to other brokers, by broker id. Close it before it is destroyed.
#pragma once

#include <map>

#include "client/connections.h"
#include "shard/services.h"

namespace ottla::broker {

class BrokerLinks {
public:
    explicit BrokerLinks(const Services& services);

    /// Valid until the caller waits for something other than a call on it.
    Task<Result<client::Connection*>> to(BrokerId id, Instant deadline);
    /// Fails the calls to brokers that are fenced now. A paused broker closes no connection.
    void abort_fenced();
    Task<> close() { return connections_.close(); }

private:
    const Services& services_;
    const std::string listener_;
    client::Connections connections_;
    std::map<BrokerId, Endpoint> used_;
};

}  // namespace ottla::broker
