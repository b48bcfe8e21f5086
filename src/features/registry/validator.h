// SPDX-License-Identifier: Apache-2.0
// Validator: checks that produced keys and values name a live schema of their subject, and keeps producers out of `_schemas`.
// It reads the snapshot of its own shard, and looks at no payload.
//
// Invariant: a record is refused for its id only after this node has caught up with a confirmed leader of `_schemas`.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "contracts/schema_validation.h"
#include "features/registry/calls.h"

namespace ottla::registry {

class Validator final : public broker::SchemaValidator {
public:
    Validator(const broker::Services& services,
              Store& store,
              ChangeQueue& changes,
              Calls& calls,
              ExternalRegistry& external)
        : services_(services),
          store_(store),
          changes_(changes),
          calls_(calls),
          external_(external) {}

    std::shared_ptr<broker::SchemaCheck> check_for(const Uuid& topic_id,
                                                   const std::string& topic,
                                                   const ProduceRules& rules) override;

private:
    class IdCheck;
    /// A schema, and the message in it.
    using RecordType = std::tuple<Guid, schemas::Format, schemas::MessagePath>;
    /// Empty for a type without a name.
    using RecordNames = std::map<RecordType, std::string>;

    [[nodiscard]] bool is_registry_topic(std::string_view topic) const override;
    Task<Status> catch_up();

    const broker::Services& services_;
    Store& store_;
    ChangeQueue& changes_;
    Calls& calls_;
    ExternalRegistry& external_;
    RecordNames names_;
    /// By a hash of the topic id. A check that is used again needs no lookup for the id of the batch before.
    std::vector<std::shared_ptr<IdCheck>> recent_;
    /// After a failure, batches do not wait for the registry for a while, so that those behind them get through.
    Status unavailable_;
    Instant unavailable_until_;
};

}  // namespace ottla::registry
