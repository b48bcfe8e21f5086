// SPDX-License-Identifier: Apache-2.0
// SchemaPlan: the part of `ottla apply` that registers schemas and sets compatibility levels. Every
// schema is checked before the first change, and nothing is ever deleted.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/cli/apply_file.h"
#include "client/schema_client.h"

namespace ottla::app {

class SchemaPlan {
public:
    struct Change {
        std::string action;
        std::string subject;
        std::string detail;
    };

    /// Reads the schemas' files, whose paths are relative to the folder of `apply_file`.
    Status load(const std::vector<DesiredSchema>& schemas, const std::string& apply_file);
    Task<Result<std::vector<Change>>> plan(client::SchemaClient& registry);
    Task<Status> apply(client::SchemaClient& registry);

private:
    struct Item {
        DesiredSchema desired;
        /// Its version is 0 until it is known to be registered.
        client::SchemaEntry entry;
        bool sets_level = false;
    };

    Task<Status> plan_item(client::SchemaClient& registry,
                           Item& item,
                           std::vector<Change>& changes);
    /// Gives references to subjects of the file their versions. False if one is not registered yet.
    bool pin_references(client::SchemaEntry& entry) const;

    std::vector<Item> items_;
    std::map<std::string, size_t> positions_;
};

}  // namespace ottla::app
