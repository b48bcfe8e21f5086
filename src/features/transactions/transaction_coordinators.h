// SPDX-License-Identifier: Apache-2.0
// TransactionCoordinators: the partitions of `__transaction_state` that this shard leads, each with its
// transactional ids (coordinators.h), and the work behind a decided transaction: markers to all of its
// partitions, again and again until each has one, then the record that says so.
#pragma once

#include <string_view>
#include <vector>

#include "config/internal_topic_names.h"
#include "contracts/transaction_entry.h"
#include "contracts/transaction_report.h"
#include "coordinator/coordinators.h"
#include "features/transactions/producer_id_allocator.h"
#include "features/transactions/state/transactions.h"
#include "features/transactions/transaction_peers.h"

namespace ottla::server {
class Frontend;
}  // namespace ottla::server

namespace ottla::broker {

/// What is held against requests; follows the settings of each image.
struct TransactionLimits {
    int32_t max_timeout_ms = 0;
    /// How long a request waits for the markers of the transaction before.
    Duration patience{};
};

class TransactionCoordinators final : public Coordinators,
                                      public TransactionAdmission,
                                      public TransactionReporter {
public:
    TransactionCoordinators(const Services& services, server::Frontend& frontend);

    // Feature
    void on_metadata(const metadata::MetadataImage& image) override;
    Task<> stop() override;

    // TransactionAdmission
    Task<std::vector<Admission>> admit(TransactionTermsPtr terms,
                                       coordinator::ProducerIdentity producer,
                                       std::vector<PartitionKey> keys) override;
    void route_markers(std::string_view topic, MarkerWriter& writer) override {
        markers_.route(topic, writer);
    }

    [[nodiscard]] TransactionCounts count_transactions() const override;

    [[nodiscard]] const TransactionLimits& limits() const { return limits_; }
    /// Other brokers that transactions of this shard have to do with.
    [[nodiscard]] TransactionPeers& peers() { return peers_; }
    [[nodiscard]] TransactionMarkers& markers() { return markers_; }
    [[nodiscard]] ProducerIdAllocator& producer_ids() { return producer_ids_; }
    [[nodiscard]] const NodeFacts& node() const { return node_; }
    [[nodiscard]] const MetadataView& metadata() const { return metadata_; }
    [[nodiscard]] const PartitionTable& partitions() const { return partitions_; }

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

    const NodeFacts& node_;
    const MetadataView& metadata_;
    const PartitionTable& partitions_;
    coordinator::TransactionSettings settings_;
    TransactionLimits limits_;
    ProducerIdAllocator producer_ids_;
    TransactionMarkers markers_;
    TransactionPeers peers_;
    Counter& commits_;
    Counter& aborts_;
    Counter& timeouts_;
    Histogram& marker_times_;
    Histogram& load_times_;
};

}  // namespace ottla::broker
