// SPDX-License-Identifier: Apache-2.0
#include "controller/found_metadata.h"

#include <variant>

#include <fmt/format.h>

#include "base/settings/topic.h"
#include "controller/access_rules.h"
#include "metadata/delta.h"
#include "ottla/settings.h"
#include "protocol/metadata_frame.h"
#include "records/codec.h"
#include "records/records.h"

namespace ottla::controller {
namespace {

constexpr size_t kLargestBatchBytes = 256UZ * 1024 * 1024;

bool is_read(int16_t type) {
    return type == protocol::FeatureLevelRecord::kRecordType ||
           type == protocol::RegisterBrokerRecord::kRecordType ||
           type == protocol::BrokerRegistrationChangeRecord::kRecordType ||
           type == protocol::ConfigRecord::kRecordType ||
           type == protocol::TopicRecord::kRecordType ||
           type == protocol::RemoveTopicRecord::kRecordType ||
           type == protocol::AccessControlEntryRecord::kRecordType;
}

bool allows_cluster_action(const protocol::MetadataRecord& record) {
    const auto* const entry = std::get_if<protocol::AccessControlEntryRecord>(&record);
    if (entry == nullptr) return false;
    const security::Acl acl = acl_of(*entry);
    return acl.resource == security::ResourceType::cluster &&
           acl.effect == security::Effect::allow &&
           (acl.operation == security::Operation::cluster_action ||
            acl.operation == security::Operation::all);
}

}  // namespace

void FoundMetadata::keep(const protocol::MetadataRecord& record) {
    if (const auto* broker = std::get_if<protocol::RegisterBrokerRecord>(&record)) {
        log_dirs_[BrokerId{broker->broker_id}] = broker->log_dirs;
    }
    const auto* change = std::get_if<protocol::BrokerRegistrationChangeRecord>(&record);
    if (change != nullptr && !change->log_dirs.empty()) {
        log_dirs_[BrokerId{change->broker_id}] = change->log_dirs;
    }
    const auto* topic = std::get_if<protocol::TopicRecord>(&record);
    if (topic != nullptr) topics_.insert(topic->topic_id);
    const auto* config = std::get_if<protocol::ConfigRecord>(&record);
    const auto brokers = static_cast<int8_t>(metadata::ResourceType::broker);
    if (config == nullptr || config->resource_type != brokers) return;
    auto& values = settings_[config->resource_name];
    values.erase(config->name);
    if (config->value) values.emplace(config->name, *config->value);
}

void FoundMetadata::truncated(std::span<const protocol::MetadataRecord> records) {
    for (const protocol::MetadataRecord& record : records) {
        if (const auto* partition = std::get_if<protocol::PartitionRecord>(&record))
            topics_.erase(partition->topic_id);
        const auto* change = std::get_if<protocol::PartitionChangeRecord>(&record);
        if (change != nullptr && change->adding_replicas && !change->adding_replicas->empty())
            topics_.erase(change->topic_id);
    }
}

void FoundMetadata::keep_tiering(const protocol::MetadataRecord& record) {
    constexpr TopicFlagKey kTiering = topic_setting::kRemoteStorageEnable;
    if (const auto* topic = std::get_if<protocol::TopicRecord>(&record)) {
        topic_names_[topic->topic_id] = topic->name;
    }
    if (const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&record)) {
        const auto name = topic_names_.extract(removal->topic_id);
        if (!name.empty()) tiered_topics_.erase(name.mapped());
    }
    const auto* config = std::get_if<protocol::ConfigRecord>(&record);
    const auto topics = static_cast<int8_t>(metadata::ResourceType::topic);
    if (config == nullptr || config->resource_type != topics || config->name != kTiering.name)
        return;
    const TopicOverrides overrides{{config->name, config->value.value_or("false")}};
    if (topic_override(overrides, kTiering) == "true") {
        tiered_topics_.insert(config->resource_name);
    } else {
        tiered_topics_.erase(config->resource_name);
    }
}

std::vector<Uuid> FoundMetadata::log_dirs_of(BrokerId broker) const {
    const auto at = log_dirs_.find(broker);
    return at == log_dirs_.end() ? std::vector<Uuid>() : at->second;
}

metadata::ConfigValues FoundMetadata::settings_of(const std::string& broker) const {
    const auto at = settings_.find(broker);
    return at == settings_.end() ? metadata::ConfigValues() : at->second;
}

Status FoundMetadata::found(const protocol::MetadataRecord& record) {
    if (const auto* level = std::get_if<protocol::FeatureLevelRecord>(&record)) {
        TRY_STATUS(metadata::check_level(level->name, level->feature_level));
        levels_[level->name] = level->feature_level;
        if (level->feature_level == 0) levels_.erase(level->name);
        return {};
    }
    keep(record);
    keep_tiering(record);
    has_acl_for_nodes_ = has_acl_for_nodes_ || allows_cluster_action(record);
    used_ = used_ || std::holds_alternative<protocol::RegisterBrokerRecord>(record) ||
            std::holds_alternative<protocol::TopicRecord>(record);
    return {};
}

Status FoundMetadata::found_records(std::span<const protocol::MetadataRecord> records) {
    for (const protocol::MetadataRecord& record : records) TRY_STATUS(found(record));
    return {};
}

Status FoundMetadata::found_batch(const BatchView& batch) {
    if (batch.is_control()) return {};
    Codecs codecs;
    TRY(const auto plain, codecs.records_of(batch, kLargestBatchBytes));
    RecordIterator iterator(batch, plain);
    for (Record record; iterator.next(record);) {
        if (!record.value) continue;
        const auto type = protocol::metadata_record_type(*record.value);
        if (!type) {
            return fail(
                type.error().code,
                fmt::format("at offset {}: {}", (batch.base_offset() + record.offset_delta).value(),
                            type.error().detail));
        }
        used_ = used_ || *type == protocol::RegisterBrokerRecord::kRecordType ||
                *type == protocol::TopicRecord::kRecordType;
        if (!is_read(*type)) continue;
        TRY(const auto framed, protocol::decode_metadata_record(Buffer::copy_of(*record.value)));
        TRY_STATUS(found(framed.record));
    }
    return iterator.finish();
}

Status FoundMetadata::accept(std::span<const protocol::MetadataRecord> bootstrap) {
    if (levels_.empty() && !used_) {
        TRY_STATUS(found_records(bootstrap));
    }
    return metadata::check_levels(levels_, used_);
}

}  // namespace ottla::controller
