// SPDX-License-Identifier: Apache-2.0
#include "controller/automatic_changes.h"

#include <fmt/format.h>

#include <set>

#include "audit/event.h"
#include "controller/access_rules.h"
#include "controller/mirrors.h"
#include "metadata/balancer_state.h"
#include "metadata/mirrors.h"
#include "protocol/api_table.h"

namespace ottla::controller {
namespace {

/// Ottla keeps its own state in the settings of names that no topic can have, and in a few read-only settings.
bool is_bookkeeping(const protocol::ConfigRecord& record) {
    const bool is_topic =
        record.resource_type == static_cast<int8_t>(metadata::ResourceType::topic);
    return (is_topic && record.resource_name.starts_with('#')) ||
           record.name.starts_with(metadata::mirror_key::kPrefix) ||
           record.name == metadata::kBalancerMoves;
}

std::string owner_of_setting(metadata::ResourceType type, const std::string& name) {
    switch (type) {
        case metadata::ResourceType::topic: return "topic " + name;
        case metadata::ResourceType::broker: return name.empty() ? "all brokers" : "broker " + name;
        case metadata::ResourceType::group: return "group " + name;
        case metadata::ResourceType::client_metrics: return "client metrics " + name;
    }
    return name;
}

class ChangeList {
public:
    explicit ChangeList(const metadata::MetadataImage& image) : image_(image) {}

    void add(const protocol::ConfigRecord& record) {
        if (is_bookkeeping(record)) return;
        const auto type = static_cast<metadata::ResourceType>(record.resource_type);
        const std::string* const old = image_.config_value(type, record.resource_name, record.name);
        if (old == nullptr ? !record.value : record.value == *old) return;
        audit::append_item(lines_,
                           fmt::format("{} {} of {}", record.value ? "set" : "unset", record.name,
                                       owner_of_setting(type, record.resource_name)));
    }
    void add(const protocol::AccessControlEntryRecord& record) { created_.insert(acl_of(record)); }
    void add(const protocol::RemoveAccessControlEntryRecord& record) {
        if (const auto* const old = image_.acls.find(record.id)) deleted_.insert(acl_of(**old));
    }
    void add(const protocol::UserScramCredentialRecord& record) {
        if (users_.insert(record.name).second)
            audit::append_item(lines_, "set user " + record.name);
    }
    void add(const protocol::RemoveUserScramCredentialRecord& record) {
        audit::append_item(lines_, "delete user " + record.name);
    }
    void add(const protocol::ClientQuotaRecord& record) {
        std::string item =
            fmt::format("{} quota {} of", record.remove ? "unset" : "set", record.key);
        for (const auto& part : record.entity)
            item += fmt::format(" {} {}", part.entity_type, part.entity_name.value_or("<default>"));
        audit::append_item(lines_, item);
    }
    template <class Record>
    void add(const Record& /*record*/) {}

    /// An ACL that only gets another id, as when a mirror adopts it, has not changed.
    std::vector<std::string> finish() && {
        for (const security::Acl& acl : created_) {
            if (!deleted_.contains(acl)) audit::append_item(lines_, "create ACL " + to_string(acl));
        }
        for (const security::Acl& acl : deleted_) {
            if (!created_.contains(acl)) audit::append_item(lines_, "delete ACL " + to_string(acl));
        }
        return std::move(lines_);
    }

private:
    const metadata::MetadataImage& image_;
    std::vector<std::string> lines_;
    std::set<security::Acl> created_;
    std::set<security::Acl> deleted_;
    std::set<std::string> users_;
};

std::string cause_of_config_changes(const ControllerAsk& request) {
    const auto decoded =
        protocol::decode<protocol::IncrementalAlterConfigsRequest>(request.body, request.version);
    if (!decoded) return "";
    if (is_mirror_change(*decoded)) return "mirror " + mirror_named_in(*decoded);
    if (request.asker.client_id == kRecoveryClientId)
        return "a quorum recovery has rolled back settings that keep records";
    return request.asker.is_this_process ? "the request IncrementalAlterConfigs" : "";
}

}  // namespace

std::string cause_of_changes(const ControllerAsk& request) {
    using enum protocol::ApiKey;
    switch (request.key) {
        case incremental_alter_configs: return cause_of_config_changes(request);
        // The settings of a new internal topic are no operator's.
        case create_topics: return "";
        case alter_client_quotas:
        case alter_configs:
        case alter_user_scram_credentials:
        case create_acls:
        case delete_acls:
            if (!request.asker.is_this_process) return "";
            break;
        default: break;
    }
    return fmt::format("the request {}",
                       protocol::find_api(static_cast<int16_t>(request.key))->name);
}

std::vector<std::string> describe_changes(const metadata::MetadataImage& image,
                                          std::span<const protocol::MetadataRecord> records) {
    ChangeList changes(image);
    for (const protocol::MetadataRecord& record : records)
        std::visit([&changes](const auto& one) { changes.add(one); }, record);
    return std::move(changes).finish();
}

}  // namespace ottla::controller
