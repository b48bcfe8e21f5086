// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/read/range_cache.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/backoff.h"

namespace ottla::tiering {

namespace {

constexpr size_t kMinDownloadBytes = 256UZ * 1024;
constexpr size_t kMaxDownloadBytes = 4UZ * 1024 * 1024;
/// Bounds the number of ranges and requests.
constexpr size_t kMinRangeCharge = 64UZ * 1024;
/// What was downloaded and not read yet is not evicted until its reader has been away for this long.
constexpr Duration kReadAheadHold = std::chrono::seconds(20);
constexpr Duration kWaitingReaderHold = std::chrono::minutes(1);
constexpr Duration kRangeIdleTimeout = std::chrono::seconds(30);

}  // namespace

struct RangeCache::Range {
    explicit Range(Runtime& runtime) : filled(runtime) {}
    [[nodiscard]] uint64_t end() const { return key.second + size; }

    Key key;
    size_t size = 0;
    size_t charge = 0;
    /// Empty during the download.
    std::optional<Result<Buffer>> bytes;
    Event filled;
    Instant used_at;
    Instant held_until;
    bool is_listed = true;  ///< in `ranges_`
    std::list<std::shared_ptr<Range>>::iterator place;
};

RangeCache::RangeCache(const TieringContext& context, size_t capacity)
    : context_(context),
      capacity_(capacity),
      max_range_bytes_(std::clamp(capacity / 12, kMinDownloadBytes, kMaxDownloadBytes)),
      waiting_(context.runtime, 1),
      released_(context.runtime) {}

std::shared_ptr<RangeCache::Range> RangeCache::find(const Uuid& segment, uint64_t position) const {
    const auto after = ranges_.upper_bound({segment, position});
    if (after == ranges_.begin()) return nullptr;
    const std::shared_ptr<Range>& range = std::prev(after)->second;
    return range->key.first == segment && position < range->end() ? range : nullptr;
}

void RangeCache::remove(Range& range) {
    if (!std::exchange(range.is_listed, false)) return;
    range.used_at = range.held_until = Instant();
    by_use_.splice(by_use_.begin(), by_use_, range.place);
    ranges_.erase(range.key);
}

/// It also frees what is idle.
bool RangeCache::evict_for(size_t bytes, size_t max_held_bytes) {
    size_t held_bytes = 0;
    const Instant now = context_.runtime.now();
    for (auto at = by_use_.begin(); at != by_use_.end();) {
        const Range& range = **at;
        if (used_ + bytes <= capacity_ && range.is_listed &&
            now - range.used_at < kRangeIdleTimeout)
            break;
        const bool has_reader = at->use_count() > (range.is_listed ? 2 : 1);
        const bool is_held =
            !has_reader && range.held_until > now && held_bytes + range.charge <= max_held_bytes;
        if (is_held) held_bytes += range.charge;
        if (has_reader || is_held) {
            ++at;
            continue;
        }
        used_ -= range.charge;
        if (range.is_listed) ranges_.erase(range.key);
        at = by_use_.erase(at);
    }
    context_.status.cache_bytes.set(static_cast<int64_t>(used_));
    return used_ + bytes <= capacity_;
}

void RangeCache::drop_idle() {
    evict_for(0);
    const Instant now = context_.runtime.now();
    std::erase_if(readers_, [now](const auto& one) { return now - one.second > kReadAheadHold; });
}

size_t RangeCache::share_bytes() const {
    return std::max(capacity_ / 2 / std::max<size_t>(readers_.size(), 1), kMinRangeCharge);
}

std::shared_ptr<RangeCache::Range> RangeCache::try_download(const RemoteSourcePtr& source,
                                                            uint64_t position,
                                                            size_t length,
                                                            size_t spare_bytes) {
    const size_t chunk = source->chunk_bytes();
    const uint64_t end =
        std::min<uint64_t>((position + length + chunk - 1) / chunk * chunk, source->segment().size);
    position -= position % chunk;
    // A compressed range is in memory twice for a while.
    const size_t charge = std::max<size_t>((end - position) * (chunk > 1 ? 2 : 1), kMinRangeCharge);
    const size_t max_held_bytes =
        spare_bytes > 0 ? SIZE_MAX : capacity_ - std::clamp(charge, capacity_ / 4, capacity_);
    if (!evict_for(charge + spare_bytes, max_held_bytes) && (used_ > 0 || spare_bytes > 0))
        return nullptr;
    auto range = std::make_shared<Range>(context_.runtime);
    range->key = {source->segment().id, position};
    range->size = end - position;
    range->charge = charge;
    range->used_at = context_.runtime.now();
    range->place = by_use_.insert(by_use_.end(), range);
    if (const auto shorter = ranges_.find(range->key); shorter != ranges_.end())
        remove(*shorter->second);
    ranges_.emplace(range->key, range);
    used_ += charge;
    context_.status.cache_bytes.set(static_cast<int64_t>(used_));
    context_.background.spawn(fill(source, range));
    return range;
}

Task<> RangeCache::fill(RemoteSourcePtr source, std::shared_ptr<Range> range) {
    range->bytes = co_await source->read(range->key.second, range->size, nullptr);
    if (range->is_listed) range->held_until = context_.runtime.now() + kReadAheadHold;
    if (!*range->bytes) remove(*range);
    range->filled.notify_all();
    released_.notify_all();
}

std::optional<RangeCache::Bytes> RangeCache::try_complete(const RemoteSourcePtr& source,
                                                          uint64_t position,
                                                          size_t min_bytes,
                                                          size_t max_bytes) {
    auto [found, end] = collect(source->segment().id, position, min_bytes, max_bytes);
    if (end >= position + min_bytes) return std::move(found);
    const size_t usual =
        std::min(share_bytes(), std::clamp(max_bytes, kMinDownloadBytes, max_range_bytes_));
    size_t max_charge = 2 * (std::max(min_bytes, usual) + source->chunk_bytes());
    for (const std::shared_ptr<Range>& range : found.ranges) max_charge += range->charge;
    // The beginning of a large batch must not take the memory for its rest.
    if (max_charge > capacity_) {
        release(std::exchange(found, {}), end);
        end = position;
    }
    found.ranges.push_back(
        try_download(source, end, std::max<size_t>(position + min_bytes - end, usual), 0));
    if (!found.ranges.back()) return std::nullopt;
    return std::move(found);
}

Task<Result<RangeCache::Bytes>> RangeCache::download(RemoteSourcePtr source,
                                                     uint64_t position,
                                                     size_t min_bytes,
                                                     size_t max_bytes) {
    // Holds also end by time.
    Backoff backoff(context_.runtime, {kFailoverBackoff.first, std::chrono::milliseconds(20)});
    CO_TRY_STATUS(co_await waiting_.take(1));
    full_since_ = context_.runtime.now();
    std::optional<Bytes> found;
    while (!found && !context_.background.is_stopped()) {
        found = try_complete(source, position, min_bytes, max_bytes);
        if (!found)
            (void)co_await context_.background.wait(released_,
                                                    context_.runtime.now() + backoff.next());
    }
    full_since_ = kNever;
    waiting_.give_back(1);
    if (!found) co_return fail(ErrorCode::cancelled);
    co_return *std::move(found);
}

std::pair<RangeCache::Bytes, uint64_t> RangeCache::collect(const Uuid& segment,
                                                           uint64_t position,
                                                           size_t min_bytes,
                                                           size_t max_bytes) const {
    Bytes found;
    uint64_t end = position;
    while (end < position + max_bytes) {
        std::shared_ptr<Range> range = find(segment, end);
        if (!range || (!range->bytes && end >= position + min_bytes)) break;
        end = range->end();
        found.ranges.push_back(std::move(range));
    }
    return {std::move(found), end};
}

Task<Result<RangeCache::Bytes>> RangeCache::read(RemoteSourcePtr source,
                                                 uint64_t position,
                                                 size_t min_bytes,
                                                 size_t max_bytes) {
    CHECK(0 < min_bytes && min_bytes <= max_bytes && position + min_bytes <= source->segment().size,
          "the segment has the bytes");
    CO_TRY_STATUS(co_await source->load_layout());
    auto [found, end] = collect(source->segment().id, position, min_bytes, max_bytes);
    if (end < position + min_bytes) {
        for (const std::shared_ptr<Range>& range : found.ranges)
            range->held_until = context_.runtime.now() + kWaitingReaderHold;
        found = {};
        CO_TRY(found, co_await download(source, position, min_bytes, max_bytes));
    }
    for (const std::shared_ptr<Range>& range : found.ranges) {
        while (!range->bytes)
            CO_TRY_STATUS(co_await context_.background.wait(range->filled, kNever));
        CO_TRY(const Buffer bytes, *range->bytes);
        const size_t skipped = position + found.bytes.size() - range->key.second;
        found.bytes.append(
            bytes.slice(skipped, std::min(bytes.size() - skipped, max_bytes - found.bytes.size())));
        range->used_at = context_.runtime.now();
        by_use_.splice(by_use_.end(), by_use_, range->place);
    }
    co_return found;
}

bool RangeCache::read_ahead(const RemoteSourcePtr& source,
                            uint64_t position,
                            uint64_t end,
                            size_t range_bytes) {
    CHECK(end <= source->segment().size, "read-ahead stays inside its segment");
    if (waiting_.free() == 0 || share_bytes() < 2 * kMinDownloadBytes) return false;
    while (position < end) {
        std::shared_ptr<Range> range = find(source->segment().id, position);
        if (!range)
            range = try_download(source, position,
                                 std::clamp(range_bytes, kMinDownloadBytes, max_range_bytes_),
                                 capacity_ / 4);
        if (!range || !range->is_listed) return false;
        range->held_until = context_.runtime.now() + kReadAheadHold;
        position = range->end();
    }
    return true;
}

void RangeCache::release(Bytes bytes, uint64_t position) {
    for (const std::shared_ptr<Range>& range : bytes.ranges) {
        const bool is_needed = range->is_listed && position < range->end();
        range->held_until = is_needed ? context_.runtime.now() + kReadAheadHold : Instant();
    }
    bytes.ranges.clear();
    released_.notify_all();
}

void RangeCache::discard(const Bytes& bytes) {
    for (const std::shared_ptr<Range>& range : bytes.ranges) remove(*range);
}

}  // namespace ottla::tiering
