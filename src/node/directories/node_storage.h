// SPDX-License-Identifier: Apache-2.0
// NodeStorage: the log directories of a node and the LogStores of its shards, from locking to the clean shutdown.
// It belongs to the control shard. The order is `open`, `serve`, `start_finishing_recovery`, `close`.
//
// Invariant: no log is loaded before its replay is synced, and no journal begins before the old ones are dropped.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/directories/incarnation_files.h"
#include "node/directories/log_directories.h"
#include "node/lifecycle/lifecycle.h"
#include "node/quorum/quorum_setup.h"
#include "shard/shard.h"

namespace ottla::node {

class NodeStorage final : public broker::DirectoryWatcher {
public:
    /// `on_lost` gets the id of each directory that fails while the node runs.
    NodeStorage(Lifecycle& lifecycle,
                broker::NodeFacts& config,
                broker::Shard& control,
                std::move_only_function<void(const Uuid&)> on_lost)
        : lifecycle_(lifecycle),
          config_(config),
          control_(control),
          on_lost_(std::move(on_lost)),
          incarnation_(lifecycle.ports().files, config.id) {}

    /// Locks the directories, and formats them if all are new. A node that joins learns the cluster id first.
    Task<Status> open(storage::StorageSettings settings, const QuorumSetup& setup);
    /// Formats added directories, replays and syncs the journals, and prepares the stores. `expected`: the
    /// directories that the metadata has for this node.
    Task<Status> serve(std::vector<Uuid> expected);
    /// In the background. Until it is done, records can be read, and appends wait.
    void start_finishing_recovery(std::move_only_function<void()> on_finished);
    /// The same in place, unless it was started.
    Task<> finish_recovery_before_close();
    /// `epoch`: of this process as a broker, or -1.
    Task<Status> close(BrokerEpoch epoch, std::optional<storage::MetadataEnd> metadata_end);

    [[nodiscard]] LogDirectories& directories() const {
        CHECK(directories_ != nullptr, "the log directories are open");
        return *directories_;
    }
    /// The paths of those on a file system that ignores case. `serve` finds them.
    [[nodiscard]] const std::set<std::string>& ignoring_case() const { return ignoring_case_; }
    [[nodiscard]] IncarnationFiles& incarnation() { return incarnation_; }
    /// The log directory that holds the metadata log.
    [[nodiscard]] std::string metadata_directory() const;

    void directory_lost(const std::string& log_dir, const Error& why) override;

private:
    void log_warnings();
    Task<> finish_recovery_in_background(std::move_only_function<void()> on_finished);
    Task<> finish_recovery();
    Task<Status> finish_recovery_of(size_t index);
    Task<> take_offline(std::string log_dir, Error why);

    Lifecycle& lifecycle_;
    broker::NodeFacts& config_;
    broker::Shard& control_;
    std::move_only_function<void(const Uuid&)> on_lost_;
    std::unique_ptr<LogDirectories> directories_;
    IncarnationFiles incarnation_;
    std::set<std::string> lost_directories_;
    std::set<std::string> ignoring_case_;
    bool stores_open_ = false;
    bool finishing_recovery_ = false;
};

}  // namespace ottla::node
