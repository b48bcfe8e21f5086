// SPDX-License-Identifier: Apache-2.0
// The checks of the schema registry that store nothing. SchemaValidator judges produced batches. It is implemented by
// features/registry, and every data shard has its own.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "replication/partition.h"

namespace ottla::broker {

/// Before the method of a SchemaRegistry::call: it responds as the change would, and writes nothing. The status is 405
/// if an older version leads `_schemas`.
inline constexpr std::string_view kDryRunMethodPrefix = "DRY-RUN ";

/// The check of one batch. The walk over the records cannot wait, so it rejects what it cannot decide. The caller then
/// calls `resolve` and walks again, and keeps later batches of the partition waiting.
class SchemaCheck : public RecordCheck {
public:
    virtual ~SchemaCheck() = default;
    /// Whether the rejection of the last walk is not final.
    [[nodiscard]] virtual bool is_undecided() const = 0;
    /// An error is for the producer: not_enough_replicas if it may retry.
    virtual Task<Status> resolve() = 0;
};

class SchemaValidator {
public:
    [[nodiscard]] bool applies_to(std::string_view topic, const ProduceRules& rules) const {
        return rules.key_subject != SubjectStrategy::none ||
               rules.value_subject != SubjectStrategy::none ||
               (rules.compacted && is_registry_topic(topic));
    }
    virtual std::shared_ptr<SchemaCheck> check_for(const Uuid& topic_id,
                                                   const std::string& topic,
                                                   const ProduceRules& rules) = 0;

protected:
    [[nodiscard]] virtual bool is_registry_topic(std::string_view topic) const = 0;
    ~SchemaValidator() = default;
};

}  // namespace ottla::broker
