// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/offset_barrier.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "metadata/backup.h"
#include "metadata/extensions.h"
#include "ottla/check.h"

namespace ottla::remote {

namespace {

uint64_t mix_bits(uint64_t value) {
    value = (value ^ (value >> 30U)) * 0xbf58476d1ce4e5b9U;
    value = (value ^ (value >> 27U)) * 0x94d049bb133111ebU;
    return value ^ (value >> 31U);
}

/// Kafka's brokers and older ones do not, and have no continuous backup.
bool knows_barriers(const metadata::Broker* broker) {
    if (broker == nullptr) return true;
    const auto version = broker->features.find(metadata::kOttlaVersion);
    return version != broker->features.end() &&
           version->second.max >= metadata::kContinuousBackupLevel;
}

bool is_merged(const BackupReport& report, const RestorePoint& point) {
    return std::ranges::all_of(report.partitions, [&point](const auto& one) {
        const PartitionBackupPtr merged = point.find(one.first);
        return merged && merged->records_end() >= one.second->records_end();
    });
}

bool have_all_passed(const RestorePoint& point,
                     const metadata::MetadataImage& image,
                     const std::map<uint64_t, BackupReport>& reports) {
    std::map<BrokerId, uint64_t> leaders;
    for (const auto& [name, topic] : image.topics) {
        for (const auto& [index, partition] : topic->partitions) {
            const PartitionId id{topic->id, index};
            if (partition->leader != kNoBroker) {
                leaders[partition->leader] += leadership_hash(id, partition->leader_epoch);
            } else if (const PartitionBackupPtr backup = point.find(id);
                       !backup || backup->tail || backup->kind == PartitionBackup::Kind::batches) {
                return false;
            }
        }
    }
    std::set<std::pair<BrokerId, uint64_t>> passed;
    for (const auto& [writer, report] : reports) {
        if (report.passed_barrier == point.barrier && is_merged(report, point))
            passed.emplace(report.broker, report.leaderships);
    }
    return std::ranges::all_of(leaders, [&](const auto& leader) {
        return passed.contains(leader) || !knows_barriers(image.broker(leader.first));
    });
}

bool has_same_commits(const PartitionBackup& one, const PartitionBackup& other) {
    // Repeated commits move only the end.
    return (one.end == other.end || one.extents == other.extents) &&
           one.history_start == other.history_start;
}

}  // namespace

uint64_t leadership_hash(const PartitionId& id, LeaderEpoch epoch) {
    uint64_t hash = static_cast<uint32_t>(id.second.value());
    hash = mix_bits((hash << 32U) | static_cast<uint32_t>(epoch.value()));
    for (const uint8_t byte : id.first.bytes) hash = mix_bits(hash + byte);
    return hash;
}

void advance_barrier(RestorePoint& point,
                     const RestorePoint& before,
                     const metadata::MetadataImage& image,
                     const std::map<uint64_t, BackupReport>& reports,
                     uint64_t new_barrier) {
    CHECK(new_barrier != 0, "0 stands for no barrier");
    point.safe_offsets.clear();
    point.awaited_offsets.clear();
    point.barrier = before.barrier;
    const bool is_passed = before.barrier == 0 || have_all_passed(point, image, reports);
    for (const auto& [id, backup] : point.partitions) {
        if (!backup->is_held_back) continue;
        const auto awaited = before.awaited_offsets.find(id);
        const bool is_awaited = awaited != before.awaited_offsets.end();
        PartitionBackupPtr safe =
            is_awaited && is_passed ? awaited->second : before.find_restorable(id);
        if (!safe)
            safe = std::make_shared<const PartitionBackup>(
                PartitionBackup{.kind = PartitionBackup::Kind::batches});
        if (has_same_commits(*safe, *backup)) continue;
        point.safe_offsets.emplace(id, std::move(safe));
        if (is_passed || is_awaited)
            point.awaited_offsets.emplace(id, is_passed ? backup : awaited->second);
    }
    if (is_passed) point.barrier = new_barrier;
    if (point.safe_offsets.empty()) point.barrier = 0;
    CHECK(point.awaited_offsets.size() <= point.safe_offsets.size(),
          "a restore takes no offsets that are awaited");
}

}  // namespace ottla::remote
