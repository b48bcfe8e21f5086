// SPDX-License-Identifier: Apache-2.0
#include "app/cli/consume_loop.h"

#include <fmt/format.h>

#include <algorithm>

#include "app/cli/topics.h"
#include "base/backoff.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "client/offsets.h"
#include "client/retry.h"
#include "io/heap.h"

namespace ottla::app {
namespace {

constexpr Duration kPollTimeout = std::chrono::milliseconds(500);
/// Between rounds over several topics that brought nothing.
constexpr Duration kPausePerTopic = std::chrono::milliseconds(20);
/// An outage is reported once, and not at all if it ends within this many rounds.
constexpr int kRoundsUntilReport = 3;
constexpr Duration kUnreadNoticeDelay = std::chrono::seconds(5);

}  // namespace

Status ConsumeOptions::set_offset(std::string_view text) {
    if (text == "earliest" || text == "latest") {
        start = text == "earliest" ? client::kLogStart : client::kLogEnd;
        return {};
    }
    offset = whole_number<int64_t>(text);
    if (offset) return {};
    return usage_error(fmt::format("--offset {}: must be earliest, latest or a number", text));
}

Status ConsumeOptions::set_isolation(std::string_view text) {
    if (text != "read_committed" && text != "read_uncommitted") {
        return usage_error(
            fmt::format("--isolation-level {}: must be read_committed or read_uncommitted", text));
    }
    isolation = text == "read_committed" ? client::Isolation::read_committed
                                         : client::Isolation::read_uncommitted;
    return {};
}

Task<Status> ConsumeLoop::run(Session session) {
    io::keep_freed_memory();
    CO_TRY_STATUS(co_await find_partitions(session));
    if (options.group.empty()) {
        CO_TRY(const Offsets starts, co_await start_offsets(session, partitions_));
        assign(starts);
        for (auto& [topic, consumer] : consumers_) {
            if (options.partitions.empty()) consumer.include_new_partitions();
        }
        co_return co_await read(session);
    }
    if (options.acknowledgement) {
        client::ShareConsumer consumer(session.client, options.group, options.topics);
        const Status done = co_await read_shared(session, consumer);
        co_await consumer.close();
        co_return done;
    }
    client::GroupMember member(session.client, options.group, options.topics, options.member);
    member_ = &member;
    const Status done = co_await read(session);
    member_ = nullptr;
    co_await member.leave();
    co_return is_interrupted_ ? Status() : done;
}

void ConsumeLoop::interrupt() {
    is_interrupted_ = true;
    if (member_ == nullptr || !member_->is_joining()) return;
    // A member that exits now stays in the group until its session ends, and blocks the others.
    notice(
        "waiting for the rebalance to finish before leaving the group; a second signal exits "
        "immediately");
}

Task<Result<client::Topic>> ConsumeLoop::wait_for_topic(Session session, std::string name) const {
    Runtime& runtime = session.client.runtime();
    const Instant deadline = options.idle_timeout ? runtime.now() + *options.idle_timeout : kNever;
    Backoff backoff(runtime, {kDefaultBackoff.first, kPollTimeout});
    for (bool is_first = true;; is_first = false) {
        auto found = co_await find_topic(session, name, options.creates_topics);
        const bool is_missing =
            !found && found.error().code == ErrorCode::unknown_topic_or_partition;
        if (!is_missing || !options.waits_for_topics || is_interrupted_ ||
            runtime.now() >= deadline)
            co_return found;
        if (is_first) notice(fmt::format("topic {} does not exist; waiting for it", name));
        (void)co_await backoff.sleep();
    }
}

Task<Status> ConsumeLoop::find_partitions(Session session) {
    if (options.include) {
        CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
        CO_TRY(const TopicFilter filter, TopicFilter::parse(*options.include));
        for (const auto& topic : metadata.topics) {
            if (topic.name && (options.includes_internal || !topic.is_internal) &&
                filter.matches(*topic.name))
                options.topics.push_back(*topic.name);
        }
        if (options.topics.empty()) {
            co_return fail(ErrorCode::not_found,
                           fmt::format("no topic matches {}", *options.include));
        }
    }
    for (const std::string& name : options.topics) {
        const auto [entry, is_new] =
            consumers_.try_emplace(name, session.client, name, options.fetch_bytes);
        if (!is_new) continue;
        entry->second.set_isolation(options.isolation);
        if (options.marks_transactions) entry->second.mark_transactions();
        CO_TRY(const client::Topic topic, co_await wait_for_topic(session, name));
        for (const int32_t index : options.partitions) CO_TRY_STATUS(check_partition(topic, index));
        for (const auto& [index, leader] : topic.leaders) {
            if (options.partitions.empty() || options.partitions.contains(index)) {
                partitions_.push_back({name, PartitionIndex{index}});
            }
        }
    }
    co_return Status();
}

Task<Result<ConsumeLoop::Offsets>> ConsumeLoop::offsets_or_ends(
    Session session, std::vector<TopicPartition> partitions, int64_t timestamp) const {
    const Instant deadline = session.deadline();
    // The ends come first, so that a record which arrives between the two lookups is not skipped.
    CO_TRY(Offsets offsets, co_await client::offsets_at(session.client, partitions,
                                                        std::min(timestamp, client::kLogEnd),
                                                        deadline, options.isolation));
    if (timestamp < 0) co_return offsets;
    CO_TRY(const Offsets found,
           co_await client::offsets_at(session.client, std::move(partitions), timestamp, deadline,
                                       options.isolation));
    for (const auto& [partition, offset] : found) {
        if (offset != kNoOffset) offsets[partition] = offset;
    }
    co_return offsets;
}

Task<Result<ConsumeLoop::Offsets>> ConsumeLoop::start_offsets(
    Session session, std::vector<TopicPartition> partitions) const {
    if (!options.offset)
        co_return co_await offsets_or_ends(session, std::move(partitions), options.start);
    Offsets offsets;
    for (const TopicPartition& partition : partitions) offsets[partition] = Offset{*options.offset};
    if (*options.offset >= 0) co_return offsets;
    CO_TRY(Offsets starts, co_await offsets_or_ends(session, partitions, client::kLogStart));
    CO_TRY(offsets, co_await offsets_or_ends(session, partitions, client::kLogEnd));
    for (auto& [partition, offset] : offsets) {
        offset = std::max(starts[partition], Offset{offset.value() + *options.offset});
    }
    co_return offsets;
}

Task<Status> ConsumeLoop::find_ends(Session session) {
    const bool is_past =
        options.until && *options.until <= session.client.runtime().wall_time().value();
    if (ends_ || (!options.stops_at_end && !is_past)) co_return Status();
    CO_TRY(ends_,
           co_await offsets_or_ends(session, partitions_, options.until.value_or(client::kLogEnd)));
    co_return Status();
}

void ConsumeLoop::assign(const Offsets& positions) {
    std::map<std::string, std::map<int32_t, Offset>> by_topic;
    for (const auto& [partition, offset] : positions)
        by_topic[partition.topic][partition.partition.value()] = offset;
    for (auto& [topic, consumer] : consumers_) consumer.assign(std::move(by_topic[topic]));
    next_ = positions;
    is_assigned_ = true;
}

bool ConsumeLoop::wants_no_more() const {
    return is_interrupted_ || (options.max_records && delivered_ >= *options.max_records);
}

bool ConsumeLoop::is_done() const {
    if (wants_no_more()) return true;
    if (!ends_ || !is_assigned_) return false;
    for (const auto& [partition, offset] : next_) {
        const auto end = ends_->find(partition);
        if (end != ends_->end() && offset < end->second) return false;
    }
    return true;
}

Task<Status> ConsumeLoop::read(Session session) {
    Runtime& runtime = session.client.runtime();
    last_progress_ = runtime.now();
    for (Backoff backoff(runtime, kDefaultBackoff);;) {
        CO_TRY_STATUS(co_await find_ends(session));
        if (is_done()) break;
        if (member_ != nullptr) {
            const auto changed = co_await keep_up(session);
            if (!changed && !client::is_retriable(changed.error().code))
                co_return std::unexpected(changed.error());
            if (!changed) {
                report_trouble(changed.error());
                (void)co_await backoff.sleep();
                continue;
            }
            backoff.reset();
            if (*changed) last_progress_ = runtime.now();
        }
        CO_TRY(const bool has_reader, co_await poll_topics());
        if (!has_reader) break;
        if (member_ != nullptr) CO_TRY_STATUS(co_await commit());
        if (had_progress_) {
            last_progress_ = runtime.now();
            continue;
        }
        CO_TRY(const bool is_idle, has_idled_out(session));
        if (is_idle) break;
        if (consumers_.size() > 1) {
            (void)co_await runtime.sleep_for(
                std::min(kPollTimeout, kPausePerTopic * std::ssize(consumers_)));
        }
    }
    co_return Status();
}

Result<bool> ConsumeLoop::has_idled_out(const Session& session) {
    const Instant now = session.client.runtime().now();
    const bool is_over = options.idle_timeout && now - last_progress_ >= *options.idle_timeout;
    for (const auto& [topic, consumer] : consumers_) {
        if (!consumer.unread_partition()) continue;
        if (!unread_since_ || *unread_since_ < last_progress_) unread_since_ = now;
        const std::string why = fmt::format(
            "{}-{} has more records, but its leader does not return them (see `ottla doctor`)",
            topic, *consumer.unread_partition());
        if (is_over && now - *unread_since_ >= session.timeout)
            return fail(ErrorCode::kafka_storage_error, why);
        if (now >= std::max(*unread_since_ + kUnreadNoticeDelay, next_unread_notice_)) {
            notice(why + "; retrying");
            next_unread_notice_ = now + std::chrono::minutes(1);
        }
        return false;
    }
    unread_since_.reset();
    return is_over;
}

Task<Result<bool>> ConsumeLoop::poll_topics() {
    // Topics are polled one after the other, so with several of them none may make the others wait.
    const Duration wait = consumers_.size() > 1 ? Duration() : kPollTimeout;
    had_progress_ = false;
    std::optional<Error> trouble;
    for (auto& [topic, consumer] : consumers_) {
        // Comparing all partitions with their ends is too much work to repeat for each topic.
        if (&topic == &consumers_.begin()->first ? is_done() : wants_no_more()) break;
        CO_TRY(auto records, co_await consumer.poll(wait));
        if (!trouble) trouble = consumer.trouble();
        for (const client::Gap& gap : consumer.take_gaps()) {
            notice(fmt::format("{}-{}: offset {} is out of range; continuing at offset {}", topic,
                               gap.partition, gap.from.value(), gap.to.value()));
        }
        for (const auto& [index, position] : consumer.positions()) {
            const Offset before = std::exchange(next_[{topic, PartitionIndex{index}}], position);
            // Aborted records are progress too.
            had_progress_ = had_progress_ || position != before;
        }
        trim(topic, records);
        delivered_ += std::ssize(records);
        CO_TRY_STATUS(co_await prepare(topic, records));
        CO_TRY(const bool has_reader, deliver(topic, records));
        if (!has_reader) co_return false;
        if (!ends_) continue;
        // Partitions that have reached their end are not fetched any further.
        auto open = consumer.positions();
        std::erase_if(open, [&](const auto& entry) {
            const auto end = ends_->find({topic, PartitionIndex{entry.first}});
            return end == ends_->end() || entry.second >= end->second;
        });
        consumer.assign(std::move(open));
    }
    report_trouble(trouble);
    co_return true;
}

void ConsumeLoop::trim(const std::string& topic, std::vector<client::ConsumedRecord>& records) {
    int64_t left = options.max_records ? *options.max_records - delivered_ : INT64_MAX;
    if (!ends_ && !options.until && options.start < 0 && left >= std::ssize(records)) return;
    auto kept = records.begin();
    TopicPartition partition{topic, PartitionIndex{0}};
    for (client::ConsumedRecord& record : records) {
        partition.partition = PartitionIndex{record.partition};
        const bool is_beyond =
            ends_ && (!ends_->contains(partition) || record.offset >= ends_->at(partition));
        if (left == 0 || is_beyond) {
            next_[partition] = std::min(next_[partition], record.offset);
            continue;
        }
        const int64_t time = record.timestamp.value();
        if ((options.start >= 0 && time < options.start) ||
            (options.until && time >= *options.until))
            continue;
        if (&*kept != &record) *kept = std::move(record);
        ++kept;
        --left;
    }
    records.erase(kept, records.end());
}

Task<Result<bool>> ConsumeLoop::keep_up(Session session) {
    const Instant began = session.client.runtime().now();
    CO_TRY(const bool changed, co_await member_->keep_up());
    if (!changed && is_assigned_) co_return false;
    is_assigned_ = false;
    CO_TRY(committed_, co_await member_->committed());
    std::vector<TopicPartition> fresh;
    for (const TopicPartition& partition : member_->partitions()) {
        if (!committed_.contains(partition)) fresh.push_back(partition);
    }
    CO_TRY(Offsets positions, co_await start_offsets(session, std::move(fresh)));
    positions.insert(committed_.begin(), committed_.end());
    assign(positions);
    time_in_rebalances_ += session.client.runtime().now() - began;
    co_return true;
}

Task<Status> ConsumeLoop::commit() {
    if (!options.commits || next_ == committed_) co_return Status();
    const auto done = co_await member_->commit(next_);
    if (!done && !client::is_retriable(done.error().code)) co_return std::unexpected(done.error());
    if (!done) {
        report_trouble(done.error());  // The next round commits it.
    } else if (*done) {
        committed_ = next_;
    } else {
        notice(
            fmt::format("group {} rebalanced without this consumer, so its last offsets were not "
                        "committed: the last records printed will be consumed again",
                        in_quotes(options.group)));
    }
    co_return Status();
}

void ConsumeLoop::report_trouble(const std::optional<Error>& trouble) {
    troubled_rounds_ = trouble ? troubled_rounds_ + 1 : 0;
    if (troubled_rounds_ == kRoundsUntilReport) notice(error_text(*trouble) + "; retrying");
}

}  // namespace ottla::app
