// SPDX-License-Identifier: Apache-2.0
// The file of `ottla apply`: the topics, schemas, ACLs and quotas that a cluster should have.
// docs/COMMANDS.md describes the format. pure
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "security/acl.h"

namespace ottla::app {

struct DesiredTopic {
    int line = 0;
    std::optional<int32_t> partitions;
    std::optional<int32_t> replication_factor;
    /// A null value removes the override.
    std::map<std::string, std::optional<std::string>> configs;
};

struct DesiredSchema {
    struct Reference {
        std::string name;
        std::string subject;
        std::optional<int32_t> version;
    };

    int line = 0;
    std::string subject;
    /// Exactly one of these two is set.
    std::optional<std::string> file;
    std::optional<std::string> text;
    std::optional<std::string> type;
    std::optional<std::string> compatibility;
    bool normalizes = false;
    std::vector<Reference> references;
};

struct DesiredState {
    /// As client::QuotaEntity: a null name is the default entity of its type.
    using Entity = std::map<std::string, std::optional<std::string>>;

    std::map<std::string, DesiredTopic> topics;
    std::vector<DesiredSchema> schemas;
    std::set<security::Acl> acls;
    /// The line and the host of the first ACL with a CIDR range, which not every cluster supports.
    std::optional<std::pair<int, std::string>> first_range;
    /// A null value removes the quota.
    std::map<Entity, std::map<std::string, std::optional<double>>> quotas;
};

/// invalid_config with the line. Unknown keys are errors.
Result<DesiredState> parse_apply_file(const std::string& text);

}  // namespace ottla::app
