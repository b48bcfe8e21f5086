// SPDX-License-Identifier: Apache-2.0
// TransactionCoordinators: the partitions of `__transaction_state` that this shard leads, each with its
// transactional ids (coordinators.h), and the work behind a decided transaction: markers to all of its
// partitions, again and again until each has one, then the record that says so.
#pragma once

#include <string_view>
#include <vector>

#include "coordinator/coordinators.h"
#include "features/transactions/state/transactions.h"
#include "features/transactions/transaction_peers.h"

namespace ottla::broker {

inline constexpr std::string_view kTransactionTopic = "__transaction_state";

/// What is held against requests; follows the settings of each image.
struct TransactionLimits {
    int32_t max_timeout_ms = 0;
    /// How long a request waits for the markers of the transaction before.
    Duration patience{};
    /// Batches of older clients are verified, too.
    bool verifies_all = true;
};

class TransactionCoordinators final : public Coordinators {
public:
    explicit TransactionCoordinators(Shard& shard);

    void follow(const metadata::MetadataImage& image) override;
    [[nodiscard]] const TransactionLimits& limits() const { return limits_; }
    /// Other brokers that transactions of this shard have to do with.
    [[nodiscard]] TransactionPeers& peers() { return peers_; }
    /// After resign, and once the partitions are closed.
    Task<> close();

    /// `decide(Transactions&, Ticket, Turn)` on a partition; see ReplicatedMachine::ask.
    template <class Response, class Decide>
    Task<Result<Response>> ask(PartitionKey key, coordinator::Ticket ticket, Decide decide) {
        return ask_machine<coordinator::Transactions, Response>(key, ticket, std::move(decide));
    }

private:
    using Endings = std::vector<coordinator::EndingTransaction>;

    std::unique_ptr<coordinator::Machine> make_machine() override;
    void started(One& one) override;
    void read_settings(const metadata::MetadataImage& image);
    /// Looks for decided transactions as long as this broker coordinates.
    Task<> finish_all(One& one);
    Task<> finish(One& one, Endings endings);
    /// Takes out the partitions that need no marker any more.
    Task<> write_markers(One& one, Endings& endings, bool waits_for_topics);
    Task<bool> tell_finished(One& one, std::vector<uint64_t> orders);

    coordinator::TransactionSettings settings_;
    TransactionLimits limits_;
    TransactionPeers peers_;
};

}  // namespace ottla::broker
