// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/name_turns.h"

#include <algorithm>

#include "ottla/check.h"

namespace ottla::node {

NameTurns::Ticket NameTurns::join(std::vector<TopicPartition> names) {
    const Ticket ticket = ++last_;
    std::ranges::sort(names);
    const auto doubles = std::ranges::unique(names);
    names.erase(doubles.begin(), doubles.end());
    Batch batch;
    for (const TopicPartition& name : names) {
        if (!is_free(name)) ++batch.taken;
        queues_.emplace(name, ticket);
    }
    batch.names = std::move(names);
    batches_.emplace(ticket, std::move(batch));
    return ticket;
}

bool NameTurns::may_begin(Ticket ticket) const {
    const auto at = batches_.find(ticket);
    return at != batches_.end() && at->second.taken == 0;
}

void NameTurns::leave(Ticket ticket) {
    CHECK(may_begin(ticket), "a batch ends after it has begun");
    const auto batch = batches_.extract(ticket);
    for (const TopicPartition& name : batch.mapped().names) {
        const auto next = queues_.erase(queues_.find({name, ticket}));
        if (next != queues_.end() && next->first == name) --batches_.at(next->second).taken;
    }
}

bool NameTurns::is_free(const TopicPartition& name) const {
    const auto first = queues_.lower_bound({name, 0});
    return first == queues_.end() || first->first != name;
}

}  // namespace ottla::node
