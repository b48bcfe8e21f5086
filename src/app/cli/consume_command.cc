// SPDX-License-Identifier: Apache-2.0
// ottla consume TOPIC: prints the values of records, one per line, or whole records as JSON lines: of all
// partitions, or as a member of a group of those that it is given. A broker that restarts is waited for.
//
// In a group, what was printed is committed before anything else is read; a crash in between
// has records printed again. When the output fails it leaves the group, and commits nothing of that round.
#include <fmt/format.h>

#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "base/printable.h"
#include "client/consumer.h"
#include "client/group_member.h"
#include "client/offsets.h"
#include "client/retry.h"

namespace ottla::app {

namespace {

using Positions = std::map<int32_t, Offset>;

constexpr Duration kPoll = std::chrono::milliseconds(500);

class Consume final : public Command {
public:
    std::string topic;
    std::string group;  ///< empty: none
    client::StartAt start = client::StartAt::latest;
    std::optional<int64_t> max_records;
    /// Ends after this long without a record; for ever without it.
    std::optional<Duration> idle_limit;
    bool with_keys = false;

    Task<Status> run(Session session) override {
        client::Consumer consumer(session.client, topic);
        if (group.empty()) {
            CO_TRY_STATUS(co_await consumer.start(start, session.deadline()));
            co_return co_await read(session, consumer, nullptr);
        }
        // A topic that is not there is an error here, and no reason to wait.
        CO_TRY_STATUS(co_await session.client.topic(topic, false, session.deadline()));
        client::GroupMember member(session.client, group, topic);
        member_ = &member;
        const Status done = co_await read(session, consumer, &member);
        member_ = nullptr;
        co_await member.leave();
        if (is_interrupted_) co_return Status{};
        co_return done;
    }

    [[nodiscard]] bool ends_itself() const override { return !group.empty(); }
    void interrupt() override {
        is_interrupted_ = true;
        if (member_ == nullptr || !member_->is_joining()) return;
        // Who ends now stays in the group as a ghost, and the others wait for it.
        print_error(
            "ottla: waiting for the rebalance to finish before leaving the group; a second signal "
            "exits immediately\n");
    }

private:
    Task<Status> read(Session session, client::Consumer& consumer, client::GroupMember* member) {
        Runtime& runtime = session.client.runtime();
        Instant last_record = runtime.now();
        while (!is_interrupted_ && (!max_records || printed_ < *max_records)) {
            if (member != nullptr) {
                const auto changed = co_await keep_up(session, consumer, *member);
                if (!changed && !client::is_retriable(changed.error().code)) {
                    co_return std::unexpected(changed.error());
                }
                if (!changed) {
                    tell_trouble(changed.error());
                    co_await runtime.sleep_for(kPoll);
                    continue;
                }
                if (*changed) last_record = runtime.now();
            }
            CO_TRY(auto records, co_await consumer.poll(kPoll));
            tell_trouble(consumer.trouble());
            tell_gaps(consumer.take_gaps());
            if (!records.empty()) last_record = runtime.now();
            const bool idle = idle_limit && runtime.now() - last_record >= *idle_limit;
            if (records.empty() && idle) break;
            Positions next = consumer.positions();
            CO_TRY(const bool has_reader, show(std::move(records), next, session.format));
            if (!has_reader) break;
            if (member != nullptr) CO_TRY_STATUS(co_await commit(*member, std::move(next)));
        }
        co_return Status{};
    }

    /// True when the group gave it partitions, which it reads from where the group has come to.
    Task<Result<bool>> keep_up(Session session,
                               client::Consumer& consumer,
                               client::GroupMember& member) {
        CO_TRY(const bool changed, co_await member.keep_up());
        if (!changed && is_assigned_) co_return false;
        is_assigned_ = false;
        CO_TRY(committed_, co_await member.committed());
        Positions positions = committed_;
        std::vector<TopicPartition> fresh;
        for (const int32_t index : member.partitions()) {
            if (!positions.contains(index)) fresh.push_back({topic, PartitionIndex{index}});
        }
        CO_TRY(const auto found,
               co_await client::offsets_at(session.client, std::move(fresh),
                                           static_cast<int64_t>(start), session.deadline()));
        for (const auto& [partition, offset] : found)
            positions[partition.partition.value()] = offset;
        consumer.assign(std::move(positions));
        is_assigned_ = true;
        co_return true;
    }

    Task<Status> commit(client::GroupMember& member, Positions next) {
        if (next == committed_) co_return Status{};
        const auto done = co_await member.commit(next);
        if (!done && !client::is_retriable(done.error().code)) {
            co_return std::unexpected(done.error());
        }
        if (!done) {
            tell_trouble(done.error());  // The next round commits it.
        } else if (*done) {
            committed_ = std::move(next);
        } else {
            print_error(
                fmt::format("ottla: group {} rebalanced without this consumer, so its last offsets "
                            "were not committed: the last records printed will be consumed again\n",
                            quoted(group)));
        }
        co_return Status{};
    }

    /// Prints them, but no more than were asked for; `next` is where reading goes on.
    /// False when the reader has left.
    Result<bool> show(std::vector<client::ConsumedRecord> records,
                      Positions& next,
                      OutputFormat format) {
        const size_t most = max_records ? static_cast<size_t>(*max_records - printed_) : SIZE_MAX;
        for (size_t i = most; i < records.size(); ++i) {
            Offset& position = next[records[i].partition];
            position = std::min(position, records[i].offset);
        }
        records.resize(std::min(records.size(), most));
        std::string lines;
        for (const auto& record : records) lines += line_of(record, format);
        printed_ += static_cast<int64_t>(records.size());
        return try_print(lines);
    }

    /// One line for an outage, and none for what passes before anybody would read it.
    void tell_trouble(const std::optional<Error>& trouble) {
        troubled_rounds_ = trouble ? troubled_rounds_ + 1 : 0;
        if (troubled_rounds_ != kRoundsUntilTold) return;
        print_error(
            fmt::format("ottla: {}; retrying\n",
                        printable(trouble->detail.empty() ? name_of(trouble->code)
                                                          : std::string_view(trouble->detail))));
    }

    void tell_gaps(const std::vector<client::Gap>& gaps) const {
        for (const client::Gap& gap : gaps) {
            print_error(
                fmt::format("ottla: {}-{}: offset {} is out of range; continuing at offset {}\n",
                            topic, gap.partition, gap.from.value(), gap.to.value()));
        }
    }

    std::string line_of(const client::ConsumedRecord& record, OutputFormat format) const {
        const auto text = [](const std::optional<std::string>& value) {
            return value ? json_string(*value) : std::string("null");
        };
        if (format == OutputFormat::json) {
            return shown(fmt::format(
                       "{{\"partition\": {}, \"offset\": {}, \"timestamp\": {}, \"key\": {}, "
                       "\"value\": {}}}",
                       record.partition, record.offset.value(), record.timestamp.value(),
                       text(record.key), text(record.value))) +
                   "\n";
        }
        const std::string value = shown(record.value.value_or("null"));
        return with_keys ? fmt::format("{}\t{}\n", shown(record.key.value_or("null")), value)
                         : value + "\n";
    }

    /// What producers wrote is theirs in a pipe; a terminal is not to obey it.
    std::string shown(std::string text) const {
        return for_terminal_ ? printable(text, SIZE_MAX) : text;
    }

    static constexpr int kRoundsUntilTold = 3;

    const bool for_terminal_ = output_is_terminal();
    int64_t printed_ = 0;
    int troubled_rounds_ = 0;
    bool is_interrupted_ = false;
    client::GroupMember* member_ = nullptr;  ///< while it runs in a group
    bool is_assigned_ = false;               ///< the consumer has the member's partitions
    Positions committed_;
};

Result<std::unique_ptr<Command>> read_consume(Arguments& arguments) {
    auto consume = std::make_unique<Consume>();
    const auto topic = arguments.word();
    if (!topic) return fail(ErrorCode::invalid_argument, std::string(kConsumeUsage));
    consume->topic = *topic;
    TRY(consume->group, arguments.option_or("--group", ""));
    if (arguments.flag("--from-beginning")) consume->start = client::StartAt::earliest;
    consume->with_keys = arguments.flag("--keys");
    TRY(consume->max_records, arguments.number("--max-messages", 0, INT64_MAX));
    TRY(const auto idle, arguments.number("--idle-ms", 1, 86'400'000));
    if (idle) consume->idle_limit = std::chrono::milliseconds(*idle);
    return consume;
}

}  // namespace

int consume_command(Arguments arguments) { return run_parsed(std::move(arguments), read_consume); }

}  // namespace ottla::app
