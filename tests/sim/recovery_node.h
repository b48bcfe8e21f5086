// SPDX-License-Identifier: Apache-2.0
// A node of the scenarios `recovery`, `backup` and `mirror`, with what an operator can do to it. It has no Witness, because
// a recovery breaks Raft's invariants on purpose.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "app/restore/restore_node.h"
#include "node/directories/quorum_recovery.h"
#include "ottla/log.h"
#include "tests/sim/machine.h"
#include "tests/sim/sim_object_store.h"

namespace ottla::sim {

/// File contents by their path within the log directory.
using DiskCopy = std::map<std::string, std::string>;

class RecoveryNode final : public Logger {
public:
    RecoveryNode(World& world, int32_t id, bool is_controller, std::string_view bug);
    ~RecoveryNode() override { process_.kill(); }
    RecoveryNode(const RecoveryNode&) = delete;
    RecoveryNode& operator=(const RecoveryNode&) = delete;

    void set(std::string_view name, const std::string& value);
    /// Makes a controller a broker too.
    void serve(uint32_t shards);
    /// The same with this remote store.
    void serve_with_store(SimBucket& bucket, uint32_t shards);
    /// From now on, `supervise` restarts it whenever it has ended.
    void start();
    void supervise();
    void kill();
    void cut_power();
    /// Begins a clean stop of a node that serves.
    void stop();
    [[nodiscard]] Process& process() { return process_; }
    [[nodiscard]] bool is_running() const { return process_.is_running(); }
    [[nodiscard]] bool is_serving() const;
    /// Whether it has told the operator, since the last call, to run `ottla quorum recover` on it.
    bool take_recovery_advice() { return std::exchange(advises_recovery_, false); }

    [[nodiscard]] DiskCopy copy_disk(bool with_journals = false) const;
    /// Switches the node off, and leaves only the metadata of `copy` in `directory`.
    void put_disk(const DiskCopy& copy, const std::string& directory = "/data");
    /// `ottla quorum recover --execute`. Nothing if the power is cut after `max_events`.
    std::optional<Status> recover(node::RecoveryOptions options, uint64_t max_events = UINT64_MAX);

    /// Switches the node off, and leaves all of `copy` in its log directory.
    void replace_disk(const DiskCopy& copy);
    /// `ottla restore`, on an empty disk.
    Result<app::restore::RestorePlan> restore(app::restore::RestoreOptions options,
                                              bool accepts_loss);

    void write(LogLevel level, std::string_view line) override;

private:
    Machine& machine_;
    Process& process_;
    broker::NodeFacts config_;
    SimBucket* bucket_ = nullptr;
    uint32_t shards_ = 1;
    bool is_supervised_ = false;
    bool advises_recovery_ = false;
};

}  // namespace ottla::sim
