// SPDX-License-Identifier: Apache-2.0
// Context: what a handler has besides the request: who asks, what this node knows, and whom it may ask in turn.
// Copied freely. All of it belongs to the shard of the connection and outlives the request.
#pragma once

#include <string>
#include <utility>

#include "server/controller_office.h"
#include "server/request.h"
#include "server/request_timer.h"
#include "shard/shard.h"

namespace ottla::broker {
struct MarkerItem;
struct TransactionLimits;
}  // namespace ottla::broker
namespace ottla::coordinator {
struct AddAsk;
struct EndAsk;
struct GroupSettings;
struct InitAsk;
struct TransactionAnswer;
}  // namespace ottla::coordinator

namespace ottla::server {

using controller::Audited;
class ShardWatches;

class Context {
public:
    /// `needed`: for the request as a whole, by its row of server/api_table.cc.
    Context(broker::Shard& serving,
            Session& asking,
            const protocol::RequestHeader& head,
            security::Permission needed = security::kNoPermission,
            ControllerOffice* behind_listener = nullptr)
        : session(asking),
          header(head),
          needs(needed),
          office(behind_listener),
          shard_(&serving) {}

    // Who asks.
    Session& session;
    const protocol::RequestHeader& header;
    const security::Permission needs;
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
    [[nodiscard]] audit::Queue* audit() const { return shard_->audit(); }
    /// A bit for each operation, as `authorized_operations` of responses has them.
    [[nodiscard]] int32_t operations(security::ResourceType type, std::string_view name) const {
        const security::Authorizer* const authorizer = shard_->access().authorizer();
        return authorizer == nullptr ? security::operations_on(type)
                                     : authorizer->operations(session.actor(), type, name);
    }
    [[nodiscard]] const controller::AccessRules& access() const { return shard_->access(); }

    // What this node knows.
    [[nodiscard]] const broker::NodeFacts& node() const { return shard_->facts(); }
    [[nodiscard]] const metadata::MetadataImage& image() const { return shard_->image(); }
    /// The settings that act, and the layers that they come from.
    [[nodiscard]] const Settings& settings() const { return shard_->settings(); }
    [[nodiscard]] const metadata::EffectiveSettings& effective() const {
        return shard_->effective();
    }
    [[nodiscard]] const coordinator::GroupSettings& group_settings() const;
    [[nodiscard]] const broker::TransactionLimits& transaction_limits() const;
    [[nodiscard]] bool serves(const std::string& log_dir) const {
        return shard_->store().serves(log_dir);
    }

    // What it works with.
    [[nodiscard]] Runtime& runtime() const { return shard_->runtime(); }
    [[nodiscard]] broker::ConnectionMemory& memory() const { return shard_->connection_memory(); }
    [[nodiscard]] broker::LimitLog& limits() const { return shard_->limits(); }
    [[nodiscard]] broker::FetchSessions& fetch_sessions() const { return shard_->fetch_sessions(); }
    [[nodiscard]] const broker::ClientQuotas& client_quotas() const {
        return shard_->client_quotas();
    }
    [[nodiscard]] FileSystem& files() const { return shard_->files(); }
    void log(LogLevel level, const std::string& line) const { shard_->log().write(level, line); }
    [[nodiscard]] Logger& logger() const { return shard_->log(); }

    // The request quota.
    void count_time_in(RequestTimer& timer) { timer_ = &timer; }
    /// For requests of other brokers, once they are authorized.
    void exempt_from_request_quota() const {
        if (timer_ != nullptr) timer_->exempt();
    }

    // Whom it asks.
    /// The active controller, on behalf of whoever asks; the answer comes when this node shows what it says.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> ask_controller(M request) const {
        return shard_->ask_controller(std::move(request), asker(), version());
    }
    [[nodiscard]] uint32_t shard_count() const { return shard_->count(); }
    [[nodiscard]] ShardIndex owner_of(const broker::PartitionKey& key) const {
        return shard_->owner_of(key);
    }
    /// Runs `work(Shard& there) -> Task<T>`, a plain callable, on shard `target`.
    template <class Work>
    auto on(ShardIndex target, Work work) const {
        if (timer_ != nullptr) return timer_->on(*shard_, target, std::move(work));
        return shard_->on(target, std::move(work));
    }
    /// For partitions of any shard; they may outlive the request.
    [[nodiscard]] ShardWatches shard_watches() const;
    /// Names a question to other shards; unique in the process.
    [[nodiscard]] uint64_t next_ticket() const { return shard_->next_ticket(); }
    Task<Result<int64_t>> next_producer_id() const { return shard_->next_producer_id(); }
    /// The coordinator of a transactional id (features/transactions/transaction_calls.h).
    Task<coordinator::TransactionAnswer> ask_transaction(coordinator::InitAsk ask) const;
    Task<coordinator::TransactionAnswer> ask_transaction(coordinator::AddAsk ask) const;
    Task<coordinator::TransactionAnswer> ask_transaction(coordinator::EndAsk ask) const;
    [[nodiscard]] Result<broker::PartitionKey> transaction_place(std::string_view id) const;
    Task<std::vector<ErrorCode>> write_markers(std::vector<broker::MarkerItem> items) const;
    /// Asks for a topic with the broker's defaults and does not wait (trap 18).
    void auto_create(const std::string& topic) const { shard_->auto_create(topic); }

private:
    broker::Shard* shard_;
    RequestTimer* timer_ = nullptr;
};

}  // namespace ottla::server
