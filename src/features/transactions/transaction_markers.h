// SPDX-License-Identifier: Apache-2.0
// Markers of transactions into the partitions of this node, as a coordinator of this node orders them or
// one of another node (WriteTxnMarkers). Offsets of groups are part of transactions too: a marker in
// `__consumer_offsets` goes through the coordinator of its groups.
#pragma once

#include <map>
#include <vector>

#include "contracts/transaction_entry.h"
#include "ottla/result.h"
#include "ottla/sync.h"
#include "ottla/task.h"
#include "records/control.h"
#include "shard/placement.h"
#include "shard/services.h"
#include "shard/shard_router.h"

namespace ottla::broker {

struct MarkerItem {
    PartitionKey key;
    TransactionMarker marker;
};

/// `write(place, items) -> Task<std::vector<ErrorCode>>` for each place, all at once; the codes in the order of the
/// items. `places` says where each item goes.
template <class Place, class Write>
Task<std::vector<ErrorCode>> write_by_place(Runtime& runtime,
                                            std::vector<MarkerItem> items,
                                            std::vector<Place> places,
                                            Write write) {
    std::map<Place, std::vector<size_t>> groups;
    for (size_t i = 0; i < items.size(); ++i) groups[places[i]].push_back(i);
    std::vector<Task<std::vector<ErrorCode>>> writes;
    for (const auto& [place, members] : groups) {
        std::vector<MarkerItem> some;
        for (const size_t i : members) some.push_back(items[i]);
        writes.push_back(write(place, std::move(some)));
    }
    auto all = when_all(runtime, std::move(writes));
    const std::vector<std::vector<ErrorCode>> answers = co_await std::move(all);
    std::vector<ErrorCode> codes(items.size(), ErrorCode::none);
    auto answer = answers.begin();
    for (const auto& [place, members] : groups) {
        for (size_t i = 0; i < members.size(); ++i) codes[members[i]] = (*answer)[i];
        ++answer;
    }
    co_return codes;
}

class TransactionMarkers final : public Sharded {
public:
    explicit TransactionMarkers(const Services& services)
        : Sharded(services.router), partitions_(services.partitions), store_(services.store) {}

    /// Markers for `topic` go to `writer` instead of straight into the log.
    void route(std::string_view topic, MarkerWriter& writer) { writers_.emplace(topic, &writer); }
    /// Whatever shards own the partitions: returns when each marker is committed or refused, the codes in
    /// the order of the items. not_leader_or_follower for what this node does not lead, or where groups are
    /// still loading; request_timed_out when nobody knows yet.
    Task<std::vector<ErrorCode>> write(std::vector<MarkerItem> items);

private:
    /// On the shard that owns them all.
    Task<std::vector<ErrorCode>> write_here(std::vector<MarkerItem> items);
    Task<Status> write_one(MarkerItem item);

    PartitionTable& partitions_;
    storage::LogStore& store_;
    std::map<std::string, MarkerWriter*, std::less<>> writers_;
};

}  // namespace ottla::broker
