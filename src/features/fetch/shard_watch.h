// SPDX-License-Identifier: Apache-2.0
// ShardWatch: a waiting fetch's watch on the partitions of one shard. The shard of the connection
// (origin) and that of the partitions (owner) wake each other only for what a response waits for:
//
//   start       origin -> owner  wakes
//   confirm     owner -> origin  lazy: the partitions are as the reader has seen them
//   outdate     owner -> origin  lazy: no longer; sent in the step of the change, so before its acknowledgement
//   cancel      origin -> owner  wakes, unless the watch is abandoned; comes back lazily
//   report      owner -> origin  wakes, unless the watch is abandoned; may bring a few records
//
// Invariant: it lives until no message of it is in flight. Its holder keeps it until it has reported
// or is cancelled; from then on it keeps itself. Its public functions belong to the origin shard.
#pragma once

#include <memory>
#include <vector>

#include "features/fetch/partition_reader.h"

namespace ottla::broker {

struct WatchOptions {
    /// The owner reports when the partitions have gained so much (0: anything), when one changed in
    /// another way, or at the deadline.
    size_t missing_bytes = 0;
    Instant deadline;
    /// The report may include the results of a read.
    bool may_read = false;
};

class ShardWatch : public std::enable_shared_from_this<ShardWatch> {
public:
    /// Of the records in a report. No response memory is reserved for them yet.
    static constexpr size_t kMaxReportedBytes = 4096;

    /// Starts to watch. `reported` is notified of the report.
    ShardWatch(PartitionReader& origin,
               ShardIndex owner,
               FetchCaller caller,
               std::vector<WatchedPartition> partitions,
               WatchOptions options,
               Event& reported);

    /// Asks for the report now.
    void cancel();
    /// Nobody waits for the report any more.
    void abandon();
    /// For another holder. It is not cancelled.
    void report_to(Event& reported) { reported_ = &reported; }

    [[nodiscard]] ShardIndex owner() const { return owner_; }
    [[nodiscard]] Instant deadline() const { return options_.deadline; }
    /// With `may_read`: as far as the owner's messages have arrived, it still watches and nothing has changed.
    [[nodiscard]] bool is_quiet() const {
        return is_confirmed_ && !is_outdated_ && !has_reported_ && !is_cancelled_;
    }
    [[nodiscard]] bool has_reported() const { return has_reported_; }
    /// The owner has looked at the partitions since the start.
    [[nodiscard]] bool is_confirmed() const { return is_confirmed_ || has_reported_; }
    /// It has reported that the partitions are not as they were seen.
    [[nodiscard]] bool has_update() const { return has_reported_ && has_update_; }
    /// It has reported a change other than new records, such as a deletion or a new leader.
    [[nodiscard]] bool has_state_change() const { return has_reported_ && has_state_change_; }
    /// For partitions that were not seen before: their state, without records. Empty if one of them
    /// had something to report at once.
    std::vector<replication::FetchAnswer> take_first_views();
    /// A result for every partition, with all its new records. Empty if they have to be read.
    std::vector<replication::FetchAnswer> take_results();

private:
    template <void (ShardWatch::*Handler)()>
    struct Step final : Message {
        explicit Step(ShardWatch& of) : watch(of) {}
        void run(Runtime& /*here*/) override { (watch.*Handler)(); }
        ShardWatch& watch;
    };

    class Waiter;

    static void send(Runtime& from, ShardIndex to, Message& message, bool wakes);
    static Task<> keep_until_finished(std::shared_ptr<ShardWatch> watch);
    void on_confirm() { is_confirmed_ = true; }
    void on_outdate() { is_outdated_ = true; }
    void on_report();
    void on_cancel_returned();
    // On the owner.
    void on_start() { reader_.runtime().spawn(serve()); }
    void on_cancel();
    void outdate();
    Task<> serve();
    Task<> wait_for_update();
    Task<> read_if_small();

    Runtime& origin_;
    const ShardIndex owner_;
    /// Null once it is abandoned. The owner reads it on cancel.
    Event* reported_;
    Event message_arrived_;
    bool is_confirmed_ = false;
    bool has_reported_ = false;
    bool is_outdated_ = false;
    bool is_cancelled_ = false;
    bool is_cancelling_ = false;

    // The owner's.
    PartitionReader& reader_;
    const FetchCaller caller_;
    const WatchOptions options_;
    std::vector<WatchedPartition> partitions_;
    replication::FetchWaiter* waiter_ = nullptr;
    bool has_sent_outdate_ = false;
    bool is_report_awaited_ = true;

    // Written by the owner before the message that announces them.
    std::vector<replication::FetchAnswer> first_views_;
    std::vector<replication::FetchAnswer> results_;
    bool has_update_ = true;
    bool has_state_change_ = false;

    Step<&ShardWatch::on_start> start_{*this};
    Step<&ShardWatch::on_confirm> confirm_{*this};
    Step<&ShardWatch::on_outdate> outdate_{*this};
    Step<&ShardWatch::on_cancel> cancel_{*this};
    Step<&ShardWatch::on_cancel_returned> cancel_returned_{*this};
    Step<&ShardWatch::on_report> report_{*this};
};

}  // namespace ottla::broker
