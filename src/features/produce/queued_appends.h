// SPDX-License-Identifier: Apache-2.0
// QueuedAppends: the batches of one shard that wait for admission to a journal (storage/disk/journal_admission.h).
//
// Invariant: the batches of one client for one partition are admitted in the order in which they came. They share an
// account, and stay with one journal even if the log moves. Those of other clients may pass them.
#pragma once

#include <map>
#include <utility>

#include "shard/placement.h"
#include "storage/disk/journal_admission.h"
#include "storage/log/log.h"

namespace ottla::broker {

class QueuedAppends {
    struct Queue {
        storage::JournalAdmission* admission = nullptr;
        const storage::Log* log = nullptr;  ///< only as a key
        FairAccount account;
        size_t batches = 0;
    };
    using Queues = std::map<std::pair<ClientKey, PartitionKey>, Queue>;

public:
    using Ticket = Queues::iterator;

    [[nodiscard]] bool has(ClientKey client, const PartitionKey& key) const {
        return queues_.contains({client, key});
    }
    /// `log` may be null if `has`. The caller goes on to `wait` before anything else runs.
    Ticket join(ClientKey client, const PartitionKey& key, const storage::Log* log) {
        auto* const admission = log == nullptr ? nullptr : &log->admission();
        const Ticket ticket =
            queues_.try_emplace({client, key}, admission, log, FairAccount{client}).first;
        CHECK(ticket->second.admission != nullptr, "the first batch of a queue has a log");
        ++ticket->second.batches;
        return ticket;
    }
    Task<> wait(Ticket ticket, size_t bytes) {
        co_await ticket->second.admission->wait(ticket->second.account, bytes, ticket->second.log);
        if (--ticket->second.batches == 0) queues_.erase(ticket);
    }

private:
    Queues queues_;
};

}  // namespace ottla::broker
