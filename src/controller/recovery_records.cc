// SPDX-License-Identifier: Apache-2.0
#include "controller/recovery_records.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/recovery_epochs.h"
#include "base/settings/topic.h"
#include "metadata/trash.h"

namespace ottla::controller {
namespace {

/// A history's id is a time in milliseconds. The product stays below 2^53 for two centuries.
constexpr int64_t kProducerIdsPerMs = 1000;

}  // namespace

bool has_recovery_records(const metadata::MetadataImage& image, int64_t history_id) {
    return image.next_producer_id >= history_id * kProducerIdsPerMs;
}

std::vector<protocol::MetadataRecord> recovery_records(const metadata::MetadataImage& image,
                                                       int64_t history_id,
                                                       LeaderEpoch quorum_epoch) {
    std::vector<protocol::MetadataRecord> records;
    for (protocol::MetadataRecord& record : metadata::records_of(image)) {
        auto* const partition = std::get_if<protocol::PartitionRecord>(&record);
        if (partition == nullptr) continue;
        for (int32_t* const epoch : {&partition->leader_epoch, &partition->partition_epoch})
            *epoch = std::max(epoch_after_recovery(*epoch), quorum_epoch.value());
        records.push_back(std::move(record));
    }
    for (const Uuid& id : metadata::TrashEntry::all_ids(image)) {
        const metadata::TrashEntry entry(image, id);
        if (!entry.deleted() ||
            topic_override(entry.topic_config(), topic_setting::kRemoteStorageEnable) != "true")
            continue;
        records.emplace_back(
            protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic),
                                   metadata::TrashEntry::resource_name(id),
                                   std::string(metadata::kTrashHeld), std::to_string(history_id)});
    }
    if (has_recovery_records(image, history_id)) return records;
    protocol::ProducerIdsRecord ids;
    ids.broker_id = kNoBroker.value();
    ids.next_producer_id = history_id * kProducerIdsPerMs;
    records.emplace_back(ids);
    return records;
}

}  // namespace ottla::controller
