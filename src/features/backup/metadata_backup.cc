// SPDX-License-Identifier: Apache-2.0
#include "features/backup/metadata_backup.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "base/recovery_epochs.h"
#include "base/settings/object_store.h"
#include "base/time_slice.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "metadata/trash.h"
#include "ottla/workers.h"
#include "remote/backup/saved_metadata.h"
#include "security/sealed_box.h"
#include "shard/metadata_view.h"

namespace ottla::backup {

Duration MetadataBackup::pause() const {
    constexpr size_t kBytesPerSecond = 200'000;
    return std::chrono::seconds(1 + (saved_.bytes / kBytesPerSecond));
}

Task<Status> MetadataBackup::update(uint32_t generation) {
    Runtime& runtime = store_.runtime();
    const metadata::ImagePtr image = services_.metadata.image_pointer();
    if (saved_.generation != generation) forget();
    if (saved_.end == image->end) co_return Status();
    const std::string password =
        services_.node.settings.find(setting::kOttlaBackupKey).value_or("");
    const uint64_t high = runtime.random();
    const Uuid salt = make_uuid(high, runtime.random());
    remote::ClusterHead head;
    head.cluster_id = services_.node.cluster_id;
    head.written = runtime.wall_time();
    Saved next{generation, 0, image->end, 0};
    auto encode_if_changed = [&, previous = saved_.hash] {
        const remote::SavedMetadata metadata = remote::save_metadata(*image);
        next.hash = remote::content_hash(metadata.records) ^ remote::content_hash(metadata.secrets);
        next.bytes = metadata.records.size();
        for (const auto& [id, topic] : image->topics_by_id) next.topics.push_back(id);
        for (const Uuid& id : metadata::TrashEntry::all_ids(*image)) {
            if (metadata::TrashEntry(*image, id).deleted()) next.topics.push_back(id);
        }
        std::ranges::sort(next.topics);
        if (next.hash == previous && next.topics == saved_.topics) return Buffer();
        head.topics = next.topics;
        head.records = metadata.records;
        head.secret_count = metadata.secret_count;
        if (!password.empty() && !metadata.secrets.empty())
            head.secrets = Buffer::copy_of(security::seal(password, salt, metadata.secrets.text()));
        return remote::encode_head(head);
    };
    const Buffer bytes = co_await run_on_worker(runtime, encode_if_changed);
    saved_.bytes = next.bytes;
    if (!bytes.empty()) {
        saved_.hash = 0;  // A write that fails may have happened.
        // A quorum recovery can go back to a lower offset, but not to a lower epoch.
        const auto recoveries = static_cast<uint32_t>(image->epoch.value() / kRecoveryEpochGap);
        const std::string key =
            remote::head_key(remote::kClusterBackupFolder,
                             {generation, recoveries, static_cast<uint64_t>(image->end.value())});
        CO_TRY_STATUS(co_await store_.write(key, bytes));
        CO_TRY_STATUS(co_await remove_older(key, image));
    }
    saved_ = std::move(next);
    co_return Status();
}

/// An older head goes last, so that the deletion of its topics continues after a crash.
Task<Status> MetadataBackup::remove_older(std::string newest_key, metadata::ImagePtr image) {
    CO_TRY(std::vector<ObjectInfo> heads, co_await store_.list(remote::kClusterBackupFolder));
    std::erase_if(heads, [&](const ObjectInfo& head) {
        return head.key >= newest_key || !remote::version_of(head.key);
    });
    std::set<std::string> folders;
    std::vector<std::string> old_heads;
    TimeSlice slice(store_.runtime());
    for (const ObjectInfo& object : heads) {
        // The previous head stays, in case the newest gets corrupted.
        if (&object != remote::newest_head(heads)) old_heads.push_back(object.key);
        const auto head = co_await store_.read_cluster_head(object);
        if (!head && remote::is_damage(head.error())) continue;
        if (!head) co_return std::unexpected(head.error());
        for (const Uuid& topic : head->topics) {
            if (slice.is_over()) co_await slice.yield();
            if (metadata::is_live_or_in_trash(*image, topic)) continue;
            // A head may be newer than the metadata, so absence alone is no evidence.
            if (metadata::TrashEntry(*image, topic).is_discarded() ||
                std::ranges::binary_search(saved_.topics, topic))
                folders.insert(remote::backup_folder(topic));
        }
    }
    CO_TRY_STATUS(co_await remove_topics(std::move(folders)));
    co_return co_await store_.remove(std::move(old_heads));
}

Task<Status> MetadataBackup::remove_topics(std::set<std::string> folders) {
    // For many topics, one listing of everything takes fewer requests.
    constexpr size_t kMaxSeparateListings = 100;
    const std::set<std::string> everything{remote::kPartitionsFolder};
    for (const std::string& listed : folders.size() > kMaxSeparateListings ? everything : folders) {
        ObjectPage page;
        do {
            CO_TRY(page, co_await store_.list_page(listed, page.next));
            std::vector<std::string> keys;
            for (ObjectInfo& object : page.objects) {
                if (folders.contains(object.key.substr(0, folders.begin()->size())))
                    keys.push_back(std::move(object.key));
            }
            CO_TRY_STATUS(co_await store_.remove(std::move(keys)));
        } while (!page.next.empty());
    }
    co_return Status();
}

}  // namespace ottla::backup
