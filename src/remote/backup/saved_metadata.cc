// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/saved_metadata.h"

#include <variant>

#include "base/numbers.h"
#include "base/settings/balancer.h"
#include "base/settings/object_store.h"
#include "metadata/balancer_loads.h"
#include "metadata/image_records.h"
#include "metadata/mirrors.h"
#include "metadata/slow_disks.h"
#include "metadata/trash.h"
#include "protocol/metadata_frame.h"
#include "protocol/wire.h"

namespace ottla::remote {

namespace {

bool is_worth_saving(const protocol::MetadataRecord& record) {
    const auto* const config = std::get_if<protocol::ConfigRecord>(&record);
    if (config == nullptr)
        return !std::holds_alternative<protocol::RegisterControllerRecord>(record);
    // It is a secret. Without it, a restored mirror also waits until the operator starts it again.
    if (config->resource_name.starts_with(metadata::kMirrorLoginPrefix)) return false;
    if (config->resource_name.starts_with(metadata::kBalancerLoadPrefix)) return false;
    if (config->resource_name == metadata::kSlowDisksResource) return false;
    // A restored cluster has none of the logs in the trash.
    if (config->resource_type == static_cast<int8_t>(metadata::ResourceType::topic))
        return !config->resource_name.starts_with(metadata::kTrashPrefix);
    if (config->resource_type != static_cast<int8_t>(metadata::ResourceType::broker)) return true;
    // In a restored cluster, these ids may be those of new machines.
    if (config->name == setting::kOttlaBalancerDecommission.name) return false;
    const Setting* const row = find_broker_setting(config->name);
    return row != nullptr && row->update == Update::cluster_wide &&
           row->type != SettingType::password;
}

/// A reassignment that is under way is cancelled.
protocol::PartitionRecord without_replica_state(const protocol::PartitionRecord& partition) {
    protocol::PartitionRecord kept;
    kept.topic_id = partition.topic_id;
    kept.partition_id = partition.partition_id;
    kept.leader_epoch = partition.leader_epoch;
    kept.partition_epoch = 0;
    kept.replicas = partition.replicas;
    for (const int32_t adding : partition.adding_replicas) std::erase(kept.replicas, adding);
    return kept;
}

}  // namespace

bool is_rehearsal(const metadata::MetadataImage& image) {
    return image.config(metadata::ResourceType::topic, metadata::kBackupResource)
        .contains(kRehearsalKey);
}

metadata::ConfigValues retention_settings(const Settings& settings) {
    metadata::ConfigValues values;
    const auto save = [&](std::string_view name) {
        values.emplace(broker_synonyms(name).front(), settings.topic_default(name).value_or(""));
    };
    for (const char* const name : {"cleanup.policy", "retention.bytes", "retention.ms"}) save(name);
    for (const char* const name : {"delete.retention.ms", "local.retention.bytes",
                                   "local.retention.ms", "min.compaction.lag.ms"}) {
        if (settings.topic_default_source(name)) save(name);
    }
    if (settings.is_set(setting::kOttlaBackupRetentionMs))
        values.emplace(setting::kOttlaBackupRetentionMs.name,
                       std::to_string(settings.number(setting::kOttlaBackupRetentionMs)));
    return values;
}

metadata::ConfigValues longest_retention(
    const std::map<BrokerId, metadata::ConfigValues>& brokers) {
    const auto length = [](const std::string& value) -> uint64_t {
        // A negative number means no limit.
        if (const auto number = whole_number<int64_t>(value)) return static_cast<uint64_t>(*number);
        return value.contains("delete") ? 0 : 1;
    };
    metadata::ConfigValues longest;
    for (const auto& [broker, values] : brokers) {
        for (const auto& [name, value] : values) {
            std::string& known = longest.emplace(name, value).first->second;
            if (length(value) > length(known)) known = value;
        }
    }
    return longest;
}

SavedMetadata save_metadata(const metadata::MetadataImage& image) {
    protocol::Writer records;
    protocol::Writer secrets;
    uint32_t secret_count = 0;
    metadata::for_each_record(image, [&](protocol::MetadataRecord record) {
        if (!is_worth_saving(record)) return;
        if (auto* const partition = std::get_if<protocol::PartitionRecord>(&record))
            *partition = without_replica_state(*partition);
        const bool is_secret =
            std::holds_alternative<protocol::UserScramCredentialRecord>(record) ||
            std::holds_alternative<protocol::DelegationTokenRecord>(record);
        secret_count += is_secret ? 1 : 0;
        const int16_t version = metadata::record_version(record, image.metadata_version());
        (is_secret ? secrets : records)
            .bytes(protocol::encode_metadata_record(record, version), protocol::Lengths::classic);
    });
    return {records.finish().flatten(), secrets.finish().flatten(), secret_count};
}

Status replay_saved_metadata(const Buffer& records, metadata::MetadataDelta& delta) {
    for (protocol::Reader in{records}; in.remaining() > 0;) {
        TRY(const auto framed,
            protocol::decode_metadata_record(in.bytes(protocol::Lengths::classic)));
        TRY_STATUS(delta.replay(framed.record));
    }
    return {};
}

}  // namespace ottla::remote
