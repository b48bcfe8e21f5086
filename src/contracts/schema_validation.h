// SPDX-License-Identifier: Apache-2.0
// SchemaValidator: what the schema registry has to say about produced batches. Implemented by features/registry, and used on
// the shard of the partition.
#pragma once

#include <memory>

#include "replication/partition.h"

namespace ottla::broker {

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
    [[nodiscard]] bool applies_to(const replication::Partition& partition) const {
        const ProduceRules& rules = partition.config().rules;
        return rules.key_subject != SubjectStrategy::none ||
               rules.value_subject != SubjectStrategy::none ||
               (rules.compacted && is_registry_topic(partition));
    }
    virtual std::shared_ptr<SchemaCheck> check_for(const replication::Partition& partition) = 0;

protected:
    [[nodiscard]] virtual bool is_registry_topic(const replication::Partition& partition) const = 0;
    ~SchemaValidator() = default;
};

}  // namespace ottla::broker
