// SPDX-License-Identifier: Apache-2.0
#include "health/node.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "health/new_address.h"

namespace ottla::health {

namespace {

Condition make_condition(std::string kind, Verdict severity, std::string text, std::string advice) {
    return {std::move(kind), std::to_underlying(severity), std::move(text), std::move(advice)};
}

std::vector<Condition> listener_conditions(const NodeState& node) {
    std::vector<Condition> found;
    if (!node.listener_failure.empty()) {
        found.push_back(make_condition("listener", Verdict::weak, node.listener_failure,
                                       "correct the dynamic setting `listeners`"));
    }
    if (node.serves_no_client) {
        found.push_back(certificate_condition(
            Verdict::broken, "no client can connect, because no listener has a valid certificate",
            std::string(kRenewCertificate)));
    }
    for (const std::string& listener : node.listeners_without_keys) {
        found.push_back(make_condition(
            "listener", Verdict::weak,
            fmt::format("listener {} has not fetched the keys of its OAuth issuer yet", listener),
            "check that the node reaches sasl.oauthbearer.jwks.endpoint.url"));
    }
    return found;
}

void add_quorum_conditions(const NodeState& node, std::vector<Condition>& found) {
    if (node.ignored_voters.count > 0) {
        found.push_back(make_condition(
            "redundancy", Verdict::good,
            "controller.quorum.voters lists nodes that are not voters: " +
                node.ignored_voters.text(),
            "a dynamic quorum ignores that setting: add each with `ottla quorum add-voter ID "
            "HOST:PORT`, or take it out of the file"));
    }
    if (node.hears_other_cluster) {
        found.push_back(make_condition(
            "process", Verdict::weak, "it gets requests from a second cluster with the same id",
            "its log says which disks to keep; see \"Two clusters share an id\" in RECOVERY.md"));
    }
}

}  // namespace

Verdict severity_of(const Condition& condition) {
    return std::clamp(static_cast<Verdict>(condition.severity), Verdict::good, Verdict::broken);
}

std::optional<Condition> judge_disk(const Disk& disk) {
    if (disk.is_offline) {
        return make_condition("disk", Verdict::broken, disk.directory + " is offline",
                              "see the broker's log. If the disk is only full, free some space. "
                              "Otherwise repair or replace the disk, and restart the broker");
    }
    constexpr int64_t kMiB = 1024LL * 1024;
    const int64_t reserve =
        disk.reserve_bytes >= 0 ? disk.reserve_bytes : std::min(disk.total_bytes / 8, 256 * kMiB);
    const int64_t usable = std::max<int64_t>(disk.free_bytes, 0) - reserve;
    if (disk.total_bytes <= 0 || (disk.free_bytes > disk.total_bytes / 10 && usable > reserve))
        return std::nullopt;
    // Writes resume only with an eighth more than the reserve.
    const bool is_full = usable <= reserve / 8;
    return make_condition("disk", is_full ? Verdict::broken : Verdict::good,
                          fmt::format("the disk of {} is {}full, with {} MiB free", disk.directory,
                                      is_full ? "" : "nearly ", disk.free_bytes / kMiB),
                          "a full disk rejects writes: enlarge it, lower retention.bytes or "
                          "retention.ms, or move partitions with `ottla topic reassign`");
}

bool is_full(const Disk& disk) {
    const std::optional<Condition> fault = judge_disk(disk);
    return !disk.is_offline && fault && severity_of(*fault) == Verdict::broken;
}

std::optional<Condition> judge_disk_speed(const DiskSpeed& disk) {
    if (disk.slow_commit_ms > 0) {
        return make_condition(
            "disk", Verdict::good,
            fmt::format("the disk of {} is slow: a commit takes {} ms instead of {} ms",
                        disk.directory, disk.slow_commit_ms, disk.usual_commit_ms),
            "check the volume, and what else uses it. Replicas that have left their ISR return by "
            "themselves when the disk has recovered");
    }
    if (!disk.has_long_syncs) return std::nullopt;
    return make_condition(
        "disk", Verdict::good,
        fmt::format("syncs to the disk of {} take more than 250 ms", disk.directory),
        "producers wait for them: use a faster volume, or move partitions to other disks");
}

Condition certificate_condition(Verdict severity, std::string text, std::string advice) {
    return make_condition("certificate", severity, std::move(text), std::move(advice));
}

std::string expiry_text(int64_t seconds_left) {
    if (seconds_left < 0) return "has expired";
    for (const auto& [unit, seconds] :
         {std::pair{"days", 86'400}, {"hours", 3600}, {"minutes", 60}}) {
        if (seconds_left / seconds >= 2)
            return fmt::format("expires in {} {}", seconds_left / seconds, unit);
    }
    return fmt::format("expires in {} s", seconds_left);
}

std::optional<Condition> judge_certificate(const Certificate& certificate) {
    constexpr int64_t kMaxWarningSeconds = 30LL * 86'400;
    if (certificate.seconds_left >=
        std::clamp<int64_t>(certificate.lifetime_seconds / 10, 0, kMaxWarningSeconds))
        return std::nullopt;
    return certificate_condition(certificate.seconds_left < 0 ? Verdict::weak : Verdict::good,
                                 fmt::format("the certificate of {} {}", certificate.owner,
                                             expiry_text(certificate.seconds_left)),
                                 std::string(kRenewCertificate));
}

std::vector<std::string> NodeState::why_not_ready() const {
    if (phase == Phase::starting) return {"the node is starting"};
    if (phase == Phase::stopping) return {"the node is stopping"};
    std::vector<std::string> reasons = address_problems;
    if (active_controller == kNoBroker &&
        std::ranges::none_of(disk_speeds, &DiskSpeed::has_caused_election))
        reasons.emplace_back("there is no active controller");
    for (const Condition& condition : listener_conditions(*this)) reasons.push_back(condition.text);
    if (!is_broker) return reasons;
    if (is_fenced) reasons.emplace_back("the broker is fenced");
    if (out_of_sync.count > 0) {
        reasons.push_back(fmt::format("{} of {} replicas are not in sync: {}", out_of_sync.count,
                                      replicas, out_of_sync.text()));
    }
    return reasons;
}

std::vector<Condition> NodeState::conditions() const {
    std::vector<Condition> found = listener_conditions(*this);
    if (phase == Phase::stopping) {
        found.push_back(make_condition("process", Verdict::weak, "it is stopping",
                                       "stop no other node until this one is ready again"));
    }
    if (std::ranges::count(address_problems, kNewAddressProblem) > 0) {
        found.push_back(make_condition("process", Verdict::good, std::string(kNewAddressProblem),
                                       "stop no other node until this one is ready"));
    }
    add_quorum_conditions(*this, found);
    std::ranges::transform(failed_coordinators, std::back_inserter(found), judge_coordinator);
    if (late_queues.count > 0) {
        found.push_back(make_condition(
            "queue", Verdict::good,
            fmt::format(
                "{} queue(s) are late, because waiting records keep them from reading on: {}",
                late_queues.count, late_queues.text()),
            "its log names the limit to raise; or add partitions, or put long and short delays "
            "into different topics"));
    }
    for (const Disk& disk : disks) {
        if (auto condition = judge_disk(disk)) found.push_back(*std::move(condition));
    }
    for (const DiskSpeed& disk : disk_speeds) {
        if (auto condition = judge_disk_speed(disk)) found.push_back(*std::move(condition));
    }
    found.insert(found.end(), certificates.begin(), certificates.end());
    for (std::string problem : remote_problems) {
        if (pending_upload_bytes > 0 && problem == remote_problems.front())
            problem += fmt::format(" ({:.1f} MiB are not uploaded yet, and stay on the local disk)",
                                   static_cast<double>(pending_upload_bytes) / 1048576);
        const char* const advice =
            problem.contains("`ottla ")
                ? "the node checks again by itself"
                : "do what this says, or repair the store or the object that it names; "
                  "the node retries by itself";
        found.push_back(
            make_condition("remote storage", Verdict::weak, std::move(problem), advice));
    }
    const auto warn_if = [&found](int64_t count, std::string_view text, std::string advice) {
        if (count == 0) return;
        found.push_back(make_condition("storage", Verdict::good, fmt::format("{}: {}", text, count),
                                       std::move(advice)));
    };
    warn_if(corrupt_files, "corrupt files found since its start",
            "follow its log lines that start with `repair:`, and check the disk");
    found.insert(found.end(), inactive_protections.begin(), inactive_protections.end());
    if (unexplained_logs.count > 0) {
        found.push_back(make_condition(
            "storage", Verdict::good,
            fmt::format("{} log(s) were set aside, because the metadata does not explain them: {}",
                        unexplained_logs.count, unexplained_logs.text()),
            "`ottla topic trash` lists them; adopt them with `ottla topic undelete`, or remove "
            "them with `ottla topic purge`"));
    }
    warn_if(uncleanable_partitions, "partitions whose compaction fails",
            "see its log lines that start with `log cleaner:`");
    warn_if(retention_blocked_partitions,
            "partitions whose retention waits for a timestamp in the future",
            "its log lines that start with `retention:` name them; set retention.bytes, or delete "
            "the records up to the next segment");
    return found;
}

}  // namespace ottla::health
