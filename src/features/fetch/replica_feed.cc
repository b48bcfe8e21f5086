// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/replica_feed.h"

#include <algorithm>
#include <limits>
#include <set>

#include "config/node_facts.h"
#include "features/followers/replica_status.h"
#include "server/connection_memory.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "shard/shard_router.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;
using replication::FetchAnswer;

/// Of one shard. Followers have one for each of their shards; who opens more lets the older ones go.
constexpr size_t kMostFeeds = 256;
constexpr Duration kUnused = 2min;
/// A follower that waits longer is answered with nothing, and asks again.
constexpr Duration kLongestWait = 5s;
/// Between two looks at partitions that are throttled.
constexpr Duration kHeld = 100ms;

}  // namespace

ReplicaFeed::ReplicaFeed(const Services& services,
                         ConnectionMemory& memory,
                         ReplicaStatus& replicas)
    : services_(services),
      memory_(memory),
      replicas_(replicas),
      is_read_there_(services.node.settings.is_set("replica.selector.class")),
      changed_(services.ports.runtime) {}
ReplicaFeed::~ReplicaFeed() = default;

void ReplicaFeed::put(Entry& entry, LinkList<Place>& where) {
    entry.place.unlink();
    where.push_back(entry.place);
}

void ReplicaFeed::gained(replication::FetchWatch& watch, size_t) { stirred(watch); }

void ReplicaFeed::stirred(replication::FetchWatch& watch) {
    watch.unlink();
    put(static_cast<Entry&>(watch), due_);
    changed_.notify_all();
}

void ReplicaFeed::high_watermark_moved(replication::FetchWatch& watch) {
    auto& entry = static_cast<Entry&>(watch);
    if (!entry.place.is_linked()) noted_.push_back(entry.place);
    if (is_read_there_) changed_.notify_all();
}

void ReplicaFeed::wake() {
    is_woken_ = is_busy_;
    changed_.notify_all();
}

void ReplicaFeed::change(FeedAsk& ask) {
    // What it neither reports nor forgets did not reach it.
    due_.splice(sent_);
    due_.splice(held_);
    for (FeedAsk::Wish& wish : ask.wishes) {
        auto& entry = entries_[wish.key];
        if (!entry) entry = std::make_unique<Entry>();
        entry->unlink();
        entry->waiter = this;
        entry->key = wish.key;
        entry->place.entry = entry.get();
        entry->ask = std::move(wish.ask);
        entry->told_log_start = entry->ask.replica_log_start;
        put(*entry, due_);
    }
    for (const PartitionKey& key : ask.forgotten) entries_.erase(key);
}

Task<std::vector<FeedAnswer>> ReplicaFeed::fetch(FeedAsk ask) {
    is_busy_ = true;
    change(ask);
    const Instant deadline = services_.ports.runtime.now() + std::min(ask.patience, kLongestWait);
    ask.max_bytes = std::max<size_t>(ask.max_bytes, 1);
    const size_t enough = std::clamp<size_t>(ask.min_bytes, 1, ask.max_bytes);
    Found found;
    ResponseMemory& memory = memory_.responses(RequestClass::replication);
    while (true) {
        if (!due_.empty()) {
            auto reserving =
                memory.reserve(ask.max_bytes - found.bytes, deadline, &is_woken_, &changed_);
            const auto reservation = co_await std::move(reserving);
            if (!reservation) break;
            co_await read_due(found.bytes + reservation->bytes(), found);
        }
        const bool is_done =
            found.is_urgent || found.bytes >= enough || (is_read_there_ && !noted_.empty());
        if (is_done || is_woken_ || services_.ports.runtime.now() >= deadline) break;
        if (!due_.empty()) continue;
        const ResponseMemory::Reservation kept(memory, found.bytes);
        co_await wait(deadline);
    }
    tell_noted(found);
    if (ask.epoch == 0) co_await tell_others(found);
    is_woken_ = false;
    is_busy_ = false;
    co_return std::move(found.answers);
}

Task<> ReplicaFeed::wait(Instant deadline) {
    if (!held_.empty()) deadline = std::min(deadline, services_.ports.runtime.now() + kHeld);
    auto news = changed_.wait();
    auto late = services_.ports.runtime.sleep_until(deadline);
    (void)co_await when_any(news, late);
    due_.splice(held_);
}

Task<FetchAnswer> ReplicaFeed::read(const Entry& entry, size_t max_bytes, bool at_least_one) {
    replication::Partition* const partition = services_.partitions.find(entry.key);
    if (partition == nullptr) {
        const bool is_known = services_.metadata.image().topic(entry.key.topic_id) != nullptr;
        co_return FetchAnswer{.error = is_known ? ErrorCode::not_leader_or_follower
                                                : ErrorCode::unknown_topic_id};
    }
    replication::FetchAsk ask = entry.ask;
    ask.max_bytes = std::min(ask.max_bytes, max_bytes);
    ask.at_least_one = at_least_one;
    auto reading = replicas_.read(*partition, std::move(ask));
    co_return co_await std::move(reading);
}

Task<> ReplicaFeed::read_due(size_t max_bytes, Found& found) {
    while (!due_.empty() && found.bytes < max_bytes) {
        Entry& entry = *due_.pop_front().entry;
        auto reading = read(entry, max_bytes - found.bytes, found.bytes == 0);
        FetchAnswer answer = co_await std::move(reading);
        const bool is_word = answer.has_other_word();
        if (is_word || !answer.records.empty()) {
            // Whole batches may never add up to min_bytes, so a backlog is not kept waiting.
            found.is_urgent = found.is_urgent || is_word || answer.has_more;
            found.bytes += answer.records.size();
            entry.told_high_watermark = answer.high_watermark;
            entry.told_log_start = answer.log_start;
            put(entry, sent_);
            found.answers.push_back({entry.key, std::move(answer)});
            continue;
        }
        if (entry.ask.from < answer.readable_end) {
            // What others had left was too little for its first batch; or it is throttled.
            found.is_urgent = found.bytes > 0;
            put(entry, found.is_urgent ? due_ : held_);
            if (found.is_urgent) co_return;
            continue;
        }
        const auto seen = replication::FetchView::after(entry.ask, answer);
        replication::Partition* const still = services_.partitions.find(entry.key);
        if (still == nullptr || !still->watch(entry, seen)) {
            put(entry, due_);
            continue;
        }
        const bool is_news = entry.told_high_watermark != answer.high_watermark ||
                             entry.told_log_start != answer.log_start;
        if (is_news) put(entry, noted_);
        // Who deletes records waits until they are gone there, too.
        found.is_urgent = found.is_urgent || entry.told_log_start < answer.log_start;
    }
}

void ReplicaFeed::tell_noted(Found& found) {
    while (!noted_.empty()) {
        Entry& entry = *noted_.pop_front().entry;
        replication::Partition* const partition = services_.partitions.find(entry.key);
        if (partition == nullptr) continue;
        FetchAnswer answer;
        answer.high_watermark = entry.told_high_watermark = partition->high_watermark();
        answer.last_stable_offset = partition->log().last_stable_offset();
        answer.log_start = entry.told_log_start = partition->log().log_start();
        found.answers.push_back({entry.key, std::move(answer)});
    }
}

Task<> ReplicaFeed::tell_others(Found& found) {
    std::set<PartitionKey> told;
    for (const FeedAnswer& one : found.answers) told.insert(one.key);
    for (const auto& [key, entry] : entries_) {
        if (told.contains(key)) continue;
        auto looking = read(*entry, 0, false);
        FetchAnswer answer = co_await std::move(looking);
        entry->told_high_watermark = answer.high_watermark;
        entry->told_log_start = answer.log_start;
        found.answers.push_back({key, std::move(answer)});
    }
}

void ReplicaFeeds::make_room() {
    const Instant now = services_.ports.runtime.now();
    std::erase_if(feeds_, [now](const auto& one) {
        return !one.second.feed->is_busy() && now - one.second.used > kUnused;
    });
    while (feeds_.size() >= kMostFeeds) {
        const auto oldest =
            std::ranges::min_element(feeds_, {}, [](const auto& one) { return one.second.used; });
        services_.limits.reached(Limit::follower_fetch_sessions, kMostFeeds);
        oldest->second.feed->wake();
        feeds_.erase(oldest);
    }
}

std::map<int32_t, ReplicaFeeds::Known>::iterator ReplicaFeeds::open() {
    make_room();
    const auto shards = static_cast<int32_t>(services_.router.count());
    const int32_t places = (std::numeric_limits<int32_t>::max() - kFirstId) / shards;
    auto place =
        static_cast<int32_t>(services_.ports.runtime.random() % static_cast<uint64_t>(places));
    const auto id = [&] {
        return kFirstId + place * shards +
               static_cast<int32_t>(services_.ports.runtime.shard().value());
    };
    while (feeds_.contains(id())) place = (place + 1) % places;
    return feeds_
        .emplace(id(), Known{.feed = std::make_shared<ReplicaFeed>(services_, memory_, replicas_)})
        .first;
}

Task<FeedAnswers> ReplicaFeeds::fetch(FeedAsk ask) {
    replicas_.isolation().follower_heard(services_.ports.runtime.now());
    auto known = feeds_.find(ask.session_id);
    if (ask.epoch == 0) {
        if (known != feeds_.end()) {
            known->second.feed->wake();
            feeds_.erase(known);
        }
        known = open();
    } else if (known == feeds_.end()) {
        co_return FeedAnswers{.error = ErrorCode::fetch_session_id_not_found};
    } else if (known->second.next_epoch != ask.epoch || known->second.feed->is_busy()) {
        co_return FeedAnswers{.error = ErrorCode::invalid_fetch_session_epoch};
    } else {
        int32_t& next = known->second.next_epoch;
        next = next == std::numeric_limits<int32_t>::max() ? 1 : next + 1;
    }
    known->second.used = services_.ports.runtime.now();
    known->second.ticket = ask.ticket;
    const int32_t id = known->first;
    const std::shared_ptr<ReplicaFeed> feed = known->second.feed;  // It may be let go of meanwhile.
    auto fetching = feed->fetch(std::move(ask));
    std::vector<FeedAnswer> answers = co_await std::move(fetching);
    co_return FeedAnswers{ErrorCode::none, id, std::move(answers)};
}

void ReplicaFeeds::wake(uint64_t ticket) {
    for (auto& [id, known] : feeds_) {
        if (known.ticket == ticket) known.feed->wake();
    }
}

}  // namespace ottla::broker
