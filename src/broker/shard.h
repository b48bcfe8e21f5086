// SPDX-License-Identifier: Apache-2.0
// Shard: one thread's part of a broker. It owns its LogStore, the partitions that `owner_of` gives
// it, its view of the metadata image and the budgets of its connections. Other shards reach it only
// by `on(target, work)`: one message there, one back, in the order of the calls (DESIGN 2).
//
// Invariants: the owners of partitions know their roles before any shard shows the image that gives
// them; appends of one connection to a partition keep their order (late_appends.h). Objects are made
// before the runtimes run and die after their roots are gone.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>

#include "broker/controller_link.h"
#include "broker/hosted_partitions.h"
#include "broker/late_appends.h"
#include "broker/node_facts.h"
#include "broker/placement.h"
#include "broker/requested_moves.h"
#include "controller/access_rules.h"
#include "metadata/effective_settings.h"
#include "metadata/image.h"
#include "ottla/log.h"
#include "ottla/metrics.h"
#include "ottla/ports.h"
#include "ottla/sync.h"
#include "records/codec.h"
#include "replication/partition.h"
#include "storage/log/log_store.h"

namespace ottla::audit {
class Queue;
}  // namespace ottla::audit

namespace ottla::broker {

class ClientQuotas;
class ConnectionMemory;
class FetchSessions;
class FollowerPacing;
class GroupCoordinators;
class LimitLog;
class Replicas;
class TransactionCoordinators;

/// Told on shard 0 that a log directory of this node is offline, perhaps more than once.
class DirectoryWatcher {
public:
    virtual void directory_lost(const std::string& log_dir, const Error& why) = 0;

protected:
    ~DirectoryWatcher() = default;
};

/// Told on shard 0 of the settings that act from now on.
class SettingsWatcher {
public:
    virtual void settings_changed(const Settings& settings) = 0;
    /// Asked before this node's dynamic settings are changed: an error refuses the change.
    virtual Task<Status> check_settings(Settings proposed);

protected:
    ~SettingsWatcher() = default;
};

class Shard final : public storage::StoreObserver {
    /// Producer ids of this node, handed out without asking again.
    struct ProducerIdBlock {
        int64_t first = 0;
        int32_t count = 0;
    };

public:
    Shard(Ports ports, const NodeFacts& facts, Logger& log, storage::StorageSettings storage);
    ~Shard();
    Shard(const Shard&) = delete;
    Shard& operator=(const Shard&) = delete;

    /// Before anything runs: who the others are (index = shard), and who listens on shard 0.
    void join(std::span<Shard* const> shards,
              ControllerLink& controller,
              DirectoryWatcher& watcher);

    [[nodiscard]] Runtime& runtime() { return ports_.runtime; }
    [[nodiscard]] Transport& transport() { return ports_.transport; }
    [[nodiscard]] const NodeFacts& facts() const { return facts_; }
    [[nodiscard]] Logger& log() { return log_; }
    [[nodiscard]] storage::LogStore& store() { return store_; }
    [[nodiscard]] const Metrics& metrics() const { return metrics_; }
    /// For who registers something when the shard is made.
    [[nodiscard]] Metrics& metrics() { return metrics_; }
    [[nodiscard]] Codecs& codecs() { return codecs_; }
    [[nodiscard]] LimitLog& limits() { return *limits_; }
    [[nodiscard]] ConnectionMemory& connection_memory() { return *connection_memory_; }
    [[nodiscard]] FollowerPacing& follower_pacing() { return *follower_pacing_; }
    [[nodiscard]] FetchSessions& fetch_sessions() { return *fetch_sessions_; }
    [[nodiscard]] ClientQuotas& client_quotas() { return *client_quotas_; }
    /// Who may do what.
    [[nodiscard]] const controller::AccessRules& access() const { return access_; }
    /// Null without an audit log.
    [[nodiscard]] audit::Queue* audit() { return audit_; }
    void audit_to(audit::Queue& queue) { audit_ = &queue; }
    [[nodiscard]] LateAppends& late_appends() { return late_appends_; }
    [[nodiscard]] EnteringAppends& entering_appends() { return entering_appends_; }
    [[nodiscard]] uint32_t count() const { return static_cast<uint32_t>(shards_.size()); }
    [[nodiscard]] ShardIndex owner_of(const PartitionKey& key) const {
        return broker::owner_of(key, count());
    }

    /// Runs `work(Shard& there) -> Task<T>`, a plain callable, on shard `target`.
    template <class Work>
    auto on(ShardIndex target, Work work) {
        Shard& there = *shards_[target.value()];
        auto start = [&there, held = std::move(work)](Runtime&) mutable { return held(there); };
        return call_on(ports_.runtime, target, std::move(start));
    }

    /// Metadata as this shard knows it.
    [[nodiscard]] const metadata::MetadataImage& image() const { return *image_; }
    [[nodiscard]] const metadata::ImagePtr& image_pointer() const { return image_; }
    /// The settings that act at that image; until the first one those that were configured.
    [[nodiscard]] const metadata::EffectiveSettings& effective() const { return *effective_; }
    [[nodiscard]] const Settings& settings() const { return effective_->settings(); }
    void publish(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective);
    /// The same as a call from another shard.
    Task<Status> show(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective);
    void watch_settings(SettingsWatcher& watcher) { settings_watchers_.push_back(&watcher); }
    /// On shard 0: could every watcher follow these settings?
    Task<Status> check_settings(Settings proposed);
    /// Topics were deleted: so is how far groups had read them.
    Task<Status> forget_topics(std::set<std::string> names);
    /// Until this shard shows the metadata log up to `end`, or the deadline.
    Task<Status> wait_for_image(Offset end, Instant deadline);

    [[nodiscard]] HostedPartitions& hosted() { return hosted_; }
    /// Null unless this shard owns it and its log is open.
    [[nodiscard]] replication::Partition* find(const PartitionKey& key) const {
        return hosted_.find(key);
    }
    /// False: the partition has left meanwhile, and nobody wants the log.
    bool log_opened(const PartitionKey& key, storage::Log& log);

    /// Parked fetches of other shards' connections, by ticket.
    void park(uint64_t ticket, replication::FetchWaiter& waiter);
    void unpark(uint64_t ticket);
    void disarm(uint64_t ticket);
    /// Unique in the process.
    uint64_t next_ticket();

    /// Asks the active controller, from any shard. The answer comes when this node shows what it says.
    template <protocol::RequestMessage M>
    Task<Result<typename M::Response>> ask_controller(M request,
                                                      controller::Asker asker,
                                                      int16_t version = M::kMaxVersion) {
        auto asking = ask_encoded(controller::make_ask(request, std::move(asker), version));
        Result<Buffer> answer = co_await std::move(asking);
        co_return controller::read_answer<M>(std::move(answer), version);
    }
    Task<Result<Buffer>> ask_encoded(controller::ControllerAsk ask);
    /// From any shard.
    Task<Result<int64_t>> next_producer_id();
    Task<Status> assign_directories(std::vector<AssignedLog> logs);
    Task<Status> tell_moved(AssignedLog log);
    /// ControllerLink::metadata_valid_until, from any shard.
    Task<Instant> metadata_valid_until();
    /// ControllerLink::recreate_log, from any shard.
    Task<Status> recreate_log(PartitionKey key, LeaderEpoch epoch);
    [[nodiscard]] RequestedMoves& moves() { return moves_; }
    [[nodiscard]] Replicas& replicas() { return *replicas_; }
    /// Groups whose partition of `__consumer_offsets` is led here.
    [[nodiscard]] GroupCoordinators& groups() { return *groups_; }
    /// Transactional ids whose partition of `__transaction_state` is led here.
    [[nodiscard]] TransactionCoordinators& transactions() { return *transactions_; }
    /// What was started here and goes on by itself; closed before the shard's partitions' logs are.
    [[nodiscard]] Gate& background() { return background_; }
    [[nodiscard]] FileSystem& files() { return ports_.files; }
    /// A disk of this node hangs and others have taken over: it takes no clients (docs/adr/0100).
    [[nodiscard]] bool is_withdrawn() const { return is_withdrawn_; }
    void set_withdrawn(bool is) {
        is_withdrawn_ = is;
        if (is) withdraws_.notify_all();
    }
    [[nodiscard]] Event& withdraws() { return withdraws_; }
    /// Asks for a topic with the broker's defaults and does not wait (trap 18). Once at a time a
    /// name.
    void auto_create(const std::string& topic);
    /// Until none of these topics is being created by `auto_create`. A creation that takes more than
    /// a few seconds is not waited for.
    Task<Status> wait_for_auto_creation(std::vector<std::string> topics);

    /// The broker begins to stop: requests and deletions that wait for disk space end now, without it.
    Task<Status> stop_waiting_for_space();
    /// Waiters fail, partitions are closed; nothing that was started here is left when it returns.
    /// The logs stay open.
    Task<Status> close();
    void directory_failed(const std::string& log_dir, const Error& why) override;
    void directory_full(const std::string& log_dir, const Error& why) override;
    void directory_has_room(const std::string& log_dir) override;
    void directory_is_buffered(const std::string& log_dir) override;
    void damage_found(const storage::Damage& damage) override;
    void journal_synced(size_t bytes, Duration took) override;
    void retention_took(const std::string& what) override;
    void indexes_take(size_t bytes) override { index_bytes_.set(static_cast<int64_t>(bytes)); }

private:
    Task<> auto_create_now(std::string topic);
    Task<Result<int64_t>> next_producer_id_here();
    Task<Result<ProducerIdBlock>> allocate_producer_ids();
    Task<Status> note_moved(AssignedLog log);
    Task<> spread_failure(std::string log_dir, Error why);
    Task<Status> hear_of_failure(std::string log_dir, Error why);
    Task<> tell_buffered(std::string log_dir);
    Task<Status> hear_of_buffered(std::string log_dir);

    Ports ports_;
    const NodeFacts& facts_;
    Logger& log_;
    std::vector<Shard*> shards_;
    ControllerLink* controller_ = nullptr;
    DirectoryWatcher* watcher_ = nullptr;
    std::vector<SettingsWatcher*> settings_watchers_;
    audit::Queue* audit_ = nullptr;
    Codecs codecs_;
    std::unique_ptr<FetchSessions> fetch_sessions_;
    std::unique_ptr<ClientQuotas> client_quotas_;
    controller::AccessRules access_;
    LateAppends late_appends_;
    EnteringAppends entering_appends_;
    metadata::ImagePtr image_;
    metadata::EffectiveSettingsPtr effective_;
    Event image_changed_;
    HostedPartitions hosted_;
    std::map<uint64_t, replication::FetchWaiter*> parked_;
    uint64_t tickets_ = 0;
    std::map<std::string, Instant> being_created_;  // since when
    Event auto_created_{ports_.runtime};
    Metrics metrics_;
    Counter& damaged_batches_;
    Counter& damaged_indexes_;
    Counter& damaged_states_;
    Counter& unreadable_files_;
    Gauge& index_bytes_;
    Histogram& journal_syncs_;
    Counter& journal_bytes_;
    std::unique_ptr<LimitLog> limits_;
    std::unique_ptr<ConnectionMemory> connection_memory_;
    std::unique_ptr<FollowerPacing> follower_pacing_;
    ProducerIdBlock producer_ids_;                // shard 0
    std::set<std::string> buffered_directories_;  // shard 0: those that the log was told about
    Budget producer_id_turn_;                     // one at a time asks for the next block
    bool stopping_ = false;
    bool is_withdrawn_ = false;
    Event withdraws_{ports_.runtime};
    Gate background_;
    RequestedMoves moves_{*this};
    std::unique_ptr<Replicas> replicas_;
    std::unique_ptr<GroupCoordinators> groups_;
    std::unique_ptr<TransactionCoordinators> transactions_;
    storage::LogStore store_;
};

}  // namespace ottla::broker
