// SPDX-License-Identifier: Apache-2.0
// The loop behind `ottla consume`, kafka-console-consumer and kafka-consumer-perf-test. It reads a
// range of some topics, alone or as a member of a group, and waits for brokers that restart.
//
// In a group, what `deliver` took is committed before anything else is read, so a crash in between
// repeats records. If the output fails, the loop leaves the group and commits nothing of that round.
#pragma once

#include <map>
#include <set>
#include <span>

#include "app/cli/cli.h"
#include "client/consumer.h"
#include "client/group_member.h"
#include "client/share_consumer.h"

namespace ottla::app {

struct ConsumeOptions {
    std::vector<std::string> topics;
    /// Adds the topics that match at the start, except internal ones by default.
    std::optional<std::string> include;
    bool includes_internal = false;
    bool creates_topics = false;
    /// Until they exist, or for `idle_timeout`; otherwise a missing topic is an error.
    bool waits_for_topics = false;
    std::string group;  ///< empty: none
    client::MemberOptions member;
    bool commits = true;
    std::set<int32_t> partitions;  ///< empty: all
    /// Without `offset`: a time in milliseconds, or ListOffsets' -1 (log end) or -2 (log start).
    int64_t start = -1;
    /// A negative one counts back from the log end.
    std::optional<int64_t> offset;
    /// Stops at the first record of each partition that has this timestamp or a later one.
    std::optional<int64_t> until;
    bool stops_at_end = false;
    client::Isolation isolation = client::Isolation::read_uncommitted;
    bool marks_transactions = false;
    std::optional<int64_t> max_records;
    std::optional<Duration> idle_timeout;
    int32_t fetch_bytes = 1024 * 1024;  ///< per partition
    /// If set, `group` is a share group, and this is what happens to delivered records.
    std::optional<client::Acknowledgement> acknowledgement;

    /// earliest, latest or a number.
    Status set_offset(std::string_view text);
    Status set_isolation(std::string_view text);
    /// Makes `group` a share group, by the flags --release and --reject.
    Status take_acknowledgement(Arguments& arguments);
};

class ConsumeLoop : public Command {
public:
    ConsumeOptions options;

    Task<Status> run(Session session) override;
    [[nodiscard]] bool ends_itself() const override { return !options.group.empty(); }
    void interrupt() override;

protected:
    /// Called before `deliver`, which cannot wait.
    virtual Task<Status> prepare(const std::string& /*topic*/,
                                 std::span<const client::ConsumedRecord> /*records*/) {
        co_return Status();
    }
    /// Returns false if the reader of the output has left.
    virtual Result<bool> deliver(const std::string& topic,
                                 std::span<const client::ConsumedRecord> records) = 0;

    /// For `deliver`: in a share group, this record is rejected whatever happens to the others.
    void reject(const std::string& topic, const client::ConsumedRecord& record) {
        if (options.acknowledgement) rejected_.emplace(topic, record.partition, record.offset);
    }

    [[nodiscard]] int64_t delivered() const { return delivered_; }
    [[nodiscard]] Duration time_in_rebalances() const { return time_in_rebalances_; }

private:
    using Offsets = std::map<TopicPartition, Offset>;

    Task<Result<client::Topic>> wait_for_topic(Session session, std::string name) const;
    Task<Status> find_partitions(Session session);
    /// The log end for a partition that has no record at or after `timestamp`.
    Task<Result<Offsets>> offsets_or_ends(Session session,
                                          std::vector<TopicPartition> partitions,
                                          int64_t timestamp) const;
    Task<Result<Offsets>> start_offsets(Session session,
                                        std::vector<TopicPartition> partitions) const;
    Task<Status> find_ends(Session session);
    void assign(const Offsets& positions);
    Task<Status> read(Session session);
    Task<Status> read_shared(Session session, client::ShareConsumer& consumer);
    /// Polls every topic once. Returns false if the reader of the output has left.
    Task<Result<bool>> poll_topics();
    /// Drops the records outside the range and beyond `max_records`.
    void trim(const std::string& topic, std::vector<client::ConsumedRecord>& records);
    [[nodiscard]] bool wants_no_more() const;
    [[nodiscard]] bool is_done() const;
    /// Returns true if the group has assigned partitions anew.
    Task<Result<bool>> keep_up(Session session);
    Task<Status> commit();
    /// After a round without progress. Waiting for records that exist, as in a remote store, is not being idle.
    Result<bool> has_idled_out(const Session& session);
    void report_trouble(const std::optional<Error>& trouble);

    std::vector<TopicPartition> partitions_;
    std::map<std::string, client::Consumer> consumers_;
    Offsets next_;  ///< the first offset that was not delivered
    std::optional<Offsets> ends_;
    Offsets committed_;
    client::ShareConsumer::RecordIds rejected_;
    client::GroupMember* member_ = nullptr;
    bool is_assigned_ = false;
    bool is_interrupted_ = false;
    int64_t delivered_ = 0;
    int troubled_rounds_ = 0;
    bool had_progress_ = false;
    Instant last_progress_;
    std::optional<Instant> unread_since_;
    Instant next_unread_notice_;
    Duration time_in_rebalances_{};
};

}  // namespace ottla::app
