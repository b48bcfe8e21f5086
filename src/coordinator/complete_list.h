// SPDX-License-Identifier: Apache-2.0
// One shard's part of ListGroups and ListTransactions. A broker leads a partition before it has opened its log, and
// before it has started and loaded its coordinator. Until then the list fails with coordinator_load_in_progress, because
// no other broker lists that partition. A coordinator that cannot load is named beside the entries of the others.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "coordinator/machine.h"
#include "metadata/image.h"
#include "ottla/task.h"
#include "shard/placement.h"

namespace ottla::broker {

class PartitionTable;

/// The leader epoch of each coordinator.
using CoordinatorEpochs = std::map<PartitionKey, LeaderEpoch>;

/// Fails unless `listed` has every partition of `topic` that `self` leads in `partitions`, in its current epoch.
/// Offline partitions do not count, and neither does a new one whose empty log is still being created.
Status check_all_listed(const PartitionTable& partitions,
                        BrokerId self,
                        const metadata::Topic& topic,
                        const CoordinatorEpochs& listed);

template <class Listed>
struct ShardList {
    Listed entries;
    /// The coordinators of these partitions cannot load.
    std::vector<int32_t> failed_partitions;
};

/// `local` is a Coordinators. A partition that moves to another broker meanwhile is listed there.
template <class Listed, class Local, class Request>
Task<Result<ShardList<Listed>>> list_shard(Local& local, Request request) {
    const CoordinatorEpochs epochs = local.epochs();
    ShardList<Listed> listed;
    for (const auto& [key, epoch] : epochs) {
        if (local.load_failure(key)) {
            listed.failed_partitions.push_back(key.index.value());
            continue;
        }
        auto decide = [&request](auto& machine, coordinator::Ticket ticket,
                                 coordinator::Turn step) { machine.list(ticket, request, step); };
        const coordinator::Ticket ticket{local.router().next_ticket()};
        auto call = local.template ask<Listed>(key, ticket, decide);
        Result<Listed> some = co_await std::move(call);
        if (!some && some.error().code == ErrorCode::not_coordinator) continue;
        if (!some) co_return std::unexpected(std::move(some).error());
        listed.entries.insert(listed.entries.end(), some->begin(), some->end());
        if (!some->empty()) co_await local.runtime().yield();
    }
    CO_TRY_STATUS(local.check_listed(epochs));
    co_return listed;
}

}  // namespace ottla::broker
