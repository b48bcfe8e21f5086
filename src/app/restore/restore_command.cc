// SPDX-License-Identifier: Apache-2.0
// ottla restore: writes one node's empty log directories from the backup in the remote store (docs/RESTORE.md).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "app/cli/cli.h"
#include "app/cli/date_time.h"
#include "app/common/core_dumps.h"
#include "app/daemon/node_configuration.h"
#include "app/daemon/object_stores.h"
#include "app/inspect/report.h"
#include "app/restore/list_points.h"
#include "app/restore/restore_node.h"
#include "app/restore/restore_report.h"
#include "app/restore/store_takeover.h"
#include "base/settings/object_store.h"
#include "base/settings/quorum.h"
#include "base/settings/topic.h"
#include "metadata/effective_settings.h"
#include "node/quorum/quorum_setup.h"

namespace ottla::app {

namespace restore {
namespace {

constexpr int kStoreAttempts = 9;

struct RestoreRequest {
    RestoreOptions options;
    OutputFormat format = OutputFormat::table;
    bool accepts_loss = false;
    bool lists = false;
    bool verifies = false;
    bool reclaims = false;
    std::optional<WallTime> release;
};

class NoticeLog final : public Logger {
public:
    void write(LogLevel level, std::string_view line) override {
        notice(fmt::format("{}{}", level == LogLevel::warning ? "warning: " : "", line));
    }
};

Task<Status> release_points(remote::BackupStore& store, WallTime time) {
    CO_TRY(const remote::PointList list, co_await store.list_points());
    std::vector<std::string> keys;
    for (const remote::BackupName& held : list.held) {
        if (held.time <= time) keys.push_back(remote::hold_key(held));
    }
    if (keys.empty())
        co_return fail(ErrorCode::not_found,
                       fmt::format("no restore point up to {} is held", format_date_time(time)));
    CO_TRY_STATUS(co_await store.remove(keys));
    (void)co_await store.wake_brokers();  // Otherwise idle brokers notice it minutes later.
    notice(
        fmt::format("released {} restore point(s), which now expire like any other", keys.size()));
    co_return Status();
}

Task<Status> reclaim(Ports ports,
                     RestoreContext& context,
                     const broker::NodeFacts& node,
                     bool is_forced) {
    CO_TRY(const bool has_changed, co_await reclaim_store(ports, context, node, is_forced));
    notice(has_changed ? "the store belongs to the cluster of this node again. `ottla cluster "
                         "health` names the remote segments that the other cluster has deleted"
                       : "the store belongs to the cluster of this node already");
    co_return Status();
}

/// The table lists records that are past their retention too.
void warn_of_expired_records(const RestorePlan& plan, const broker::NodeFacts& node, WallTime now) {
    const Settings settings = metadata::with_dynamic(
        node.settings, plan.image.config(metadata::ResourceType::broker, ""));
    if (settings.flag(setting::kOttlaRemoteRetentionPaused)) return;
    const auto has_expired = [&](const RestoredPartition& partition) {
        if (partition.segments.empty() && partition.records.empty()) return false;
        const int64_t retention_ms = topic_number(
            settings, plan.image.config(metadata::ResourceType::topic, partition.name.topic),
            topic_setting::kRetentionMs);
        if (partition.is_copy()) return false;
        const WallTime time = partition.segments.empty()
                                  ? remote::backup_name(partition.records.front().key)
                                        .value_or(remote::BackupName{.time = kNoTimestamp})
                                        .time
                                  : partition.segments.front().max_timestamp;
        return retention_ms >= 0 && time >= WallTime{0} &&
               now.value() - time.value() > retention_ms;
    };
    const auto first = std::ranges::find_if(plan.partitions, has_expired);
    if (first == plan.partitions.end()) return;
    notice(fmt::format(
        "warning: {} partition(s), first {}, have records that are past their retention.ms, and "
        "are deleted at the start. To keep them, start every node with "
        "ottla.remote.retention.paused=true",
        std::ranges::count_if(plan.partitions, has_expired), first->label()));
}

/// If no broker reached the store, no point says so. The operator knows when the cluster stopped.
void warn_of_old_point(RestoreContext& context,
                       const RestorePlan& plan,
                       const broker::NodeFacts& node,
                       WallTime now) {
    const int64_t age_ms = now.value() - plan.point.time.value();
    const Settings settings = metadata::with_dynamic(
        node.settings, plan.image.config(metadata::ResourceType::broker, ""));
    if (age_ms <= remote::max_normal_lag_ms(settings)) return;
    context.warn(
        fmt::format("the restore point is {} old. If the cluster ran in that time, the "
                    "backup of every topic lacks what was written since {}",
                    remote::age_text(age_ms), format_date_time(plan.point.time)));
}

void print_outcome(const RestorePlan& plan,
                   const broker::NodeFacts& node,
                   const RestoreRequest& request,
                   WallTime now) {
    print(render(report_of(plan), request.format));
    notice(
        fmt::format("the restore point is that of {}, {} ago", format_date_time(plan.point.time),
                    remote::age_text(std::max<int64_t>(now.value() - plan.point.time.value(), 0))));
    for (const std::string& topic : plan.selection)
        notice(fmt::format("topic {} had the replication factor {}", escaped(topic),
                           plan.image.partition(topic, PartitionIndex{0})->replicas.size()));
    if (plan.rights.lost_secrets > 0)
        notice(
            fmt::format("warning: {} SCRAM credential(s) and delegation token(s) are not restored, "
                        "for lack of ottla.backup.key",
                        plan.rights.lost_secrets));
    std::vector<std::string> settings;
    for (const auto& [name, value] : plan.retention)
        settings.push_back(escaped(fmt::format("{}={}", name, value)));
    if (plan.retention.contains(setting::kOttlaRemoteRetentionPaused.name)) {
        notice(
            "warning: this backup may lack the latest retention settings, so retention is paused. "
            "Check that of each topic, and then run "
            "`ottla config alter brokers --set ottla.remote.retention.paused=false`");
    }
    if (settings.size() > plan.retention.count(setting::kOttlaRemoteRetentionPaused.name)) {
        notice(fmt::format(
            "the old defaults become cluster-wide settings, which override the files: {}",
            fmt::join(settings, " ")));
    }
    if (request.options.is_dry_run) return notice("this was a dry run: nothing was written");
    const bool is_alone = node.is_broker && plan.brokers.size() == 1 &&
                          request.options.beginning == raft::Beginning::alone;
    const std::string_view voter_hint =
        node.settings.list(setting::kControllerQuorumVoters).empty()
            ? ", except that exactly one controller gets --standalone"
            : "";
    notice(fmt::format("node {} of cluster {} is restored and can be started{}{}", node.id.value(),
                       plan.cluster_id,
                       request.options.point.is_rehearsal
                           ? " as a rehearsal, which never writes to the store and whose "
                             "retention is paused"
                           : "",
                       is_alone ? ""
                                : fmt::format(". Restore every controller and the brokers {} with "
                                              "the same options before their first start{}",
                                              fmt::join(plan.brokers, ","), voter_hint)));
}

Task<Status> serve_request(Ports ports,
                           ObjectStore& objects,
                           const broker::NodeFacts& node,
                           const RestoreRequest& request) {
    remote::BackupStore store(ports.runtime, objects, kStoreAttempts);
    if (request.release) co_return co_await release_points(store, *request.release);
    NoticeLog log;
    RestoreContext context(store, log, request.accepts_loss);
    if (request.lists) {
        const ListOptions options{request.options.point.topics, request.verifies};
        CO_TRY(const Rows rows, co_await list_points(context, node.settings, options));
        print(render(rows, request.format));
        co_return Status();
    }
    if (request.reclaims)
        co_return co_await reclaim(ports, context, node, request.options.is_forced);
    CO_TRY(const auto plan, co_await restore_node(ports, context, node, request.options));
    if (plan) {
        const WallTime now = ports.runtime.wall_time();
        if (!request.options.point.at) warn_of_old_point(context, *plan, node, now);
        print_outcome(*plan, node, request, now);
        warn_of_expired_records(*plan, node, now);
    } else {
        notice(fmt::format(
            "the log directories of node {} are already formatted: nothing was restored",
            node.id.value()));
    }
    co_return Status();
}

Task<int> exit_code_of(Task<Status> work) {
    const Status done = co_await std::move(work);
    co_return done ? 0 : complain(done.error());
}

Result<std::optional<WallTime>> take_time(Arguments& arguments, std::string_view option) {
    TRY(const auto text, arguments.option(option));
    if (!text) return std::nullopt;
    const WallTime now{std::chrono::system_clock::now().time_since_epoch() /
                       std::chrono::milliseconds(1)};
    TRY(const int64_t time, parse_time_bound(option, *text, now));
    constexpr int64_t kMaxClockSkewMs = 600'000;
    if (option == "--at" && time - kMaxClockSkewMs > now.value())
        return usage_error(fmt::format("--at {} is in the future; a time without a zone is UTC",
                                       format_date_time(WallTime{time})));
    return WallTime{time};
}

Result<RestoreRequest> take_restore_request(Arguments& arguments) {
    RestoreRequest request;
    RestoreOptions& options = request.options;
    TRY(const std::string output, arguments.option_or("--output", "table"));
    TRY(request.format, parse_output_format(output));
    TRY(options.point.at, take_time(arguments, "--at"));
    TRY(request.release, take_time(arguments, "--release"));
    TRY(const auto brokers, arguments.option("--brokers"));
    for (const std::string& word : split_list(brokers.value_or("")))
        options.brokers.insert(parse_node_id(word).value_or(-1));
    if (brokers && (options.brokers.empty() || options.brokers.contains(-1)))
        return usage_error("--brokers must be a list of node ids, such as 1,2,3");
    options.is_dry_run = arguments.flag("--dry-run");
    options.is_forced = arguments.flag("--force");
    request.accepts_loss = arguments.flag("--accept-loss");
    options.ignores_formatted = arguments.flag("--ignore-formatted");
    options.point.reattaches = arguments.flag("--reattach");
    options.point.is_rehearsal = arguments.flag("--rehearse");
    request.lists = arguments.flag("--list");
    request.verifies = arguments.flag("--verify");
    options.point.has_point_rights = arguments.flag("--point-rights");
    TRY(const auto topics, arguments.options("--topic"));
    for (const std::string& list : topics) {
        const auto names = split_list(list);
        if (names.empty()) return usage_error("--topic needs the name of a topic");
        options.point.topics.insert(names.begin(), names.end());
    }
    if (!topics.empty() && !request.lists && !options.point.is_rehearsal)
        return usage_error(
            "--topic is for --list and --rehearse, because a restore replaces the whole cluster");
    if (request.verifies && !request.lists)
        return usage_error("--verify is for --list; a restore and a dry run always verify");
    const bool restores = options.point.has_point_rights || brokers || options.point.at ||
                          options.point.reattaches || options.point.is_rehearsal ||
                          options.is_dry_run || request.accepts_loss;
    request.reclaims = arguments.flag("--reclaim");
    if (request.reclaims && (restores || request.lists || request.release))
        return usage_error("--reclaim takes no other option of a restore but --force");
    if (int{request.lists} + int{request.release.has_value()} + int{restores || options.is_forced} >
        1)
        return usage_error("--list and --release take no other option of a restore");
    return request;
}

Result<int> run_restore(Arguments& arguments) {
    TRY(RestoreRequest request, take_restore_request(arguments));
    RestoreOptions& options = request.options;
    const bool is_standalone = arguments.flag("--standalone");
    TRY(Settings settings, take_store_settings(arguments));
    TRY(const broker::NodeFacts node, read_node_roles(std::move(settings)));
    TRY(const node::QuorumSetup quorum, node::read_quorum_setup(node));
    if (is_standalone && (!node.is_controller || !quorum.static_voters.voters.empty()))
        return usage_error("--standalone is for one controller of a dynamic quorum");
    options.beginning = is_standalone ? raft::Beginning::alone : quorum.beginning;
    // No other node can join a controller that has no listener.
    if (options.brokers.empty() && !options.is_dry_run && node.is_controller &&
        node.controller_listeners.empty())
        options.brokers = {node.id.value()};
    disable_core_dumps();
    io::Backend backend({.shards = 1});
    TRY(const ObjectStores stores, open_object_stores(backend, node.settings));
    return backend.run(
        exit_code_of(serve_request(backend.ports(ShardIndex{0}), *stores.front(), node, request)));
}

}  // namespace

}  // namespace restore

int restore_command(Arguments arguments) {
    const Result<int> code = restore::run_restore(arguments);
    return code ? *code : complain(code.error());
}

}  // namespace ottla::app
