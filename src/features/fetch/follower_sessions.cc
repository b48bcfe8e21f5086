// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/follower_sessions.h"

#include <algorithm>
#include <limits>
#include <set>

#include "base/settings/replication.h"
#include "config/node_facts.h"
#include "server/response_memory.h"
#include "shard/limit_log.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;

/// On one shard. Followers have one for each of their shards; beyond this, the least recently used go.
constexpr size_t kMaxFollowerSessions = 256;
constexpr Duration kUnusedSessionTimeout = 2min;
/// A follower that would wait longer gets an empty response, and fetches again.
constexpr Duration kMaxFollowerWait = 5s;
/// Between two reads of a throttled partition.
constexpr Duration kThrottleInterval = 100ms;

}  // namespace

FollowerFetchSession::FollowerFetchSession(const Services& services,
                                           PartitionReader& reader,
                                           ResponseMemory& memory)
    : FetchWaiter(services.ports.runtime),
      metadata_(services.metadata),
      partitions_(services.partitions),
      limits_(services.limits),
      reader_(reader),
      memory_(memory),
      sends_high_watermark_at_once_(services.node.settings.is_set(setting::kReplicaSelectorClass)) {
}

void FollowerFetchSession::put(Entry& entry, LinkList<Place>& list) {
    entry.place.unlink();
    list.push_back(entry.place);
}

void FollowerFetchSession::stirred(replication::FetchWatch& watch) {
    watch.unlink();
    put(static_cast<Entry&>(watch), due_);
    stir();
}

void FollowerFetchSession::high_watermark_moved(replication::FetchWatch& watch) {
    auto& entry = static_cast<Entry&>(watch);
    if (!entry.place.is_linked()) noted_.push_back(entry.place);
    if (sends_high_watermark_at_once_) stir();
}

void FollowerFetchSession::update(const FollowerFetchRequest& request) {
    caller_ = request.caller;
    // What the follower neither reports nor forgets did not reach it.
    due_.splice(sent_);
    due_.splice(held_);
    for (const FetchPartition& partition : request.partitions) {
        auto& entry = entries_[partition.key];
        if (!entry) entry = std::make_unique<Entry>();
        entry->unlink();
        entry->waiter = this;
        entry->partition = partition;
        entry->place.entry = entry.get();
        entry->sent_log_start = partition.position.replica_log_start;
        put(*entry, due_);
    }
    for (const PartitionKey& key : request.forgotten) entries_.erase(key);
}

Task<std::vector<FollowerFetchResponse::Partition>> FollowerFetchSession::fetch(
    FollowerFetchRequest request) {
    CHECK(!is_busy_, "a session serves one fetch at a time");
    is_busy_ = true;
    reuse();
    update(request);
    FetchLimits limits = request.limits;
    limits.deadline = std::min(limits.deadline, reader_.runtime().now() + kMaxFollowerWait);
    limits.max_bytes = std::max<size_t>(limits.max_bytes, 1);
    limits.min_bytes = std::clamp<size_t>(limits.min_bytes, 1, limits.max_bytes);
    FetchPlanner planner(reader_.runtime(), memory_, limits_, {is_called_off(), wake_event()},
                         {.limits = limits, .memory_deadline = limits.deadline});
    reader_.add_waiter(request.ticket, *this);
    const Instant began = reader_.runtime().now();
    (void)co_await planner.run(*this);
    reader_.stages(/*is_follower=*/true)
        .observe(reader_.runtime().now() - began, planner.read_time());
    reader_.remove_waiter(request.ticket);
    add_noted();
    if (request.epoch == 0) co_await add_remaining();
    is_busy_ = false;
    found_bytes_ = 0;
    is_urgent_ = false;
    co_return std::exchange(results_, {});
}

FetchProgress FollowerFetchSession::progress() const {
    return {.found_bytes = found_bytes_,
            .available_bytes = found_bytes_,
            .is_complete = is_urgent_ || (sends_high_watermark_at_once_ && !noted_.empty())};
}

Task<bool> FollowerFetchSession::park(size_t /*missing_bytes*/, Instant deadline) {
    if (progress().is_complete) co_return false;
    const ResponseMemory::Reservation kept(memory_, found_bytes_);
    if (!held_.empty()) deadline = std::min(deadline, reader_.runtime().now() + kThrottleInterval);
    // Records that it keeps are not read again, so it reads whatever comes.
    set_missing(0);
    co_await FetchWaiter::park(deadline);
    due_.splice(held_);
    co_return needs_read();
}

Task<replication::FetchAnswer> FollowerFetchSession::read_entry(const Entry& entry,
                                                                size_t max_bytes,
                                                                bool at_least_one) {
    const auto& [key, position] = entry.partition;
    replication::Partition* const partition = partitions_.find(key);
    if (partition == nullptr) {
        const bool is_known = metadata_.image().topic(key.topic_id) != nullptr;
        co_return replication::FetchAnswer{.error = is_known ? ErrorCode::not_leader_or_follower
                                                             : ErrorCode::unknown_topic_id};
    }
    co_return co_await reader_.read_one(*partition, caller_, position, max_bytes, at_least_one);
}

Task<> FollowerFetchSession::read(size_t max_bytes, bool may_exceed) {
    const size_t limit = found_bytes_ + max_bytes;
    while (!due_.empty() && found_bytes_ < limit) {
        Entry& entry = *due_.pop_front().entry;
        auto reading = read_entry(entry, limit - found_bytes_, may_exceed && found_bytes_ == 0);
        replication::FetchAnswer result = co_await std::move(reading);
        if (result.has_other_word() || !result.records.empty()) {
            // Whole batches may never add up to min_bytes, so a backlog is not kept waiting.
            is_urgent_ = is_urgent_ || result.has_other_word() || result.has_more;
            found_bytes_ += result.records.size();
            put(entry, sent_);
            add_result(entry, std::move(result));
        } else if (entry.partition.position.from >= result.readable_end) {
            watch(entry, result);
        } else if (found_bytes_ == 0) {
            put(entry, held_);
        } else {
            // What the others left was too little for its first batch.
            is_urgent_ = true;
            put(entry, due_);
            co_return;
        }
    }
}

void FollowerFetchSession::watch(Entry& entry, const replication::FetchAnswer& result) {
    replication::Partition* const partition = partitions_.find(entry.partition.key);
    if (partition == nullptr ||
        !partition->watch(entry, view_after(caller_, entry.partition.position, result))) {
        put(entry, due_);
        return;
    }
    if (entry.sent_high_watermark != result.high_watermark ||
        entry.sent_log_start != result.log_start)
        put(entry, noted_);
    // DeleteRecords waits until the records are gone on the follower too.
    is_urgent_ = is_urgent_ || entry.sent_log_start < result.log_start;
}

void FollowerFetchSession::add_result(Entry& entry, replication::FetchAnswer result) {
    entry.sent_high_watermark = result.high_watermark;
    entry.sent_log_start = result.log_start;
    results_.push_back({entry.partition.key, std::move(result)});
}

void FollowerFetchSession::add_noted() {
    while (!noted_.empty()) {
        Entry& entry = *noted_.pop_front().entry;
        replication::Partition* const partition = partitions_.find(entry.partition.key);
        if (partition == nullptr) continue;
        add_result(entry, {.high_watermark = partition->high_watermark(),
                           .last_stable_offset = partition->log().last_stable_offset(),
                           .log_start = partition->log().log_start()});
    }
}

Task<> FollowerFetchSession::add_remaining() {
    std::set<PartitionKey> added;
    for (const auto& one : results_) added.insert(one.key);
    for (const auto& [key, entry] : entries_) {
        if (added.contains(key)) continue;
        replication::FetchAnswer result = co_await read_entry(*entry, 0, false);
        add_result(*entry, std::move(result));
    }
}

void FollowerFetchSessions::evict() {
    const Instant now = reader_.runtime().now();
    std::erase_if(slots_, [now](const auto& one) {
        return !one.second.session->is_busy() && now - one.second.used > kUnusedSessionTimeout;
    });
    while (slots_.size() >= kMaxFollowerSessions) {
        const auto oldest =
            std::ranges::min_element(slots_, {}, [](const auto& one) { return one.second.used; });
        services_.limits.reached(Limit::follower_fetch_sessions, kMaxFollowerSessions);
        oldest->second.session->call_off();
        slots_.erase(oldest);
    }
}

std::map<int32_t, FollowerFetchSessions::Slot>::iterator FollowerFetchSessions::open() {
    evict();
    Runtime& runtime = reader_.runtime();
    const auto shards = static_cast<int32_t>(reader_.router().count());
    const int32_t places = (std::numeric_limits<int32_t>::max() - kFirstId) / shards;
    auto place = static_cast<int32_t>(runtime.random() % static_cast<uint64_t>(places));
    const auto id = [&] {
        return kFirstId + place * shards + static_cast<int32_t>(runtime.shard().value());
    };
    while (slots_.contains(id())) place = (place + 1) % places;
    return slots_
        .emplace(id(), Slot{.session = std::make_shared<FollowerFetchSession>(services_, reader_,
                                                                              memory_)})
        .first;
}

Task<FollowerFetchResponse> FollowerFetchSessions::fetch(FollowerFetchRequest request) {
    isolation_.follower_heard(reader_.runtime().now());
    auto slot = slots_.find(request.session_id);
    if (request.epoch == 0) {
        if (slot != slots_.end()) {
            slot->second.session->call_off();
            slots_.erase(slot);
        }
        slot = open();
    } else if (slot == slots_.end()) {
        co_return FollowerFetchResponse{.error = ErrorCode::fetch_session_id_not_found};
    } else if (slot->second.next_epoch != request.epoch || slot->second.session->is_busy()) {
        co_return FollowerFetchResponse{.error = ErrorCode::invalid_fetch_session_epoch};
    } else {
        int32_t& next = slot->second.next_epoch;
        next = next == std::numeric_limits<int32_t>::max() ? 1 : next + 1;
    }
    slot->second.used = reader_.runtime().now();
    FollowerFetchResponse response{.session_id = slot->first};
    // A copy, because the slot may be evicted meanwhile.
    const std::shared_ptr<FollowerFetchSession> session = slot->second.session;
    response.partitions = co_await session->fetch(std::move(request));
    co_return response;
}

}  // namespace ottla::broker
