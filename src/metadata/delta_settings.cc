// SPDX-License-Identifier: Apache-2.0
// MetadataDelta: the records that are neither brokers nor topics - levels, settings, quotas, and
// what is kept for whoever acts on it.
#include <fmt/format.h>

#include "metadata/delta.h"

namespace ottla::metadata {

Status MetadataDelta::replay_one(const protocol::FeatureLevelRecord& record) {
    TRY_STATUS(check_level(record.name, record.feature_level));
    if (record.feature_level == 0) {
        after_.features.erase(record.name);
    } else {
        after_.features.insert_or_assign(record.name, record.feature_level);
    }
    return {};
}

Status MetadataDelta::replay_one(const protocol::ConfigRecord& record) {
    const ConfigResource resource{static_cast<ResourceType>(record.resource_type),
                                  record.resource_name};
    ConfigValues values = after_.config(resource.type, resource.name);
    if (record.value) {
        values.insert_or_assign(record.name, *record.value);
    } else {
        values.erase(record.name);
    }
    touched_configs_.insert(resource);
    after_.configs = values.empty() ? after_.configs.without(resource)
                                    : after_.configs.with(
                                          resource, std::make_shared<const ConfigValues>(values));
    return {};
}

Status MetadataDelta::replay_one(const protocol::ClientQuotaRecord& record) {
    QuotaEntity entity;
    for (const auto& part : record.entity) {
        entity.insert_or_assign(part.entity_type, part.entity_name);
    }
    const auto* known = after_.client_quotas.find(entity);
    Quotas quotas = known == nullptr ? Quotas{} : **known;
    if (record.remove) {
        quotas.erase(record.key);
    } else {
        quotas.insert_or_assign(record.key, record.value);
    }
    after_.client_quotas =
        quotas.empty()
            ? after_.client_quotas.without(entity)
            : after_.client_quotas.with(entity, std::make_shared<const Quotas>(std::move(quotas)));
    return {};
}

Status MetadataDelta::replay_one(const protocol::ProducerIdsRecord& record) {
    if (record.next_producer_id <= after_.next_producer_id) {
        return fail(ErrorCode::corrupt,
                    fmt::format("the metadata log is inconsistent: the next producer id decreases "
                                "from {} to {}",
                                after_.next_producer_id, record.next_producer_id));
    }
    after_.next_producer_id = record.next_producer_id;
    return {};
}

Status MetadataDelta::replay_one(const protocol::AccessControlEntryRecord& record) {
    after_.acls = after_.acls.with(
        record.id, std::make_shared<const protocol::AccessControlEntryRecord>(record));
    return {};
}

Status MetadataDelta::replay_one(const protocol::RemoveAccessControlEntryRecord& record) {
    after_.acls = after_.acls.without(record.id);
    return {};
}

Status MetadataDelta::replay_one(const protocol::UserScramCredentialRecord& record) {
    after_.scram_credentials = after_.scram_credentials.with(
        {record.name, record.mechanism},
        std::make_shared<const protocol::UserScramCredentialRecord>(record));
    return {};
}

Status MetadataDelta::replay_one(const protocol::RemoveUserScramCredentialRecord& record) {
    after_.scram_credentials =
        after_.scram_credentials.without(ScramUser{record.name, record.mechanism});
    return {};
}

Status MetadataDelta::replay_one(const protocol::DelegationTokenRecord& record) {
    after_.delegation_tokens = after_.delegation_tokens.with(
        record.token_id, std::make_shared<const protocol::DelegationTokenRecord>(record));
    return {};
}

Status MetadataDelta::replay_one(const protocol::RemoveDelegationTokenRecord& record) {
    after_.delegation_tokens = after_.delegation_tokens.without(record.token_id);
    return {};
}

Status MetadataDelta::replay_one(const protocol::ZkMigrationStateRecord& record) {
    after_.zk_migration_state = record.zk_migration_state;
    return {};
}

}  // namespace ottla::metadata
