// SPDX-License-Identifier: Apache-2.0
// The health of one node, from what it knows about itself. In a rolling restart the next node may
// stop once this one is ready.
//
// Invariant: a node that has started and is not ready makes a check of health/cluster.h fail, unless
// new replicas already stand in for those that it lacks, or it only has a new address. pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "health/coordinators.h"
#include "health/partitions.h"
#include "ottla/types.h"
#include "protocol/describe_cluster.h"

namespace ottla::health {

/// The numbers are those of DescribeCluster and of the metric ottla_cluster_health.
enum class Verdict : int8_t {
    good = 0,
    weak = 1,     ///< something has failed, and the next failure may be one too many
    broken = 2,   ///< clients are affected, or a disk cannot be written
    unknown = 3,  ///< what is known may be stale
};

/// A fault of one node. With the severity `good` it is a warning, and fails no check.
using Condition = protocol::DescribeClusterResponse::OttlaCondition;
Verdict severity_of(const Condition& condition);
/// The kind of a warning that a protection is configured but not in force. Nodes that agree give the same text.
inline constexpr std::string_view kProtectionWarning = "protection";

struct Disk {
    std::string directory;
    bool is_offline = false;
    /// 0 if it is not known.
    int64_t total_bytes = 0;
    int64_t free_bytes = 0;
    /// ottla.disk.reserve.bytes; -1 for its default.
    int64_t reserve_bytes = -1;
};
std::optional<Condition> judge_disk(const Disk& disk);
/// It rejects writes, and works otherwise.
bool is_full(const Disk& disk);

struct DiskSpeed {
    std::string directory;
    /// 0 unless the disk has turned slow for its load.
    int64_t slow_commit_ms = 0;
    int64_t usual_commit_ms = 0;
    /// Its syncs exceed the limit of the alert OttlaSyncsAreSlow, perhaps because it is busy.
    bool has_long_syncs = false;
    /// This node has just resigned as the active controller because of this disk, on which it has yet to record the next one.
    bool has_caused_election = false;
};
std::optional<Condition> judge_disk_speed(const DiskSpeed& disk);

struct Certificate {
    std::string owner;
    int64_t seconds_left = 0;
    int64_t lifetime_seconds = 0;
};
inline constexpr std::string_view kRenewCertificate =
    "renew the certificate in its file; Ottla reloads it without a restart";
Condition certificate_condition(Verdict severity, std::string text, std::string advice);
/// It warns in the last tenth of the lifetime, and at most 30 days before its end.
std::optional<Condition> judge_certificate(const Certificate& certificate);
/// "expires in 9 days", or "has expired".
std::string expiry_text(int64_t seconds_left);

enum class Phase : uint8_t { starting, serving, stopping };

struct NodeState {
    Phase phase = Phase::starting;
    /// The one that this node leads or hears.
    BrokerId active_controller = kNoBroker;
    /// A dedicated controller has no replicas and cannot be fenced.
    bool is_broker = true;
    bool is_fenced = true;
    int64_t replicas = 0;
    /// Without those that are outside their ISR only because their disk is slow.
    Tally out_of_sync;
    /// Their OAUTHBEARER logins wait for the issuer's keys.
    std::vector<std::string> listeners_without_keys;
    /// Addresses at which other nodes cannot reach this one, a sentence each.
    std::vector<std::string> address_problems;
    /// Why a listener could not be opened; empty if all are open.
    std::string listener_failure;
    /// Every listener for clients has a certificate that is out of date.
    bool serves_no_client = false;

    // Readiness does not depend on the rest.
    /// Warnings of the kind kProtectionWarning.
    std::vector<Condition> inactive_protections;
    /// Nodes in controller.quorum.voters that the quorum does not have.
    Tally ignored_voters;
    /// Quorum requests come from another cluster with the same id.
    bool hears_other_cluster = false;
    /// Share groups and partitions whose queue does not reach records that are due.
    Tally late_queues;
    std::vector<FailedCoordinator> failed_coordinators;
    std::vector<Disk> disks;
    std::vector<DiskSpeed> disk_speeds;
    /// Of certificates, their stores and CRLs.
    std::vector<Condition> certificates;
    int64_t corrupt_files = 0;
    int64_t uncleanable_partitions = 0;
    int64_t retention_blocked_partitions = 0;
    /// Logs that were set aside because the metadata does not explain them.
    Tally unexplained_logs;
    /// Of tiered storage, a sentence each.
    std::vector<std::string> remote_problems;
    int64_t pending_upload_bytes = 0;

    /// A sentence for each reason; empty if it is ready.
    [[nodiscard]] std::vector<std::string> why_not_ready() const;
    /// The faults that neither the metadata nor `address_problems` show.
    [[nodiscard]] std::vector<Condition> conditions() const;
};

}  // namespace ottla::health
