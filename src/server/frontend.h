// SPDX-License-Identifier: Apache-2.0
// Frontend: what the connections of one shard have in common: the tables of APIs, the client quotas, the
// memory budgets and the audit queue. It is the first feature of a shard; the others add their APIs to it.
#pragma once

#include <memory>
#include <span>

#include "ottla/sync.h"
#include "server/api_table.h"
#include "shard/feature.h"

namespace ottla::audit {
class Queue;
}  // namespace ottla::audit
namespace ottla::broker {
class ClientQuotas;
class ConnectionMemory;
}  // namespace ottla::broker

namespace ottla::server {

class ClientActivity;
class ConnectionQuota;
class RequestCounters;

class Frontend final : public broker::Feature {
public:
    /// Adds the APIs that every listener has: ApiVersions and SASL.
    explicit Frontend(const broker::Services& services);
    ~Frontend() override;

    /// Before the server is constructed. The handlers of `rows` get `feature` in their context.
    void add_apis(broker::Feature& feature, std::span<const ApiHandler> rows);
    [[nodiscard]] const ApiTable& apis(bool is_controller_listener) const {
        return is_controller_listener ? controller_apis_ : broker_apis_;
    }

    [[nodiscard]] const broker::Services& services() const { return services_; }
    [[nodiscard]] broker::ClientQuotas& client_quotas() const { return *client_quotas_; }
    [[nodiscard]] broker::ConnectionMemory& memory() const { return *memory_; }
    [[nodiscard]] RequestCounters& counters() const { return *counters_; }
    [[nodiscard]] bool lists_clients() const { return lists_clients_; }
    [[nodiscard]] ClientActivity& clients() const { return *clients_; }
    /// Bounds the long responses that are being built at a time (long_list.h).
    [[nodiscard]] Budget& long_lists() { return long_lists_; }
    /// Null without an audit log.
    [[nodiscard]] audit::Queue* audit() const { return audit_; }
    void audit_to(audit::Queue& queue) { audit_ = &queue; }
    /// Only shard 0 has it, once the Server exists.
    [[nodiscard]] ConnectionQuota* connection_quota() const { return connection_quota_; }
    void set_connection_quota(ConnectionQuota& quota) { connection_quota_ = &quota; }

    /// A disk of this node hangs and other brokers have taken over: it takes no clients (docs/adr/0100).
    [[nodiscard]] bool is_withdrawn() const { return is_withdrawn_; }
    void set_withdrawn(bool is_withdrawn);
    [[nodiscard]] Event& withdraws() { return withdraws_; }

    void on_metadata(const metadata::MetadataImage& image) override;

private:
    const broker::Services& services_;
    ApiTable broker_apis_;
    ApiTable controller_apis_;
    std::unique_ptr<broker::ClientQuotas> client_quotas_;
    std::unique_ptr<broker::ConnectionMemory> memory_;
    std::unique_ptr<RequestCounters> counters_;
    std::unique_ptr<ClientActivity> clients_;
    const bool lists_clients_;
    audit::Queue* audit_ = nullptr;
    ConnectionQuota* connection_quota_ = nullptr;
    bool is_withdrawn_ = false;
    Event withdraws_;
    Budget long_lists_{runtime(), 2};
};

}  // namespace ottla::server
