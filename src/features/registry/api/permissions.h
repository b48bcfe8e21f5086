// SPDX-License-Identifier: Apache-2.0
// Permissions: what one user may do with subjects. Kafka has no ACLs for subjects, so `T-key` and `T-value` follow those
// of topic T, and any other subject those of the topic with its name. Contexts follow those of the cluster.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "security/authorizer.h"
#include "web/api_error.h"

namespace ottla::registry {

class Permissions {
public:
    /// For the audit log.
    struct Decision {
        security::Operation operation;
        security::ResourceType type;
        std::string resource;
        bool is_allowed;
    };

    /// Without an authorizer, everything is allowed. Nothing may change it meanwhile.
    explicit Permissions(const security::Authorizer* authorizer = nullptr,
                         security::Actor actor = {})
        : authorizer_(authorizer), actor_(actor) {}

    /// Serializers read what they write, so WRITE includes READ here, and either includes DESCRIBE_CONFIGS.
    web::ApiResult<void> require(security::Operation operation, std::string_view scope);
    /// For filtering, which is not recorded.
    [[nodiscard]] bool may(security::Operation operation, std::string_view scope) const {
        return authorizer_ == nullptr || decide(operation, scope).is_allowed;
    }
    [[nodiscard]] bool may_read(std::string_view subject) const {
        return may(security::Operation::read, subject);
    }
    [[nodiscard]] std::vector<Decision>& decisions() { return decisions_; }

private:
    [[nodiscard]] Decision decide(security::Operation operation, std::string_view scope) const;

    const security::Authorizer* authorizer_;
    security::Actor actor_;
    std::vector<Decision> decisions_;
};

}  // namespace ottla::registry
