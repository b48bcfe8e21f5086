// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "app/restore/restore_directories.h"
#include "base/iso_time.h"
#include "base/settings/object_store.h"
#include "base/settings/sasl.h"
#include "base/uuid.h"
#include "config/storage_settings.h"
#include "node/directories/log_directories.h"
#include "ottla/fan_out.h"
#include "remote/backup/packs.h"
#include "remote/format/metadata_events.h"
#include "remote/store/store_config.h"

namespace ottla::app::restore {

namespace {

constexpr Duration kOldBrokerTimeout = std::chrono::seconds(3);
constexpr size_t kRestorePackBytes = 4U << 20U;

class Restore {
public:
    Restore(Ports ports,
            RestoreContext& context,
            const broker::NodeFacts& node,
            RestoreOptions options)
        : ports_(ports),
          node_(node),
          options_(std::move(options)),
          store_(context.store()),
          context_(context) {}

    Task<Result<std::optional<RestorePlan>>> run() {
        Task<Status> work = options_.is_dry_run ? verify() : write();
        CO_TRY_STATUS(co_await std::move(work));
        if (plan_.id.is_zero()) co_return std::nullopt;
        co_return std::move(plan_);
    }

private:
    Task<Status> verify() {
        CO_TRY_STATUS(co_await make_plan(""));
        LogRestorer logs(context_, plan_);
        context_.begin_phase("verifying", plan_.partitions.size());
        auto verify_one = [&](size_t i) { return logs.verify(plan_.partitions[i]); };
        co_return co_await fan_out(ports_.runtime, plan_.partitions.size(), 4, verify_one);
    }

    Task<Status> write() {
        CO_TRY(const auto locked,
               co_await node::LogDirectories::open(
                   ports_, node_, broker::storage_settings(node_.settings, node_)));
        if (!locked->are_new()) {
            // They may be a copy of the live cluster's, which would write to the store.
            if (options_.ignores_formatted && !options_.point.is_rehearsal) co_return Status();
            co_return fail(ErrorCode::already_exists,
                           fmt::format("the log directories of node {} are already formatted; a "
                                       "restore needs empty ones",
                                       node_.id.value()));
        }
        if (const auto failure = locked->served().back().failure)
            co_return std::unexpected(*failure);
        DirectoryRestorer directories(ports_.files, node_, options_.beginning, locked->paths());
        CO_TRY_STATUS(co_await directories.check_unused());
        CO_TRY(const auto cluster_id, locked->wanted_cluster_id());
        CO_TRY_STATUS(co_await make_plan(cluster_id.value_or("")));
        if (plan_.brokers.contains(node_.id.value()) != node_.is_broker) {
            co_return fail(ErrorCode::invalid_config,
                           fmt::format("node {} {} a broker, but the brokers to restore are {}; "
                                       "list those of the new cluster with --brokers",
                                       node_.id.value(), node_.is_broker ? "is" : "is not",
                                       fmt::join(plan_.brokers, ",")));
        }
        if (options_.point.is_rehearsal) {
            CO_TRY_STATUS(check_rehearsal());
            CO_TRY_STATUS(co_await directories.write(context_, plan_));
            co_return co_await directories.commit();
        }
        CO_TRY(const uint32_t generation, co_await take_ownership());
        CO_TRY_STATUS(co_await write_first_report(generation));
        const Status written = co_await directories.write(context_, plan_);
        if (!written)
            context_.warn(
                "this restore has taken the store over; another one with other options needs "
                "--force");
        CO_TRY_STATUS(written);
        CO_TRY(const auto owner, co_await store_.read_owner());
        if (!owner || owner->id != plan_.id)
            co_return fail(ErrorCode::policy_violation,
                           "a restore with other options has taken over the store");
        co_return co_await directories.commit();
    }

    [[nodiscard]] Status check_rehearsal() const {
        const bool is_alone = node_.is_broker && node_.is_controller && plan_.brokers.size() == 1;
        if (is_alone || (options_.point.at && !options_.point.reattaches)) return {};
        return fail(ErrorCode::invalid_config,
                    fmt::format("the store changes while it is in use, so the nodes of a rehearsal "
                                "need the same point: "
                                "give each `--at {}`, without --reattach",
                                format_date_time(plan_.point.time)));
    }

    Task<Status> make_plan(std::string cluster_id) {
        const std::string password = node_.settings.find(setting::kOttlaBackupKey).value_or("");
        auto plan = co_await read_backup(context_, options_.point, password);
        // In a store that is in use, a listing may miss what is changing.
        if (!plan && (options_.is_dry_run || options_.point.is_rehearsal))
            plan = co_await read_backup(context_, options_.point, password);
        if (!plan) {
            const std::string location =
                remote::read_store_config(node_.settings, {}).value()->location();
            co_return fail(plan.error().code, fmt::format("cannot restore from {}: {}", location,
                                                          plan.error().detail));
        }
        plan_ = *std::move(plan);
        if (!cluster_id.empty()) plan_.cluster_id = std::move(cluster_id);
        plan_.brokers = options_.brokers.empty() ? brokers_of(plan_.image) : options_.brokers;
        if (plan_.image.scram_credentials.size() == 0) {
            CO_TRY(plan_.first_users,
                   controller::parse_first_users(
                       node_.settings.find(setting::kOttlaFirstUsers).value_or("")));
        }
        finish_plan(plan_);
        co_return Status();
    }

    /// From here on the old cluster, should it come back, writes and deletes nothing in the store.
    Task<Result<uint32_t>> take_ownership() {
        CO_TRY(const auto found, co_await store_.read_owner());
        const remote::StoreOwner last{plan_.last_point.generation,
                                      plan_.last_image.topic(remote::kMetadataTopic)->id};
        const remote::StoreOwner owner =
            found && found->generation >= last.generation ? *found : last;
        if (owner.id == plan_.id) co_return owner.generation;
        if (!options_.is_forced) {
            if (owner.id != last.id) {
                co_return fail(
                    ErrorCode::policy_violation,
                    "another node was restored with other --at, --reattach, --brokers, cluster.id, "
                    "ottla.first.users or ottla.backup.key, or the store has changed since. "
                    "Use the same ones, or start over with --force and restore every node again");
            }
            const auto brokers = plan_.last_image.live_brokers();
            auto check = [&](size_t i) { return check_is_down(*brokers[i]); };
            CO_TRY_STATUS(co_await fan_out(ports_.runtime, brokers.size(), 32, check));
        }
        const remote::StoreOwner next{owner.generation + 1, plan_.id};
        // A restore that was undone has left its report.
        CO_TRY(const auto reports, co_await store_.list(remote::kReportsFolder));
        std::vector<std::string> undone;
        for (const ObjectInfo& report : reports) {
            const auto name = remote::backup_name(report.key);
            if (name && name->generation == next.generation && name->writer != writer())
                undone.push_back(report.key);
        }
        CO_TRY_STATUS(co_await store_.remove(std::move(undone)));
        CO_TRY_STATUS(co_await store_.write(remote::owner_key(next),
                                            Buffer::copy_of(plan_.cluster_id + '\n')));
        co_return next.generation;
    }

    [[nodiscard]] uint64_t writer() const {
        return remote::content_hash(Buffer::copy_of(to_string(plan_.id)));
    }

    /// So the first point of the new cluster is whole before its leaders have copied anything. Every node writes the same.
    Task<Status> write_first_report(uint32_t generation) {
        using Kind = remote::PartitionBackup::Kind;
        remote::PackWriter packs(writer(), kRestorePackBytes);
        remote::BackupReport report;
        for (const RestoredPartition& partition : plan_.partitions) {
            remote::PartitionBackup backup = partition.head;
            if (backup.kind == Kind::none && !plan_.abandoned.contains(partition.name)) continue;
            backup.history_start = WallTime{std::max(plan_.time, plan_.last_upload).value() + 1};
            if (!partition.is_copy()) backup.extents.clear();
            if (!partition.segments.empty()) {
                const Buffer list = remote::encode_segment_list(partition.segments);
                remote::Extent& extent = backup.extents.emplace_back(
                    packs.add(partition.name.topic_id, list, generation, plan_.time));
                extent.hash = remote::content_hash(list);
                extent.end = backup.end;
            }
            report.partitions.emplace(
                partition.id(), std::make_shared<const remote::PartitionBackup>(std::move(backup)));
            if (packs.is_full()) CO_TRY_STATUS(co_await packs.flush(store_));
        }
        CO_TRY_STATUS(co_await packs.flush(store_));
        co_return co_await store_.write(remote::report_key(packs.next_name(generation, plan_.time)),
                                        remote::encode_report(report));
    }

    Task<Status> check_is_down(const metadata::Broker& broker) {
        for (const metadata::ListenerEndpoint& listener : broker.endpoints) {
            const Endpoint endpoint{listener.host, listener.port};
            const auto stream = co_await ports_.transport.connect(
                endpoint, ports_.runtime.now() + kOldBrokerTimeout);
            if (!stream) continue;
            co_return fail(
                ErrorCode::policy_violation,
                fmt::format("the cluster that owns the store seems to be running: {}, an address "
                            "of its broker {}, accepts connections. A node that has lost its "
                            "disk needs no restore, since it copies from the others. --force takes "
                            "the store away from that cluster",
                            to_string(endpoint), broker.id.value()));
        }
        co_return Status();
    }

    const Ports ports_;
    const broker::NodeFacts& node_;
    const RestoreOptions options_;
    remote::BackupStore& store_;
    RestoreContext& context_;
    RestorePlan plan_;
};

}  // namespace

Task<Result<std::optional<RestorePlan>>> restore_node(Ports ports,
                                                      RestoreContext& context,
                                                      const broker::NodeFacts& node,
                                                      RestoreOptions options) {
    Restore restore(ports, context, node, std::move(options));
    co_return co_await restore.run();
}

}  // namespace ottla::app::restore
