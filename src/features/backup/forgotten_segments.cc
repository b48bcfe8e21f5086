// SPDX-License-Identifier: Apache-2.0
#include "features/backup/forgotten_segments.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "ottla/fan_out.h"

namespace ottla::backup {

namespace {

constexpr std::string_view kManifestSuffix = ".rsm-manifest";
constexpr size_t kMaxForgottenPerAudit = 256;
constexpr size_t kMaxPurgedKeysPerAudit = 1000;
constexpr size_t kParallelRemovals = 8;

}  // namespace

Offset ForgottenSegments::expired_end(const remote::PartitionId& id) const {
    const remote::PartitionBackupPtr backup = newest_ ? newest_->find(id) : nullptr;
    const bool is_tiered = backup && backup->kind == remote::PartitionBackup::Kind::segments;
    return is_tiered ? newest_->kept_start(id) : Offset{0};
}

bool ForgottenSegments::may_exist() const {
    if (!newest_) return false;
    const auto has_expired = [this](const auto& one) { return expired_end(one.first) > Offset{0}; };
    return !newest_->purged.empty() ||
           (retained_since_ && std::ranges::any_of(newest_->partitions, has_expired));
}

void ForgottenSegments::consider(const remote::SegmentName& name, const ObjectInfo& object) {
    if (newest_ && newest_->purged.contains(name.partition.topic_id)) {
        if (purged_keys_.size() < kMaxPurgedKeysPerAudit) purged_keys_.push_back(object.key);
    } else if (manifests_.size() < kMaxForgottenPerAudit && object.key.ends_with(kManifestSuffix) &&
               retained_since_ && object.modified <= *retained_since_ &&
               name.start < expired_end({name.partition.topic_id, name.partition.index})) {
        manifests_.push_back(object.key);
    }
}

Task<Status> ForgottenSegments::remove_purged(remote::BackupStore& store) const {
    if (purged_keys_.empty()) co_return Status();
    co_return co_await store.remove(purged_keys_);
}

Task<Status> ForgottenSegments::remove_expired(remote::BackupStore& store) const {
    auto remove = [&](size_t i) { return remove_if_expired(store, manifests_[i]); };
    co_return co_await fan_out(store.runtime(), manifests_.size(), kParallelRemovals, remove);
}

Task<Status> ForgottenSegments::remove_if_expired(remote::BackupStore& store,
                                                  std::string manifest) const {
    const Result<Buffer> json = co_await store.read(manifest, {0, remote::kMaxManifestBytes});
    if (!json) co_return remote::is_damage(json.error()) ? Status() : std::unexpected(json.error());
    const std::optional<remote::SegmentName> name = remote::parse_segment_key(manifest);
    CHECK(name.has_value(), "only the keys of segments are considered");
    const auto segment = remote::segment_of_manifest(*name, json->text());
    if (!segment || segment->end > expired_end({name->partition.topic_id, name->partition.index}))
        co_return Status();
    // The manifest goes last, so that the next audit completes a removal that has failed.
    const std::string stem = manifest.substr(0, manifest.size() - kManifestSuffix.size());
    std::vector<std::string> keys{stem + ".log", stem + ".indexes"};
    CO_TRY_STATUS(co_await store.remove(std::move(keys)));
    keys = {std::move(manifest)};
    co_return co_await store.remove(std::move(keys));
}

}  // namespace ottla::backup
