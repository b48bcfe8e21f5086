// SPDX-License-Identifier: Apache-2.0
#include "features/backup/ownership.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "config/node_facts.h"
#include "remote/format/metadata_events.h"
#include "remote/store/store_config.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

namespace {

constexpr Duration kOwnerCheckInterval = std::chrono::seconds(10);
constexpr Duration kOwnerRetryInterval = std::chrono::milliseconds(500);
/// For the first broker to claim an empty folder.
constexpr Duration kClaimTimeout = std::chrono::seconds(10);

/// Any other file may lie in a mount point whose mount is missing.
bool proves_store(const ObjectInfo& object) {
    return object.key == "ottla-store" || object.key.starts_with(".ottla/") ||
           object.key.ends_with(".rsm-manifest");
}

}  // namespace

bool is_first_broker(const metadata::MetadataImage& image, BrokerId broker) {
    const auto live = image.live_brokers();
    return !live.empty() && live.front()->id == broker;
}

Ownership::Ownership(const broker::Services& services, remote::BackupStore& store, History& history)
    : services_(services), store_(store), history_(history), checked_(services.ports.runtime) {
    if (const auto config =
            remote::read_store_config(services.node.settings, {}).value_or(std::nullopt)) {
        location_ = config->location();
        is_folder_ = !config->s3;
    }
}

Task<Result<uint32_t>> Ownership::check() {
    if (is_checking_) {
        (void)co_await checked_.wait();
    } else if (store_.runtime().now() >= valid_until_) {
        is_checking_ = true;
        result_ = co_await read_or_claim();
        is_checking_ = false;
        valid_until_ =
            store_.runtime().now() + (result_ ? kOwnerCheckInterval : kOwnerRetryInterval);
        checked_.notify_all();
    }
    co_return result_;
}

Task<Result<uint32_t>> Ownership::read_or_claim() {
    CO_TRY(auto owner, co_await store_.read_owner());
    const metadata::ImagePtr image = services_.metadata.image_pointer();
    const metadata::TopicPtr topic = image->topic(remote::kMetadataTopic);
    if (!topic) co_return fail(ErrorCode::would_block, "__remote_log_metadata does not exist yet");
    if (!owner) {
        if (is_folder_) CO_TRY_STATUS(co_await check_folder_is_mounted());
        CO_TRY(const auto backups, co_await store_.list(remote::kClusterBackupFolder));
        // The owner's object may have been deleted, and new heads must outrank those that are there.
        const ObjectInfo* const head = remote::newest_head(backups);
        const remote::StoreOwner own{
            head == nullptr ? 0 : remote::version_of(head->key)->generation + 1, topic->id};
        if (head != nullptr) {
            CO_TRY(const remote::ClusterHead backup, co_await store_.read_cluster_head(*head));
            if (std::ranges::count(backup.topics, topic->id) == 0) owner.emplace();
        }
        if (!owner) {
            CO_TRY_STATUS(co_await store_.write(remote::owner_key(own),
                                                Buffer::copy_of(services_.node.cluster_id + '\n')));
            CO_TRY(owner, co_await store_.read_owner());
        }
        if (!owner)
            co_return fail(ErrorCode::io_error,
                           location_ + " does not list the object that was just written");
    }
    if (owner->id != topic->id) {
        co_return fail(ErrorCode::invalid_config,
                       fmt::format("{} belongs to another cluster, so this one writes nothing "
                                   "there. Use another prefix or folder; "
                                   "if this cluster has lost its disks, see `ottla restore`",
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
    co_return owner->generation;
}

Task<Status> Ownership::check_folder_is_mounted() {
    CO_TRY(const ObjectPage page, co_await store_.list_page("", ""));
    if (std::ranges::any_of(page.objects, proves_store)) co_return Status();
    CO_TRY(const bool was_used, co_await history_.has_remote_metadata());
    if (!was_used && is_first_broker(services_.metadata.image(), services_.node.id))
        co_return Status();
    const Instant now = store_.runtime().now();
    if (!unclaimed_since_) unclaimed_since_ = now;
    co_return fail(
        was_used || now - *unclaimed_since_ > kClaimTimeout ? ErrorCode::invalid_config
                                                            : ErrorCode::would_block,
        fmt::format("the folder {} has nothing of this cluster, although {}. Check that it is "
                    "mounted, and shared by "
                    "all brokers; "
                    "to use it as it is, create a file named ottla-store in it",
                    location_,
                    was_used ? "the cluster has uploaded segments"
                             : "the broker with the lowest id should have written to it"));
}

}  // namespace ottla::backup
