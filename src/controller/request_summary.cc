// SPDX-License-Identifier: Apache-2.0
#include "controller/request_summary.h"

#include <fmt/format.h>

#include "audit/event.h"
#include "base/uuid.h"
#include "metadata/trash.h"
#include "protocol/alter_client_quotas.h"
#include "protocol/alter_configs.h"
#include "protocol/alter_user_scram_credentials.h"
#include "protocol/create_acls.h"
#include "protocol/create_topics.h"
#include "protocol/delete_acls.h"
#include "protocol/delete_topics.h"
#include "protocol/incremental_alter_configs.h"

namespace ottla::controller {

namespace {

using security::Effect;
using security::PatternType;

class Summary {
public:
    explicit Summary(const metadata::MetadataImage& image) : image_(image) {}

    template <class Request>
    std::vector<std::string> of(const ControllerAsk& ask) {
        const auto request = protocol::decode<Request>(ask.body, ask.version);
        if (!request) return parts_;
        if constexpr (requires { request->validate_only; }) {
            if (request->validate_only) add("validate only");
        }
        describe(*request);
        return std::move(parts_);
    }

private:
    void add(std::string_view item) {
        if (parts_.back().empty()) parts_.pop_back();
        audit::append_item(parts_, item);
    }

    [[nodiscard]] std::string trashed(const Uuid& id) const {
        const auto deleted = metadata::TrashEntry(image_, id).deleted();
        return deleted ? fmt::format("{} ({})", deleted->name, to_string(id)) : to_string(id);
    }

    void describe(const protocol::CreateTopicsRequest& request) {
        for (const auto& topic : request.topics) {
            add(topic.ottla_undelete_id.is_zero()
                    ? topic.name
                    : fmt::format("undelete {} as {}{}", trashed(topic.ottla_undelete_id),
                                  topic.name, topic.ottla_accept_loss ? ", accepting loss" : ""));
        }
    }
    void describe(const protocol::DeleteTopicsRequest& request) {
        for (const std::string& name : request.topic_names) add(name);
        for (const Uuid& id : request.ottla_purge) add("purge " + trashed(id));
        for (const auto& topic : request.topics) {
            const metadata::TopicPtr known = image_.topic(topic.topic_id);
            add(topic.name.value_or(known ? known->name : to_string(topic.topic_id)));
        }
    }
    void describe(const protocol::CreateAclsRequest& request) {
        for (const auto& one : request.creations) {
            add(to_string(security::Acl{security::ResourceType{one.resource_type},
                                        one.resource_name, PatternType{one.resource_pattern_type},
                                        one.principal, one.host, security::Operation{one.operation},
                                        Effect{one.permission_type}}));
        }
    }
    void describe(const protocol::DeleteAclsRequest& request) {
        for (const auto& one : request.filters) {
            add(fmt::format("{} {} from {} to {} {} {} ({})", name_of(Effect{one.permission_type}),
                            one.principal_filter.value_or("ANY"), one.host_filter.value_or("ANY"),
                            name_of(security::Operation{one.operation}),
                            name_of(security::ResourceType{one.resource_type_filter}),
                            one.resource_name_filter.value_or("ANY"),
                            name_of(PatternType{one.pattern_type_filter})));
        }
    }
    void describe(const protocol::AlterUserScramCredentialsRequest& request) {
        for (const auto& one : request.deletions) add("delete " + one.name);
        for (const auto& one : request.upsertions) add("set " + one.name);
    }
    void describe(const protocol::AlterClientQuotasRequest& request) {
        for (const auto& entry : request.entries) {
            for (const auto& part : entry.entity) {
                add(fmt::format("{} {}", part.entity_type, part.entity_name.value_or("<default>")));
            }
            for (const auto& change : entry.ops) {
                add(change.remove ? "remove " + change.key
                                  : fmt::format("{}={}", change.key, change.value));
            }
        }
    }
    /// Both requests that alter settings.
    template <class Request>
    void describe(const Request& request) {
        for (const auto& resource : request.resources) {
            const auto type = static_cast<metadata::ResourceType>(resource.resource_type);
            const bool is_of_all =
                type == metadata::ResourceType::broker && resource.resource_name.empty();
            std::string item = is_of_all ? "all brokers:" : resource.resource_name + ":";
            for (const auto& config : resource.configs) item += " " + config.name;
            add(item);
        }
    }

    const metadata::MetadataImage& image_;
    std::vector<std::string> parts_{""};
};

}  // namespace

std::vector<std::string> summarize(const metadata::MetadataImage& image, const ControllerAsk& ask) {
    using enum protocol::ApiKey;
    Summary summary(image);
    switch (ask.key) {
        case alter_client_quotas: return summary.of<protocol::AlterClientQuotasRequest>(ask);
        case alter_configs: return summary.of<protocol::AlterConfigsRequest>(ask);
        case alter_user_scram_credentials:
            return summary.of<protocol::AlterUserScramCredentialsRequest>(ask);
        case create_acls: return summary.of<protocol::CreateAclsRequest>(ask);
        case create_topics: return summary.of<protocol::CreateTopicsRequest>(ask);
        case delete_acls: return summary.of<protocol::DeleteAclsRequest>(ask);
        case delete_topics: return summary.of<protocol::DeleteTopicsRequest>(ask);
        case incremental_alter_configs:
            return summary.of<protocol::IncrementalAlterConfigsRequest>(ask);
        default: return {""};
    }
}

}  // namespace ottla::controller
