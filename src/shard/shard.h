// SPDX-License-Identifier: Apache-2.0
// Shard: one thread's part of a broker. It owns the services (services.h) and the features (feature.h)
// of that thread, and takes the features through their lifecycle. Only node/ knows it.
//
// Invariant: shards are constructed and joined before the runtimes run, and destroyed after their last
// coroutine has ended.
#pragma once

#include <memory>
#include <set>
#include <span>
#include <vector>

#include "ottla/metrics.h"
#include "records/codec.h"
#include "replication/handover_holds.h"
#include "shard/controller_client.h"
#include "shard/feature.h"
#include "shard/limit_log.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "shard/requested_moves.h"
#include "shard/storage_events.h"
#include "shard/topic_creator.h"

namespace ottla::broker {

/// A base of Shard, so that the router is constructed before Shard registers with it.
struct RouterHolder {
    ShardRouter own_router;
};

class Shard final : private RouterHolder, public Sharded, private SettingsWatcher {
public:
    Shard(Ports ports, const NodeFacts& node, Logger& log, storage::StorageSettings storage);
    ~Shard() override;

    /// Constructs a feature from the services and `arguments`.
    template <class F, class... Arguments>
    F& add(Arguments&... arguments) {
        features_.push_back(std::make_unique<F>(services_, arguments...));
        return static_cast<F&>(*features_.back());
    }
    /// One that was constructed from `services()`.
    void add(std::unique_ptr<Feature> feature) { features_.push_back(std::move(feature)); }
    /// Returns the features so far that are an `F`.
    template <class F>
    [[nodiscard]] std::vector<const F*> features() const {
        std::vector<const F*> found;
        for (const auto& feature : features_) {
            if (const auto* const one = dynamic_cast<const F*>(feature.get())) found.push_back(one);
        }
        return found;
    }
    /// `shards`: all of the node by index. `controller` and `watcher` are called on the control shard.
    void join(std::span<Shard* const> shards,
              ControllerLink& controller,
              DirectoryWatcher& watcher);

    [[nodiscard]] const Services& services() const { return services_; }
    [[nodiscard]] PartitionTable& partitions() { return partitions_; }
    [[nodiscard]] storage::LogStore& store() { return store_; }
    [[nodiscard]] replication::HandoverHolds& handovers() { return handovers_; }

    void publish(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective);
    /// `publish` as a call from another shard.
    Task<Status> show(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective);
    Task<Status> topics_deleted(std::set<std::string> names);
    /// Takes this shard's part of a new list, if there is one, and reports on the handovers in progress.
    Task<std::vector<replication::HandoverReport>> report_handovers(
        std::optional<replication::HandoverList> list);
    /// False: the partition has left meanwhile, and the log is to be closed.
    bool log_opened(const PartitionKey& key, storage::Log& log);

    /// The broker begins to stop: requests and deletions that wait for disk space fail now.
    Task<Status> stop_waiting_for_space();
    /// Stops the features and closes the partitions. The logs stay open.
    Task<Status> close();

    // These call the functions of Feature with the same names.
    void add_routes(http::Router& router);
    Task<Status> listen();
    void on_serving();
    Task<> close_routes();
    Task<> drain();

private:
    /// The control shard runs only the first feature, the front end. It has the others for their API rows.
    [[nodiscard]] std::span<const std::unique_ptr<Feature>> running_features() const;
    void settings_changed(const Settings& settings) override;

    const Services services_;
    Metrics metrics_;
    Codecs codecs_;
    /// Work that continues without a request.
    Gate background_;
    MetadataView metadata_;
    PartitionTable partitions_;
    replication::HandoverHolds handovers_;
    StorageEvents storage_events_;
    LimitLog limits_;
    ControllerClient controller_;
    TopicCreator topic_creator_;
    RequestedMoves log_moves_;
    /// Destroys the features in reverse order: later ones use earlier ones.
    struct Features : std::vector<std::unique_ptr<Feature>> {
        ~Features() {
            while (!empty()) pop_back();
        }
    } features_;
    storage::LogStore store_;
};

}  // namespace ottla::broker
