// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/partition_folder.h"

#include <algorithm>
#include <cstdint>

#include "base/time_slice.h"
#include "ottla/workers.h"

namespace ottla::remote {

Task<Status> PartitionFolder::open() {
    TimeSlice slice(store_.runtime());
    ObjectPage page;
    do {
        CO_TRY(page, co_await store_.list_page(folder_, page.next));
        for (ObjectInfo& object : page.objects) {
            if (slice.is_over()) co_await slice.yield();
            const auto version = version_of(object.key);
            if (!version) continue;
            if (version->writer() > next_.writer())
                co_return fail(ErrorCode::not_leader_or_follower,
                               "a later leader has written the partition's backup");
            if (object.key.ends_with(".part")) {
                parts_.emplace(*version, false);
                continue;
            }
            if (version->writer() == next_.writer())
                next_.serial = std::max(next_.serial, version->serial + 1);
            old_heads_.push_back(object.key);
            if (!newest_ || object.key > newest_->key) newest_ = std::move(object);
        }
    } while (!page.next.empty());
    if (newest_) std::erase(old_heads_, newest_->key);
    co_return Status();
}

Task<bool> PartitionFolder::keep_parts(const PartitionHead& head) {
    TimeSlice slice(store_.runtime());
    bool has_all = true;
    for (const BackupPart& part : head.parts) {
        if (slice.is_over()) co_await slice.yield();
        const auto found = parts_.find(part.version);
        if (found != parts_.end()) found->second = true;
        has_all = has_all && found != parts_.end();
    }
    co_return has_all;
}

Task<Result<BackupPart>> PartitionFolder::write_part(Buffer bytes) {
    BackupPart part{next_, static_cast<uint32_t>(bytes.size())};
    auto hash = [&bytes] { return content_hash(bytes); };
    part.version.serial = co_await run_on_worker(store_.runtime(), hash);
    if (!parts_.contains(part.version))
        CO_TRY_STATUS(co_await store_.write(part_key(folder_, part.version), std::move(bytes)));
    parts_[part.version] = true;
    co_return part;
}

Task<Status> PartitionFolder::write_head(const PartitionHead& head) {
    CO_TRY_STATUS(co_await store_.write(head_key(folder_, next_), encode_head(head)));
    if (newest_) old_heads_.push_back(newest_->key);
    co_return Status();
}

Task<Status> PartitionFolder::remove_unused() {
    TimeSlice slice(store_.runtime());
    std::vector<std::string> keys = old_heads_;
    for (const auto& [version, is_used] : parts_) {
        if (slice.is_over()) co_await slice.yield();
        if (!is_used) keys.push_back(part_key(folder_, version));
    }
    co_return co_await store_.remove(std::move(keys));
}

}  // namespace ottla::remote
