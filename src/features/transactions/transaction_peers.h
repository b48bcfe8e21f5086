// SPDX-License-Identifier: Apache-2.0
// TransactionPeers: what the brokers of a transaction say to each other. Its coordinator orders markers from those
// who lead its partitions (WriteTxnMarkers); those ask the coordinator whether a partition belongs to it, or add it,
// before the first record enters (AddPartitionsToTxn from version 4 on, KIP-890).
//
// Questions to one broker travel together: while a request is under way, the next one gathers. Markers have a
// connection of their own: they may wait for followers, and answers come in order. Belongs to the shard; close it
// before it dies (simulation excepted).
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "client/connections.h"
#include "features/transactions/state/transaction_rules.h"
#include "features/transactions/transaction_markers.h"
#include "ottla/sync.h"
#include "shard/services.h"

namespace ottla::broker {

class TransactionPeers {
public:
    TransactionPeers(const Services& services, TransactionMarkers& local_markers);
    ~TransactionPeers();
    TransactionPeers(const TransactionPeers&) = delete;
    TransactionPeers& operator=(const TransactionPeers&) = delete;

    /// Into partitions of any broker, this one too; the codes in the order of the items: those of
    /// TransactionMarkers::write, and request_timed_out where nobody knows whether it was done.
    Task<std::vector<ErrorCode>> write_markers(std::vector<MarkerItem> items);
    /// Codes are those of the coordinator; not_coordinator when it cannot be reached.
    Task<coordinator::TransactionAnswer> ask(BrokerId coordinator, coordinator::AddAsk ask);

    /// Whoever waits is answered; returns when nobody is inside.
    Task<> close();

private:
    struct Round;
    /// The questions to one broker.
    struct Line {
        std::shared_ptr<Round> gathering;
        bool is_asking = false;
    };
    template <class Request>
    Task<Result<typename Request::Response>> call(client::Connections& connections,
                                                  BrokerId broker,
                                                  Request request);
    Task<std::vector<ErrorCode>> order_markers(BrokerId leader, std::vector<MarkerItem> items);
    Task<> ask_rounds(BrokerId coordinator);
    Task<> abort_calls_to_fenced_brokers();

    Runtime& runtime_;
    const NodeFacts& node_;
    const MetadataView& metadata_;
    TransactionMarkers& local_markers_;
    client::Connections for_markers_;
    client::Connections for_questions_;
    std::map<BrokerId, Line> lines_;
    /// How many calls are in flight, by the broker and the endpoint that they went to.
    std::map<std::pair<BrokerId, Endpoint>, size_t> in_flight_;
    bool is_watching_ = false;
    Event closing_;
    Event answered_;
    Gate inside_;
};

}  // namespace ottla::broker
