// SPDX-License-Identifier: Apache-2.0
// Context: what a handler has besides the request: who asks, what this node knows, and whom it may ask in turn.
// Copied freely. All of it belongs to the shard of the connection and outlives the request.
#pragma once

#include <string>
#include <utility>

#include "config/node_facts.h"
#include "ottla/log.h"
#include "server/controller_office.h"
#include "server/frontend.h"
#include "server/request.h"
#include "server/request_timer.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"

namespace ottla::server {

using controller::Audited;

class Context {
public:
    Context(Frontend& serving,
            Session& asking,
            const protocol::RequestHeader& head,
            const ApiHandler& row,
            ControllerOffice* behind_listener = nullptr)
        : session(asking), header(head), api(row), office(behind_listener), frontend_(&serving) {}

    // Who asks.
    Session& session;
    const protocol::RequestHeader& header;
    const ApiHandler& api;
    [[nodiscard]] int16_t version() const { return header.request_api_version; }
    [[nodiscard]] std::string_view client_id() const {
        return header.client_id ? std::string_view(*header.client_id) : std::string_view();
    }
    /// Whom the controller judges.
    [[nodiscard]] controller::Asker asker() const {
        controller::Asker asker;
        asker.principal = session.principal;
        asker.client_id = client_id();
        asker.host = session.peer.host;
        asker.connected = session.since;
        return asker;
    }
    /// Null except on a controller listener.
    ControllerOffice* const office;
    /// No other request of the connection starts before this one has ended.
    bool runs_alone = false;
    /// Where a LongList keeps what it has encoded; null if the caller wants the whole response as a structure.
    protocol::EncodedElements* encoded_elements = nullptr;

    // What they may do. Without an authorizer: everything.
    [[nodiscard]] bool may(security::Operation operation,
                           security::ResourceType type,
                           std::string_view name,
                           Audited audited = Audited::always) const;
    [[nodiscard]] bool may_cluster(security::Operation operation,
                                   Audited audited = Audited::always) const {
        return may(operation, security::ResourceType::cluster, security::kCluster, audited);
    }
    /// Null without an audit log.
    [[nodiscard]] audit::Queue* audit() const { return frontend_->audit(); }
    /// A bit for each operation, as `authorized_operations` of responses has them.
    [[nodiscard]] int32_t operations(security::ResourceType type, std::string_view name) const {
        const security::Authorizer* const authorizer = access().authorizer();
        return authorizer == nullptr ? security::operations_on(type)
                                     : authorizer->operations(session.actor(), type, name);
    }
    [[nodiscard]] const controller::AccessRules& access() const {
        return services().metadata.access();
    }

    // The shard of the connection.
    [[nodiscard]] Frontend& frontend() const { return *frontend_; }
    [[nodiscard]] const broker::Services& services() const { return frontend_->services(); }
    [[nodiscard]] Runtime& runtime() const { return services().ports.runtime; }
    [[nodiscard]] const broker::NodeFacts& node() const { return services().node; }
    [[nodiscard]] const metadata::MetadataImage& image() const {
        return services().metadata.image();
    }
    [[nodiscard]] const Settings& settings() const { return services().metadata.settings(); }
    [[nodiscard]] broker::ShardRouter& router() const { return services().router; }
    void log(LogLevel level, const std::string& line) const { services().log.write(level, line); }

    // For the metrics, and after `count_request` also for the list of clients.
    void count_request();
    /// The partition exists.
    void count_produced(const broker::PartitionKey& key, uint64_t bytes, uint64_t records) const;
    void count_consumed(const broker::PartitionKey& key, uint64_t bytes, uint64_t records) const;
    void count_throttling(Duration time) const;
    void count_error(int16_t code) const {
        if (code != 0) count_failure(code);
    }
    template <class Response>
    void count_errors(const Response& response) const {
        count_errors(Response::layout(), &response);
    }
    void count_errors(const protocol::Layout& layout, const void* response) const;

    // The request quota.
    void count_time_in(RequestTimer& timer) { timer_ = &timer; }
    void count_work(Duration work) const {
        if (timer_ != nullptr) timer_->add(work);
    }
    /// For requests of other brokers, once they are authorized.
    void exempt_from_request_quota() const {
        if (timer_ != nullptr) timer_->exempt();
    }

    /// Sends a request to the active controller on behalf of the caller.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> ask_controller(M request) const {
        return services().controller.send(std::move(request), asker(), version());
    }
    /// `local.on(target, work)` (shard/shard_router.h), counted against the request quota.
    template <class Service, class Work>
    auto on(ShardIndex target, Service& local, Work work) const {
        session.affinity.note_call(target);
        if (timer_ != nullptr) return timer_->on(local, target, std::move(work));
        return local.on(target, std::move(work));
    }

private:
    void count_failure(int16_t code) const;
    void charge_errors() const;

    Frontend* frontend_;
    uint64_t client_key_ = 0;
    RequestTimer* timer_ = nullptr;
};

/// The context of a request that the feature `F` serves.
template <class F>
class FeatureContext : public Context {
public:
    using Feature = F;
    explicit FeatureContext(const Context& context) : Context(context) {
        DCHECK(dynamic_cast<F*>(api.feature) != nullptr, "the row belongs to this feature");
    }

    /// The feature's instance on the shard of the connection.
    [[nodiscard]] F& feature() const { return static_cast<F&>(*api.feature); }
    /// Runs `work(F& there) -> Task<T>`, a plain callable, on shard `target`.
    template <class Work>
    auto on(ShardIndex target, Work work) const {
        return Context::on(target, feature(), std::move(work));
    }
};

}  // namespace ottla::server
