// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/kept_watches.h"

#include <algorithm>
#include <utility>

namespace ottla::server {

namespace {

/// Bounds what a connection holds between two fetches.
constexpr size_t kMaxKeptPartitions = 512;
/// Bounds the delay of what no watch reports, such as a log start offset that retention has moved.
constexpr Duration kMaxKeptTime = std::chrono::seconds(10);

struct OwnMessage final : Message {
    explicit OwnMessage(Runtime& runtime) : arrived(runtime) {}
    void run(Runtime& /*here*/) override { arrived.notify_all(); }
    Event arrived;
};

bool is_same_consumer(const broker::FetchCaller& one, const broker::FetchCaller& other) {
    const bool is_same_rack =
        one.rack && other.rack ? *one.rack == *other.rack : one.rack == other.rack;
    return one.replica == other.replica && one.committed == other.committed &&
           one.from_any == other.from_any && is_same_rack;
}

bool is_at_end(const ShardedFetch::Item& item) {
    return !item.result.has_other_word() && !item.result.remote_wait &&
           item.partition.position.from == item.result.readable_end;
}

}  // namespace

Task<> KeptWatches::catch_up() {
    Runtime& runtime = reader_.runtime();
    const auto is_remote = [&runtime](const Kept& kept) {
        return kept.shard.watch->is_quiet() && kept.shard.watch->owner() != runtime.shard();
    };
    if (std::ranges::none_of(kept_, is_remote)) co_return;
    OwnMessage last(runtime);
    runtime.submit(runtime.shard(), last);
    (void)co_await last.arrived.wait();
}

bool KeptWatches::find_places(Kept& kept,
                              std::vector<size_t> own,
                              std::span<const ShardedFetch::Item> items) {
    if (own.size() != kept.partitions.size()) return false;
    // Clients and sessions reorder partitions from fetch to fetch.
    const auto key_of = [items](size_t index) { return items[index].partition.key; };
    std::ranges::sort(own, {}, key_of);
    for (size_t i = 0; i < kept.partitions.size(); ++i) {
        const Seen& seen = kept.partitions[i];
        const auto found = std::ranges::lower_bound(own, seen.partition.key, {}, key_of);
        if (found == own.end() || items[*found].partition != seen.partition) return false;
        // State from a fetch session lacks this offset. It is enough only for a client that has been told the rest.
        const replication::FetchAnswer& told = items[*found].result;
        const bool is_told =
            told.high_watermark == seen.high_watermark && told.log_start == seen.log_start;
        if (seen.last_stable_offset == kNoOffset && !is_told) return false;
        kept.shard.places[i].partition = *found;
        own.erase(found);
    }
    return true;
}

void KeptWatches::reuse(const broker::FetchCaller& caller,
                        Offset image_end,
                        std::span<ShardedFetch::Item> items) {
    if (kept_.empty()) return;
    const bool is_same = image_end == image_end_ && is_same_consumer(caller, caller_);
    std::vector<std::vector<size_t>> by_owner(reader_.router().count());
    for (size_t i = 0; i < items.size(); ++i) {
        if (items[i].is_readable)
            by_owner[reader_.router().owner_of(items[i].partition.key).value()].push_back(i);
    }
    for (Kept& kept : std::exchange(kept_, {})) {
        broker::ShardWatch& watch = *kept.shard.watch;
        if (!is_same || !watch.is_quiet() ||
            !find_places(kept, std::move(by_owner[watch.owner().value()]), items)) {
            watch.abandon();
            continue;
        }
        for (size_t i = 0; i < kept.partitions.size(); ++i) {
            const Seen& seen = kept.partitions[i];
            ShardedFetch::Item& item = items[kept.shard.places[i].partition];
            item.result.high_watermark = seen.high_watermark;
            item.result.last_stable_offset = seen.last_stable_offset;
            item.result.log_start = seen.log_start;
            item.result.readable_end = seen.partition.position.from;
            item.is_current = true;
        }
        kept_.push_back(std::move(kept));
    }
}

void KeptWatches::hand_over(ShardWatches& watches, const broker::WatchOptions& options) {
    for (Kept& kept : std::exchange(kept_, {})) {
        if (options.may_read && kept.shard.watch->deadline() <= options.deadline) {
            watches.adopt(std::move(kept.shard));
        } else {
            kept.shard.watch->abandon();
        }
    }
}

void KeptWatches::keep(const broker::FetchCaller& caller,
                       Offset image_end,
                       std::vector<ShardWatches::Shard> shards,
                       std::span<const ShardedFetch::Item> items) {
    CHECK(kept_.empty(), "the earlier watches were handed over");
    caller_ = caller;
    image_end_ = image_end;
    const Instant latest = reader_.runtime().now() + kMaxKeptTime;
    const auto is_read = [items](const Place& place) { return is_at_end(items[place.partition]); };
    size_t count = 0;
    for (ShardWatches::Shard& shard : shards) {
        if (!shard.watch->is_quiet() || shard.watch->deadline() > latest ||
            count + shard.places.size() > kMaxKeptPartitions ||
            !std::ranges::all_of(shard.places, is_read)) {
            shard.watch->abandon();
            continue;
        }
        count += shard.places.size();
        shard.watch->report_to(unheard_);
        std::vector<Seen> partitions;
        partitions.reserve(shard.places.size());
        for (const Place& place : shard.places) {
            const ShardedFetch::Item& item = items[place.partition];
            partitions.push_back({item.partition, item.result.high_watermark,
                                  item.result.last_stable_offset, item.result.log_start});
        }
        kept_.push_back({std::move(shard), std::move(partitions)});
    }
}

Task<> KeptWatches::end() {
    ShardWatches watches(reader_);
    for (Kept& kept : std::exchange(kept_, {})) watches.adopt(std::move(kept.shard));
    co_await watches.disarm();
}

}  // namespace ottla::server
