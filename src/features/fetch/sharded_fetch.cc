// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/sharded_fetch.h"

#include <algorithm>
#include <numeric>
#include <span>

#include "features/fetch/kept_watches.h"
#include "server/response_memory.h"

namespace ottla::server {

namespace {

/// About the default of message.max.bytes.
constexpr size_t kUsualMaxBatchBytes = 1024UZ * 1024;

}  // namespace

ShardedFetch::ShardedFetch(const Context& context,
                           broker::PartitionReader& reader,
                           broker::FetchCaller caller,
                           std::vector<Item> items,
                           Start start)
    : context_(context),
      reader_(reader),
      caller_(std::move(caller)),
      image_end_(context.image().end),
      items_(std::move(items)),
      needs_read_(start == Start::unknown),
      has_results_(start == Start::at_end) {
    CHECK(needs_read_ || (!items_.empty() && std::ranges::all_of(items_, &Item::is_readable)),
          "only a fetch without errors waits");
    if (KeptWatches* const kept = KeptWatches::of(context_.session))
        kept->reuse(caller_, image_end_, items_);
}

std::vector<size_t> ShardedFetch::wanted_by_shard(size_t max_bytes) const {
    std::vector<size_t> wanted(reader_.router().count());
    for (const Item& item : items_) {
        if (!item.is_readable || item.is_current) continue;
        size_t& bytes = wanted[owner_of(item).value()];
        bytes = std::max<size_t>(std::min(bytes + item.partition.position.max_bytes, max_bytes), 1);
    }
    return wanted;
}

size_t ShardedFetch::wanted_bytes(size_t max_bytes) const {
    const std::vector<size_t> wanted = wanted_by_shard(max_bytes);
    return std::max(std::reduce(wanted.begin(), wanted.end()), broker::ResponseMemory::kSmallRead);
}

bool ShardedFetch::discard() {
    if (caller_.is_follower()) return false;  // Its read was charged to the replication quota.
    for (Item& item : items_) {
        if (!item.result.records.empty()) item.is_current = false;
        item.result.records = Chain();
    }
    return true;
}

Task<> ShardedFetch::read_on_owners(ByOwner<broker::FetchPartition> wanted,
                                    std::vector<size_t> max_bytes_by_shard,
                                    bool may_exceed) {
    auto work = [caller = caller_, limits = std::span(max_bytes_by_shard), may_exceed](
                    broker::PartitionReader& there, std::vector<broker::FetchPartition> some) {
        const size_t max_bytes = limits[there.runtime().shard().value()];
        return there.read(caller, std::move(some), max_bytes, may_exceed);
    };
    auto reading = ask<replication::FetchAnswer>(context_, reader_, std::move(wanted), work);
    auto results = co_await std::move(reading);
    for (auto& [place, result] : results) items_[place.partition].result = std::move(result);
}

/// After a read in which no shard could exceed its limit: the first partition with records gets a batch.
Task<> ShardedFetch::read_first_batch() {
    const auto first = std::ranges::find_if(items_, [](const Item& item) {
        return item.is_readable && !item.result.has_other_word() && !item.result.remote_wait &&
               item.partition.position.from < item.result.readable_end;
    });
    if (first == items_.end() || !first->result.records.empty()) co_return;
    ByOwner<broker::FetchPartition> wanted;
    wanted.add(owner_of(*first), first->partition,
               {.partition = static_cast<size_t>(first - items_.begin())});
    std::vector<size_t> limits(reader_.router().count(), 1);
    co_await read_on_owners(std::move(wanted), std::move(limits), /*may_exceed=*/true);
}

// The shards read at the same time, so they divide the reserved memory.
// What they found together is held against it afterwards, in the
// order of the items: the first batch always goes, and later partitions wait for the next fetch.
Task<> ShardedFetch::read(size_t max_bytes, bool may_exceed) {
    if (max_bytes < broker::ShardWatch::kMaxReportedBytes) reported_.clear();
    for (auto& [index, result] : std::exchange(reported_, {})) {
        items_[index].result = std::move(result);
        items_[index].is_current = true;
    }
    ByOwner<broker::FetchPartition> wanted;
    for (size_t i = 0; i < items_.size(); ++i) {
        const Item& item = items_[i];
        if (item.is_readable && !item.is_current)
            wanted.add(owner_of(item), item.partition, {.partition = i});
    }
    std::vector<size_t> limits = wanted_by_shard(max_bytes);
    const size_t together = std::reduce(limits.begin(), limits.end());
    const size_t shards = limits.size() - static_cast<size_t>(std::ranges::count(limits, 0UZ));
    for (size_t& limit : limits) {
        const size_t share =
            together > reserved_bytes_ ? limit * reserved_bytes_ / together : max_bytes;
        limit = std::min(std::max(share, broker::ResponseMemory::kSmallRead), max_bytes);
    }
    const bool all_may_exceed =
        shards <= 1 || caller_.is_follower() || reserved_bytes_ / shards >= kUsualMaxBatchBytes;
    co_await read_on_owners(std::move(wanted), std::move(limits), may_exceed && all_may_exceed);
    if (may_exceed && !all_may_exceed) co_await read_first_batch();
    size_t total = 0;
    for (Item& item : items_) {
        const size_t limit = std::min<size_t>(item.partition.position.max_bytes,
                                              max_bytes - std::min(total, max_bytes));
        if (total != 0 && item.result.records.size() > limit) {
            item.result.records = Chain();
            item.result.has_more = true;
        }
        total += item.result.records.size();
    }
    needs_read_ = false;
    has_results_ = true;
}

bool ShardedFetch::has_more(const Item& item) const {
    const broker::FetchPosition& position = item.partition.position;
    // A throttled follower is given nothing although there are records.
    return item.result.has_more ||
           (!caller_.is_follower() && item.is_readable && item.result.records.empty() &&
            position.max_bytes > 0 && !item.is_current && position.from < item.result.readable_end);
}

broker::FetchProgress ShardedFetch::progress() const {
    broker::FetchProgress progress{.is_complete = items_.empty()};
    bool all_have_more = true;
    for (const Item& item : items_) {
        const bool more = has_more(item);
        const size_t bytes = item.result.records.size();
        progress.found_bytes += bytes;
        // Only whole batches are returned, and those rarely add up to a limit exactly. So a partition that
        // has more counts with its limit, as it does in Kafka.
        progress.available_bytes +=
            std::max<size_t>(bytes, more ? item.partition.position.max_bytes : 0);
        progress.is_complete = progress.is_complete || item.result.has_other_word();
        progress.has_backlog = progress.has_backlog || (more && !item.result.remote_wait);
        all_have_more = all_have_more && more;
        if (item.result.remote_wait) progress.remote_wait = item.result.remote_wait;
    }
    if (progress.found_bytes == 0) progress.available_bytes = 0;
    if (progress.found_bytes != 0 && all_have_more) progress.is_complete = true;
    return progress;
}

Watched ShardedFetch::watched() const {
    Watched watched;
    watched.expect_per_owner(items_.size() / reader_.router().count());
    for (size_t i = 0; i < items_.size(); ++i) {
        const Item& item = items_[i];
        broker::WatchedPartition one{item.partition, {}};
        if (has_results_)
            one.seen = broker::view_after(caller_, item.partition.position, item.result);
        watched.add(owner_of(item), one, {.partition = i});
    }
    return watched;
}

Task<bool> ShardedFetch::park(size_t missing_bytes, Instant deadline) {
    has_parked_ = true;
    bool had_records = false;
    for (Item& item : items_) {
        had_records = had_records || !item.result.records.empty();
        item.result.records = Chain();  // They are read again after the wait.
    }
    ShardWatches watches(reader_);
    // A follower's read is also its report.
    const bool reads_all = had_records || caller_.is_follower();
    // Otherwise the shards that have not reported may have records that count towards min_bytes.
    const bool takes_first_update = missing_bytes <= 1 && !reads_all;
    const broker::WatchOptions options{missing_bytes, deadline, takes_first_update};
    Session& session = context_.session;
    if (!session.kept_watches) session.kept_watches = std::make_unique<KeptWatches>(reader_);
    KeptWatches& kept = *KeptWatches::of(session);
    kept.hand_over(watches, options);
    watches.arm(caller_, watched(), options);
    co_await wait_for_report(watches, deadline);
    if (takes_first_update && watches.has_update()) {
        co_await watches.confirm();
    } else {
        co_await watches.disarm();
    }
    const size_t first_views = take_reports(watches, reads_all);
    was_at_end_ = has_results_ ? !had_records : first_views == items_.size();
    has_results_ = true;
    const bool has_changed = watches.has_update() || had_records;
    const bool is_early = watches.has_ended_before(deadline) && !session.is_gone;
    kept.keep(caller_, image_end_, watches.release(), items_);
    // No watch is kept in that case, so the second wait lasts until the deadline.
    if (is_early && !has_changed) co_return co_await park(missing_bytes, deadline);
    co_return has_changed;
}

Task<> ShardedFetch::wait_for_report(ShardWatches& watches, Instant deadline) {
    while (watches.is_armed() && !watches.has_update() && !watches.has_ended_before(deadline) &&
           !context_.session.is_gone) {
        auto report = watches.wait();
        auto gone = context_.session.gone.wait();
        (void)co_await when_any(report, gone);
    }
}

size_t ShardedFetch::take_reports(const ShardWatches& watches, bool reads_all) {
    size_t first_views = 0;
    for (const auto& [watch, places] : watches.shards()) {
        auto views = watch->take_first_views();
        auto results = watch->take_results();
        if (!views.empty() || items_[places.front().partition].is_current)
            first_views += places.size();
        if (!results.empty()) context_.session.affinity.note_call(watch->owner());
        for (size_t i = 0; i < places.size(); ++i) {
            const size_t index = places[i].partition;
            if (!views.empty()) items_[index].result = std::move(views[i]);
            if (!results.empty()) reported_.emplace_back(index, std::move(results[i]));
            items_[index].is_current = !reads_all && !watch->has_update();
        }
    }
    return first_views;
}

}  // namespace ottla::server
