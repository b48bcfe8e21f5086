// SPDX-License-Identifier: Apache-2.0
// NameTurns: whose turn it is to work on the folder of a log.
//
// Folders are named after topics. A topic that is deleted and made again has two logs of one name, on two
// shards perhaps, and the second one's folder can only be made when the first one's is gone. So file
// work comes in batches, each with the names that it touches, and a batch may begin once no earlier one
// has any of its names. Invariant: a batch waits for earlier ones only; they never wait for each other
// in a circle.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "ottla/types.h"

namespace ottla::node {

class NameTurns {
public:
    using Ticket = uint64_t;

    /// Behind everybody who came before.
    Ticket join(std::vector<TopicPartition> names);
    [[nodiscard]] bool may_begin(Ticket ticket) const;
    /// Its work is done; the names go to the next ones.
    void leave(Ticket ticket);

    /// Nobody works on it, or is about to.
    [[nodiscard]] bool is_free(const TopicPartition& name) const;
    [[nodiscard]] size_t batches() const { return batches_.size(); }

private:
    struct Batch {
        std::vector<TopicPartition> names;
        /// How many of them an earlier batch has.
        size_t taken = 0;
    };
    std::map<Ticket, Batch> batches_;
    /// Of each name the first one has it.
    std::set<std::pair<TopicPartition, Ticket>> queues_;
    Ticket last_ = 0;
};

}  // namespace ottla::node
