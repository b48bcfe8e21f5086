// SPDX-License-Identifier: Apache-2.0
// Transactions: all transactional ids of one partition of `__transaction_state`, as one pure machine
// (machine.h). What is decided about one of them stands in transaction_rules.h; this is what they have
// in common: time, and the work that a decided transaction leaves.
//
//   client, partitions   answer          what they are told waits until the new state is committed
//   finisher             next_endings,   the shell that has markers written; it asks here what is to be
//                        finished        done, and says when all of a transaction's are in place
//
// A request that comes while the markers of the transaction before are being written waits here for up
// to its patience, since that takes milliseconds and clients come back after twenty at the earliest.
//
// Invariants: markers are ordered only when the decision is committed, and again until they are all
// written, by this coordinator or the next one; a transaction open for longer than its time-out is
// aborted; an id that nobody has used for transactional.id.expiration.ms is forgotten.
// pure
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coordinator/deadlines.h"
#include "coordinator/periodic_walk.h"
#include "features/transactions/state/transaction_rules.h"
#include "ottla/metrics.h"
#include "protocol/describe_transactions.h"
#include "protocol/list_transactions.h"

namespace ottla::coordinator {

struct TransactionSettings {
    int64_t expiration_ms = 7LL * 24 * 60 * 60 * 1000;
    int64_t expiration_interval_ms = 3'600'000;
    /// The finalized level of transaction.version.
    int16_t version = 0;
};

/// A decided transaction whose markers are to be written.
struct EndingTransaction {
    /// Rises with every decision; names this one.
    uint64_t order = 0;
    std::string id;
    /// Of the markers.
    ProducerIdentity producer;
    bool committed = false;
    int16_t version = 0;
    PartitionNames partitions;
    bool operator==(const EndingTransaction&) const = default;
};

class Transactions final : public Machine {
public:
    /// `settings` may change and outlive this.
    explicit Transactions(const TransactionSettings& settings, Counter* timeouts = nullptr)
        : settings_(settings), timeouts_(timeouts) {}

    /// TransactionAnswer
    void answer(Ticket ticket, const InitAsk& ask, Duration patience, Turn turn);
    void answer(Ticket ticket, const AddAsk& ask, Duration patience, Turn turn);
    void answer(Ticket ticket, const EndAsk& ask, Duration patience, Turn turn);

    /// std::vector<EndingTransaction>: the oldest of those behind `after`, some at a time. Answered when
    /// there is one, or with none to ask again. One finisher asks, one question at a time.
    void next_endings(Ticket ticket, uint64_t after, Turn turn);
    /// size_t: how many of these are complete now. Those that were before do not count.
    void finished(Ticket ticket, const std::vector<uint64_t>& orders, Turn turn);

    /// std::vector<DescribeTransactionsResponse::TransactionState>
    void describe(Ticket ticket, const std::vector<std::string>& ids, Turn turn) const;
    /// std::vector<ListTransactionsResponse::TransactionState>
    void list(Ticket ticket, const protocol::ListTransactionsRequest& request, Turn turn) const;

    // Machine
    Status replay(const RecordPlace& place, const StateRecord& record) override;
    void end_transaction(const RecordPlace&, bool) override {}  // Nobody's are here.
    void loaded(Turn turn) override;
    void written(uint64_t, const Status&, Turn) override {}
    [[nodiscard]] Instant next_deadline() const override {
        return std::min(deadlines_.next(), cleanup_.due());
    }
    void expire(Turn turn) override;
    [[nodiscard]] size_t memory_bytes() const override;

    [[nodiscard]] const Transaction* find(const std::string& id) const;
    [[nodiscard]] size_t size() const { return known_.size(); }
    /// When each transaction began that is open or still lacks markers.
    [[nodiscard]] const std::multiset<WallTime>& open_since() const { return open_since_; }

private:
    struct Entry {
        KnownTransaction known;
        /// Behind its last record.
        Offset end{0};
        /// Of its markers; 0: none are due.
        uint64_t order = 0;
    };
    /// Of a transaction, or of somebody who waits until one is over.
    struct DueKey {
        std::string id;
        Ticket waiting;
        auto operator<=>(const DueKey&) const = default;
    };
    /// Of the record that is about to be written.
    struct Continued {
        std::string id;
        ProducerIdentity producer;
        ProducerEpoch from;
    };

    void act(Ticket ticket, const std::string& id, Decision decision, Duration patience, Turn turn);
    void write(const std::string& id, Decision decision, std::optional<Ticket> ticket, Turn turn);
    void release_waiting(const std::string& id, Turn turn);
    void abort_overdue(const std::string& id, Turn turn);
    void forget_unused(Turn turn);
    [[nodiscard]] ProducerEpoch last_epoch_of(const std::string& id,
                                              const KnownTransaction& before,
                                              const Transaction& next) const;
    [[nodiscard]] const KnownTransaction* known(const std::string& id) const;
    void track_open(const Transaction& before, const Transaction& next);

    const TransactionSettings& settings_;
    Counter* timeouts_;
    std::multiset<WallTime> open_since_;
    std::map<std::string, Entry, std::less<>> known_;
    /// By the order of their decisions.
    std::map<uint64_t, std::string> endings_;
    uint64_t orders_ = 0;
    std::optional<Ticket> finisher_;
    Deadlines<DueKey> deadlines_;
    PeriodicWalk cleanup_;
    std::optional<Continued> continued_;
    /// Behind the last record.
    Offset end_{0};
};

}  // namespace ottla::coordinator
