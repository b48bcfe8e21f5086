// SPDX-License-Identifier: Apache-2.0
#include "features/backup/ownership.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "config/node_facts.h"
#include "metadata/extensions.h"
#include "ottla/log.h"
#include "remote/backup/restore_progress.h"
#include "remote/backup/saved_metadata.h"
#include "remote/format/metadata_events.h"
#include "remote/format/segment_objects.h"
#include "remote/store/store_config.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

/// For each broker with a lower id to claim an empty bucket, and for the first to claim an empty folder.
constexpr Duration kClaimStagger = std::chrono::seconds(3);
constexpr Duration kClaimTimeout = std::chrono::seconds(10);
/// Afterwards a store with the right owner is used although a part of the remote metadata is unavailable.
constexpr Duration kIdentityTimeout = std::chrono::seconds(15);

}  // namespace

int64_t broker_rank(const metadata::MetadataImage& image, BrokerId broker) {
    return std::ranges::count_if(image.live_brokers(), [broker](const metadata::Broker* other) {
        const auto version = other->features.find(metadata::kOttlaVersion);
        return other->id < broker && version != other->features.end() &&
               version->second.max >= metadata::kTrashLevel;
    });
}

Ownership::Ownership(const broker::Services& services,
                     remote::BackupStore& store,
                     broker::RemoteLogs& logs)
    : services_(services), store_(store), logs_(logs), checked_(services.ports.runtime) {
    if (const auto config =
            remote::read_store_config(services.node.settings, {}).value_or(std::nullopt)) {
        location_ = config->location();
        is_folder_ = !config->s3;
    }
}

Task<Result<uint32_t>> Ownership::check(Duration max_age) {
    const Instant now = store_.runtime().now();
    if (result_ ? checked_at_ && now - *checked_at_ < max_age : now < retry_at_) co_return result_;
    if (is_checking_) {
        (void)co_await checked_.wait();
        co_return result_;
    }
    is_checking_ = true;
    result_ = co_await read_or_claim();
    is_checking_ = false;
    checked_at_ = store_.runtime().now();
    if (result_) {
        start_backoff_.reset();
        store_backoff_.reset();
    } else {
        const bool is_starting = result_.error().code == ErrorCode::would_block &&
                                 !remote::is_rehearsal(services_.metadata.image());
        retry_at_ = *checked_at_ + (is_starting ? start_backoff_ : store_backoff_).next();
    }
    checked_.notify_all();
    co_return result_;
}

Task<Status> Ownership::probe(Duration interval) {
    if (store_.runtime().now() < next_probe_) co_return probed_;
    CO_TRY_STATUS(co_await check());
    probed_ = co_await try_permissions();
    if (probed_) probe_backoff_.reset();
    next_probe_ = store_.runtime().now() + (probed_ ? interval : probe_backoff_.next());
    co_return probed_;
}

Task<Status> Ownership::try_permissions() {
    const std::vector<std::string> keys{fmt::format(".ottla/probe-{}", services_.node.id.value())};
    CO_TRY_STATUS(co_await store_.write(keys.front(), Buffer::copy_of("probe\n")));
    // An earlier deletion may have arrived late.
    CO_TRY_STATUS(co_await exists(keys.front()));
    co_return co_await store_.remove(keys);
}

Task<Result<uint32_t>> Ownership::read_or_claim() {
    CO_TRY(auto owner, co_await store_.read_owner());
    const metadata::ImagePtr image = services_.metadata.image_pointer();
    const metadata::TopicPtr topic = image->topic(remote::kMetadataTopic);
    if (!topic) co_return fail(ErrorCode::would_block, "__remote_log_metadata does not exist yet");
    if (remote::is_rehearsal(*image)) co_return fail(ErrorCode::would_block, "this is a rehearsal");
    if (!owner) {
        CO_TRY(owner, co_await claim(topic->id));
    }
    if (owner->id != topic->id) {
        CO_TRY_STATUS(co_await take_back(topic->id));
        co_return fail(ErrorCode::invalid_config,
                       fmt::format("{} belongs to another cluster, so this one writes nothing "
                                   "there. Use another prefix or folder. If this cluster has lost "
                                   "its disks, see `ottla restore`; if a restore has taken the "
                                   "store from it by mistake, run `ottla restore --reclaim`",
                                   location_));
    }
    // Each node is restored from the store on its own, and all must find the same content.
    for (const auto& [id, broker] : image->brokers) {
        if (broker->incarnation != topic->id) continue;
        co_return fail(ErrorCode::invalid_config,
                       fmt::format("{0} is read-only until the restore is complete: run `ottla "
                                   "restore` on broker {1} and start it, "
                                   "or give it up with `ottla broker unregister {1} --force`",
                                   location_, id.value()));
    }
    if (!is_identified_) {
        CO_TRY_STATUS(co_await check_identity(true));
        CO_TRY_STATUS(co_await check_location(owner->generation));
        is_identified_ = true;
    }
    CHECK(is_identified_ && owner->id == topic->id, "a cluster writes only to its own store");
    (void)co_await logs_.record_claim();  // The next check tries again.
    co_return owner->generation;
}

Task<Status> Ownership::take_back(Uuid id) {
    // Without its quorum, this may be what is left of a cluster that is being replaced.
    const broker::NodeReport node = co_await services_.controller.report();
    if (node.active_controller == kNoBroker) co_return Status();
    CO_TRY(const bool is_undone, co_await remote::undo_provisional_restores(store_, id));
    if (!is_undone) co_return Status();
    services_.log.write(
        LogLevel::warning,
        fmt::format("backup: `ottla restore` had taken {} while this cluster was down, and has run "
                    "on at most half of the brokers, so this cluster has taken it back. Empty the "
                    "log directories of the restored nodes, and start them without a restore",
                    location_));
    co_return fail(ErrorCode::would_block);
}

Task<Result<remote::StoreOwner>> Ownership::claim(Uuid id) {
    CO_TRY(const auto earlier, co_await owner_of_backup(id));
    if (earlier && earlier->id != id) co_return *earlier;
    CO_TRY_STATUS(co_await check_identity(earlier.has_value()));
    const std::string key = remote::owner_key(earlier.value_or(remote::StoreOwner{0, id}));
    CO_TRY_STATUS(co_await store_.write(key, Buffer::copy_of(services_.node.cluster_id + '\n')));
    CO_TRY(const auto owner, co_await store_.read_owner());
    if (owner) co_return *owner;
    co_return fail(ErrorCode::io_error,
                   location_ + " does not list the object that was just written");
}

/// The owner's object may have been deleted.
Task<Result<std::optional<remote::StoreOwner>>> Ownership::owner_of_backup(Uuid id) {
    CO_TRY(const remote::PointList points, co_await store_.list_points());
    CO_TRY(const remote::RestorePointPtr point, co_await store_.read_newest_point(points));
    if (point) co_return remote::StoreOwner{point->name.generation, point->owner};
    CO_TRY(const auto heads, co_await store_.list(remote::kClusterBackupFolder));
    const ObjectInfo* const head = remote::newest_head(heads);
    if (head == nullptr) co_return std::nullopt;
    CO_TRY(const remote::ClusterHead backup, co_await store_.read_cluster_head(*head));
    co_return remote::StoreOwner{remote::version_of(head->key)->generation,
                                 std::ranges::count(backup.topics, id) == 0 ? Uuid() : id};
}

Task<Status> Ownership::check_identity(bool has_backup) {
    if (!unidentified_since_) unidentified_since_ = store_.runtime().now();
    const broker::StoreUse use = co_await logs_.store_use();
    const Duration waited = store_.runtime().now() - *unidentified_since_;
    if (!use.is_current && waited < kIdentityTimeout) co_return fail(ErrorCode::would_block);
    if (!use.is_current && !has_backup)
        co_return fail(ErrorCode::replica_not_available, "__remote_log_metadata is not available");
    CO_TRY(std::string mismatch, co_await find_mismatch(use, has_backup));
    const int64_t rank = broker_rank(services_.metadata.image(), services_.node.id);
    if (!has_backup && !use.newest && !use.is_claimed && rank > 0) {
        if (waited < (is_folder_ ? kClaimTimeout : kClaimStagger * rank))
            co_return fail(ErrorCode::would_block);
        if (is_folder_)
            mismatch =
                "has nothing of this cluster, although the broker with the lowest id should have "
                "written to it";
    }
    if (mismatch.empty()) co_return Status();
    // Another broker may have claimed it since this one has looked.
    CO_TRY(const auto owner, co_await store_.read_owner());
    if (owner && !has_backup) co_return fail(ErrorCode::would_block);
    co_return co_await refuse(std::move(mismatch));
}

/// A fresh copy lacks nothing. Each broker has its own object, since mount points may differ.
Task<Status> Ownership::check_location(uint32_t generation) {
    constexpr size_t kMaxLength = 8192;
    const std::string key =
        fmt::format(".ottla/location-{}-{}", generation, services_.node.id.value());
    const Result<Buffer> known = co_await store_.read(key, {0, kMaxLength});
    if (!known && known.error().code != ErrorCode::not_found)
        co_return std::unexpected(known.error());
    if (known && known->text() == location_) co_return Status();
    if (known)
        CO_TRY_STATUS(co_await refuse("may be a copy of " + printable(known->text(), kMaxLength) +
                                      ", which this broker has used before"));
    co_return co_await store_.write(key, Buffer::copy_of(location_));
}

Task<Status> Ownership::refuse(std::string mismatch) {
    CO_TRY(const bool is_chosen, co_await exists("ottla-store"));
    if (is_chosen) co_return Status();
    co_return fail(
        ErrorCode::invalid_config,
        fmt::format("{} {}. Check {}; to use it as it is, create {} named ottla-store in it",
                    location_, mismatch,
                    is_folder_ ? "that it is mounted, and shared by all brokers"
                               : "the bucket and the prefix",
                    is_folder_ ? "a file" : "an object"));
}

Task<Result<std::string>> Ownership::find_mismatch(broker::StoreUse use, bool has_backup) {
    const bool may_be_ours = has_backup || !use.is_claimed;
    const std::string empty = "has nothing of this cluster, which has used a store before";
    if (!use.newest) co_return may_be_ours ? std::string() : empty;
    const std::string key = remote::keys_of(use.newest->partition, use.newest->segment).manifest;
    CO_TRY(bool has_segment, co_await exists(key));
    const auto recorded = remote::recorded_keys_of(use.newest->partition, use.newest->segment);
    if (!has_segment && recorded && may_be_ours) {
        CO_TRY(has_segment, co_await exists(recorded->manifest));
    }
    if (has_segment) co_return std::string();
    CO_TRY(const bool is_explained, co_await was_reclaimed_after(use.newest->segment.event_time));
    if (is_explained) co_return std::string();
    co_return has_backup ? "may be a copy of this cluster's store, since it lacks " + key : empty;
}

Task<Result<bool>> Ownership::was_reclaimed_after(WallTime time) {
    CO_TRY(const auto owner, co_await store_.read_owner());
    if (!owner) co_return false;
    CO_TRY(const auto minutes,
           co_await remote::read_restore_marks(store_, *owner, remote::RestoreMark::reclaimed));
    co_return !minutes.empty() &&
        std::chrono::minutes(*minutes.rbegin()) > std::chrono::milliseconds(time.value());
}

Task<Result<bool>> Ownership::exists(std::string key) {
    const Result<Buffer> byte = co_await store_.read(std::move(key), {0, 1});
    if (byte || byte.error().code == ErrorCode::not_found) co_return byte.has_value();
    co_return std::unexpected(byte.error());
}

}  // namespace ottla::backup
