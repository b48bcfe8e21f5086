// SPDX-License-Identifier: Apache-2.0
// What an administrator asks about transactions (KIP-664): their state at the coordinators, which of them are open
// in the partitions, and that one be aborted. A transaction hangs when a partition has it open and no coordinator
// will end it; read_committed consumers of that partition then stop at its first offset.
#pragma once

#include <string>
#include <vector>

#include "client/client.h"
#include "protocol/describe_producers.h"
#include "protocol/describe_transactions.h"
#include "protocol/list_transactions.h"

namespace ottla::client {

struct ListedTransaction {
    std::string id;
    int64_t producer_id = -1;
    std::string state;
    BrokerId coordinator = kNoBroker;
};

using DescribedTransaction = protocol::DescribeTransactionsResponse::TransactionState;

/// A transaction as the leader of one partition knows it.
struct OpenTransaction {
    TopicPartition partition;
    protocol::DescribeProducersResponse::ProducerState producer;
};

class Transactions {
public:
    explicit Transactions(Client& client) : client_(client) {}

    /// Of all brokers, sorted by id; only those of `producer_ids` if there are any. For `completeness`, see
    /// CoordinatorLeaders::list_all.
    Task<Result<std::vector<ListedTransaction>>> list(std::vector<int64_t> producer_ids,
                                                      Instant deadline,
                                                      Status* completeness = nullptr);
    Task<Result<std::vector<ListedTransaction>>> list_matching(
        protocol::ListTransactionsRequest request,
        Instant deadline,
        Status* completeness = nullptr);
    Task<Result<DescribedTransaction>> describe(std::string id, Instant deadline);
    Task<Result<std::vector<OpenTransaction>>> open_in(std::vector<TopicPartition> partitions,
                                                       Instant deadline);
    /// Whether the coordinator of that transactional id will end a transaction in the partition.
    Task<Result<bool>> is_tracked(std::string id, TopicPartition partition, Instant deadline);
    /// Those open in the partitions that no coordinator will end. While a coordinator cannot load, those that no
    /// other one knows are left out, since they may be its own.
    Task<Result<std::vector<OpenTransaction>>> hanging_in(std::vector<TopicPartition> partitions,
                                                          Instant deadline,
                                                          Status* completeness = nullptr);

    /// Has the coordinator fence the producer, which aborts its transaction in all partitions.
    Task<Status> fence(DescribedTransaction transaction, Instant deadline);
    /// Writes an abort marker into one partition without the coordinator: only for a transaction that hangs.
    Task<Status> write_abort_marker(OpenTransaction open, Instant deadline);

private:
    Client& client_;
};

}  // namespace ottla::client
