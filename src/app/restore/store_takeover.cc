// SPDX-License-Identifier: Apache-2.0
#include "app/restore/store_takeover.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "app/restore/group_positions.h"
#include "app/restore/running_brokers.h"
#include "base/settings/quorum.h"
#include "base/uuid.h"
#include "node/directories/log_directories.h"
#include "node/quorum/lost_metadata.h"
#include "ottla/fan_out.h"
#include "remote/backup/log_tail.h"
#include "remote/backup/restore_progress.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::app::restore {

namespace {

using remote::RestoreMark;

constexpr Duration kOldBrokerTimeout = std::chrono::seconds(3);
constexpr size_t kRestorePackBytes = 4U << 20U;

uint64_t writer_of(const Uuid& id) { return remote::content_hash(Buffer::copy_of(to_string(id))); }

std::unexpected<Error> owner_is_running(std::string_view evidence) {
    return fail(ErrorCode::policy_violation,
                fmt::format("the cluster that owns the store seems to be running: {}. For a drill, "
                            "add --rehearse. A node that has lost its disk needs no restore, since "
                            "it copies from the others. --force takes the store away from that "
                            "cluster",
                            evidence));
}

/// A restore that was undone has left its report.
Task<Status> remove_undone_reports(remote::BackupStore& store, remote::StoreOwner next) {
    CO_TRY(const auto reports, co_await store.list(remote::kReportsFolder));
    std::vector<std::string> undone;
    for (const ObjectInfo& report : reports) {
        const auto name = remote::backup_name(report.key);
        if (name && name->generation == next.generation && name->writer != writer_of(next.id))
            undone.push_back(report.key);
    }
    co_return co_await store.remove(std::move(undone));
}

/// The id by which the node's cluster owns a store.
Task<Result<Uuid>> read_owner_id(FileSystem& files, const broker::NodeFacts& node) {
    const std::vector<std::string> paths = node::LogDirectories::configured_paths(node.settings);
    if (paths.empty()) co_return fail(ErrorCode::invalid_config, "log.dirs is empty");
    const std::string folder =
        storage::join_path(paths.front(), std::string(storage::kMetadataTopic) + "-0");
    const auto copy = co_await raft::read_metadata_copy(files, folder);
    const auto image = copy ? node::image_of(*copy) : std::unexpected(copy.error());
    const metadata::TopicPtr topic = image ? (*image)->topic(remote::kMetadataTopic) : nullptr;
    if (!topic) {
        co_return fail(ErrorCode::not_found,
                       fmt::format("{} has no metadata of a cluster with a store{}: run this on a "
                                   "node of the cluster that is to get its store back",
                                   folder, image ? "" : " (" + image.error().detail + ")"));
    }
    if (remote::is_rehearsal(**image))
        co_return fail(ErrorCode::policy_violation, "a rehearsal cannot own the store");
    co_return topic->id;
}

/// The new generation continues the cluster's last point, and not those of the other cluster.
Task<Status> report_last_point(remote::BackupStore& store,
                               remote::PointList list,
                               uint32_t generation,
                               remote::StoreOwner next) {
    std::erase_if(list.points,
                  [generation](const auto& one) { return one.first.generation != generation; });
    CO_TRY(const remote::RestorePointPtr last, co_await store.read_newest_point(list));
    if (!last) co_return Status();
    const WallTime now = store.runtime().wall_time();
    remote::BackupReport report;
    for (const auto& [id, newest] : last->partitions) {
        remote::PartitionBackup backup = *last->find_restorable(id);
        backup.is_held_back = false;
        backup.writer = writer_of(next.id);
        // The other cluster's uploads do not continue the log.
        backup.history_start = std::max(now, backup.history_start);
        report.partitions.emplace(
            id, std::make_shared<const remote::PartitionBackup>(std::move(backup)));
    }
    co_return co_await store.write(
        remote::report_key({next.generation, 1, now, writer_of(next.id)}),
        remote::encode_report(report));
}

}  // namespace

Task<Status> StoreTakeover::begin() {
    CO_TRY(owner_.generation, co_await take_ownership());
    owner_.id = plan_.id;
    if (options_.is_forced)
        CO_TRY_STATUS(co_await store_.write(
            remote::restore_mark_key(owner_, RestoreMark::forced, node_.id.value()), Buffer()));
    CO_TRY_STATUS(co_await check_first_voter());
    co_return co_await write_first_report();
}

Task<Status> StoreTakeover::finish() {
    CHECK(owner_.id == plan_.id, "the takeover has begun");
    if (node_.is_broker)
        CO_TRY_STATUS(co_await store_.write(
            remote::restore_mark_key(owner_, RestoreMark::restored, node_.id.value()), Buffer()));
    CO_TRY(const auto owner, co_await store_.read_owner());
    if (owner == owner_) co_return Status();
    co_return fail(ErrorCode::policy_violation,
                   "a restore with other options has taken over the store, or the old cluster has "
                   "started and taken it back");
}

Task<Result<uint32_t>> StoreTakeover::take_ownership() {
    CO_TRY(const auto found, co_await store_.read_owner());
    const remote::StoreOwner last{plan_.last_point.generation,
                                  plan_.last_image.topic(remote::kMetadataTopic)->id};
    const remote::StoreOwner owner = found && found->generation >= last.generation ? *found : last;
    if (owner.id == plan_.id) co_return owner.generation;
    const remote::StoreOwner next{owner.generation + 1, plan_.id};
    if (!options_.is_forced) {
        const auto other_restore =
            fail(ErrorCode::policy_violation,
                 "another node was restored with other --at, --reattach, --brokers, cluster.id, "
                 "ottla.first.users or ottla.backup.key, or the store has changed since. "
                 "Use the same ones, or start over with --force and restore every node again");
        if (owner.id != last.id) co_return other_restore;
        const auto brokers = plan_.last_image.live_brokers();
        auto check = [&](size_t i) { return check_is_down(*brokers[i]); };
        CO_TRY_STATUS(co_await fan_out(ports_.runtime, brokers.size(), 32, check));
        CO_TRY(const auto running, co_await find_running_broker(context_, owner.generation));
        if (running)
            co_return owner_is_running(
                fmt::format("its broker {} has responded through the store", *running));
        // Other nodes are restored at the same time.
        CO_TRY(const auto current, co_await store_.read_owner());
        if (current == next) co_return next.generation;
        if (current != found) co_return other_restore;
        const auto count = static_cast<int32_t>(plan_.brokers.size());
        CO_TRY_STATUS(co_await store_.write(
            remote::restore_mark_key(next, RestoreMark::brokers, count), Buffer()));
    }
    CO_TRY_STATUS(co_await remove_undone_reports(store_, next));
    CO_TRY_STATUS(
        co_await store_.write(remote::owner_key(next), Buffer::copy_of(plan_.cluster_id + '\n')));
    (void)co_await store_.wake_brokers();  // They also check the owner before they write.
    co_return next.generation;
}

Task<Status> StoreTakeover::check_is_down(const metadata::Broker& broker) {
    for (const metadata::ListenerEndpoint& listener : broker.endpoints) {
        const Endpoint endpoint{listener.host, listener.port};
        const auto stream =
            co_await ports_.transport.connect(endpoint, ports_.runtime.now() + kOldBrokerTimeout);
        if (stream)
            co_return owner_is_running(
                fmt::format("{}, an address of its broker {}, accepts connections",
                            to_string(endpoint), broker.id.value()));
    }
    co_return Status();
}

/// Each node writes its mark before it looks for others, so of two at once at most one goes on.
Task<Status> StoreTakeover::check_first_voter() {
    const bool is_voter = options_.beginning == raft::Beginning::alone;
    const std::vector<std::string> own{
        remote::restore_mark_key(owner_, RestoreMark::voter, node_.id.value())};
    if (is_voter) CO_TRY_STATUS(co_await store_.write(own.front(), Buffer()));
    CO_TRY(std::set<int32_t> others,
           co_await remote::read_restore_marks(store_, owner_, RestoreMark::voter));
    // This node may have been restored with --standalone before.
    const bool is_marked = others.erase(node_.id.value()) != 0;
    if (is_marked && !(is_voter && others.empty())) CO_TRY_STATUS(co_await store_.remove(own));
    if (is_voter && !others.empty()) {
        co_return fail(
            ErrorCode::policy_violation,
            fmt::format("node {} is already the first voter of this restore, and a second one "
                        "would be a second cluster: leave out --standalone, and list that node in "
                        "controller.quorum.bootstrap.servers. If it is lost, delete {} from the "
                        "store",
                        *others.begin(),
                        remote::restore_mark_key(owner_, RestoreMark::voter, *others.begin())));
    }
    if (!is_voter && others.empty() &&
        node_.settings.list(setting::kControllerQuorumVoters).empty())
        context_.warn(
            "the quorum is dynamic, and has no voter yet: restore one controller with "
            "--standalone, or no node will start");
    co_return Status();
}

/// Behind the safe part of groups' positions, the restore rewrites the commits (held_positions.h). The stored
/// extents do not have that result, so it gets new ones.
Task<Status> StoreTakeover::add_later_commits(const RestoredPartition& partition,
                                              remote::PartitionBackup& backup,
                                              remote::PackWriter& packs) {
    Codecs codecs;
    PositionRewriter positions(plan_, partition, codecs);
    // The safe part is read only to learn which groups have an offset.
    std::vector<remote::Extent> extents = partition.head.extents;
    extents.insert(extents.end(), partition.records.begin(), partition.records.end());
    for (size_t i = 0; i < extents.size(); ++i) {
        const Result<Buffer> batches = co_await store_.read_extent(extents[i]);
        if (!batches) {
            CO_TRY_STATUS(context_.tolerate(partition.label(), batches.error()));
            continue;
        }
        const bool is_later = i >= partition.head.extents.size();
        const auto from = is_later ? std::optional(partition.head.end) : std::nullopt;
        CO_TRY(const Buffer rewritten, positions.rewrite_all(*batches, from));
        if (!is_later || rewritten.empty()) continue;
        remote::Extent& extent = backup.extents.emplace_back(
            packs.add(partition.name.topic_id, rewritten, owner_.generation, plan_.time));
        extent.hash = remote::content_hash(rewritten);
        extent.end = extents[i].end;
        if (packs.is_full()) CO_TRY_STATUS(co_await packs.flush(store_));
    }
    backup.end = partition.end();
    backup.last_epoch = partition.stored->last_epoch;
    backup.written = partition.stored->written;
    co_return Status();
}

/// A tail has shared packs only at its end (log_tail.h), so their extents before that are stored again.
Task<Status> StoreTakeover::list_joined_tail(const RestoredPartition& partition,
                                             remote::LogTail& tail,
                                             remote::PackWriter& packs) {
    const auto is_shared = [](const remote::Extent& extent) {
        return remote::key_suffix(extent.key) == remote::kSharedPack;
    };
    const auto add_object = [&](const Buffer& bytes) {
        return packs.add_object(partition.name.topic_id, bytes, owner_.generation, plan_.time);
    };
    const std::vector<remote::Extent>& extents = partition.records;
    const auto recent = std::find_if_not(extents.rbegin(), extents.rend(), is_shared).base();
    for (remote::Extent extent : std::span(extents.begin(), recent)) {
        Result<Buffer> batches = Buffer();
        if (is_shared(extent)) batches = co_await store_.read_extent(extent);
        if (!batches) {
            CO_TRY_STATUS(context_.tolerate(partition.label(), batches.error()));
            continue;
        }
        if (is_shared(extent)) {
            extent.key = add_object(*batches).key;
            extent.position = 0;
        }
        tail.parts.push_back({std::move(extent), 0});
        while (const std::optional<Buffer> list = remote::next_list(tail))
            remote::replace_by_list(tail, *list, add_object(*list));
        if (packs.is_full()) CO_TRY_STATUS(co_await packs.flush(store_));
    }
    tail.recent.assign(recent, extents.end());
    co_return Status();
}

/// So the first point of the new cluster is whole before its leaders have copied anything. Every node writes the same.
Task<Status> StoreTakeover::write_first_report() {
    using Kind = remote::PartitionBackup::Kind;
    remote::PackWriter packs(writer_of(plan_.id), kRestorePackBytes);
    remote::BackupReport report;
    for (const RestoredPartition& partition : plan_.partitions) {
        remote::PartitionBackup backup = partition.head;
        if (backup.kind == Kind::none && !backup.tail && !plan_.abandoned.contains(partition.name))
            continue;
        backup.is_held_back = false;
        // Segments were given up, so the leader copies what follows them again.
        if (backup.tail && partition.stored && backup.end < partition.stored->end) {
            backup.tail = remote::LogTail();
            remote::trim_tail(*backup.tail, backup.end);
        } else if (partition.is_joined) {
            CO_TRY_STATUS(co_await list_joined_tail(partition, *backup.tail, packs));
        }
        backup.history_start = WallTime{std::max(plan_.time, plan_.last_upload).value() + 1};
        if (!partition.is_copy()) backup.extents.clear();
        if (partition.is_held_back())
            CO_TRY_STATUS(co_await add_later_commits(partition, backup, packs));
        if (!partition.segments.empty()) {
            const Buffer list = remote::encode_segment_list(partition.segments);
            remote::Extent& extent = backup.extents.emplace_back(
                packs.add(partition.name.topic_id, list, owner_.generation, plan_.time));
            extent.hash = remote::content_hash(list);
            extent.end = backup.end;
        }
        report.partitions.emplace(
            partition.id(), std::make_shared<const remote::PartitionBackup>(std::move(backup)));
        if (packs.is_full()) CO_TRY_STATUS(co_await packs.flush(store_));
    }
    CO_TRY_STATUS(co_await packs.flush(store_));
    co_return co_await store_.write(
        remote::report_key(packs.next_name(owner_.generation, plan_.time)),
        remote::encode_report(report));
}

Task<Result<bool>> reclaim_store(Ports ports,
                                 RestoreContext& context,
                                 const broker::NodeFacts& node,
                                 bool is_forced) {
    remote::BackupStore& store = context.store();
    CO_TRY(const Uuid id, co_await read_owner_id(ports.files, node));
    CO_TRY(const auto owners, co_await remote::find_later_owners(store, id));
    if (!owners)
        co_return fail(ErrorCode::policy_violation,
                       "the store has never belonged to the cluster of this node: check "
                       "ottla.remote.storage and log.dirs");
    if (!owners->later.empty() && !is_forced) {
        CO_TRY(const auto running,
               co_await find_running_broker(context, owners->later.back().generation));
        if (running)
            co_return fail(ErrorCode::policy_violation,
                           fmt::format("the cluster that has taken the store is running: its "
                                       "broker {} has responded. Stop it, or add --force",
                                       *running));
    }
    CO_TRY(remote::PointList list, co_await store.list_points());
    const uint32_t written = list.points.empty() ? 0 : list.points.rbegin()->first.generation;
    if (written <= owners->own.generation) {
        CO_TRY_STATUS(co_await remote::undo_restores(store, owners->later));
        co_return !owners->later.empty();
    }
    const uint32_t taken = owners->later.empty() ? 0 : owners->later.back().generation;
    const remote::StoreOwner next{std::max(written, taken) + 1, id};
    CO_TRY(const Buffer cluster_id, co_await store.read(remote::owner_key(owners->own), {0, 4096}));
    CO_TRY_STATUS(co_await remove_undone_reports(store, next));
    CO_TRY_STATUS(co_await report_last_point(store, std::move(list), owners->own.generation, next));
    const std::chrono::milliseconds now(store.runtime().wall_time().value());
    const auto minute = static_cast<int32_t>(now / std::chrono::minutes(1)) + 1;
    CO_TRY_STATUS(co_await store.write(
        remote::restore_mark_key(next, RestoreMark::reclaimed, minute), Buffer()));
    CO_TRY_STATUS(co_await store.write(remote::owner_key(next), cluster_id));
    (void)co_await store.wake_brokers();
    co_return true;
}

}  // namespace ottla::app::restore
