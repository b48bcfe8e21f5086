// SPDX-License-Identifier: Apache-2.0
// Who waits on one partition.
//
//   OffsetWaiters   "when this end reaches x": acks=all and acks=1 produce. The op lives in the
//                   awaiting frame; release() completes every waiter at or below the new end
//   FetchWatch      one partition of a parked fetch; FetchWaiter is that fetch on one shard: it
//                   wakes when the watched partitions gained `missing` bytes together, or when one
//                   changed in a way that the reader must see (leadership, deletion, failure)
//
// What a partition gains depends on who waits: a watch names the end up to which its fetch may read,
// and hears of no other. A follower wakes with an append, a consumer once that is committed, and one
// that reads only committed transactions once theirs has ended.
//
// Everything is intrusive: waiting allocates nothing but the array of watches. Belongs to one
// shard.
#pragma once

#include <array>
#include <memory>
#include <vector>

#include "ottla/sync.h"

namespace ottla::replication {

class OffsetWaiters final : public OpOwner {
public:
    explicit OffsetWaiters(Runtime& runtime) : runtime_(runtime) {}

    class WaitOp final : public Awaitable<WaitOp> {
    public:
        WaitOp(OffsetWaiters& waiters, Offset end) : waiters_(waiters), end_(end) {}
        void start();
        Status result() const { return status(); }

    private:
        friend class OffsetWaiters;
        OffsetWaiters& waiters_;
        Offset end_;
    };

    /// Completes once the end is at or beyond `end`; at once if it is.
    WaitOp wait(Offset end) { return {*this, end}; }
    /// The end is here now. It may only go back together with fail().
    void release(Offset end);
    /// Everybody who waits is told; `end` is where a new log starts.
    void fail(const Error& why, Offset end);
    [[nodiscard]] bool has_reached(Offset end) const { return end <= end_; }
    [[nodiscard]] bool empty() const { return ops_.empty(); }
    void cancel(Op& op) noexcept override;

private:
    Runtime& runtime_;
    Offset end_{0};
    OpList ops_;
};

/// Records when a partition's end reached an offset, and wakes nobody.
struct OffsetStamp : Link {
    Offset end;
    Instant reached_at = kNever;
};

/// The end of a partition up to which a fetch reads.
enum class FetchIsolation : uint8_t {
    log_end,             ///< followers
    high_watermark,      ///< consumers
    last_stable_offset,  ///< consumers with isolation.level=read_committed
};
inline constexpr size_t kFetchIsolations = 3;

struct FetchWatch;

/// Hears of one partition after the other; told in the middle of other work. It may unlink the watch.
class EndListener {
public:
    /// That end moved over so many bytes.
    virtual void gained(FetchWatch& watch, size_t bytes) = 0;
    /// Something else happened that the reader must see.
    virtual void stirred(FetchWatch& watch) = 0;
    /// Told to followers only, who read further than that.
    virtual void high_watermark_moved(FetchWatch& /*watch*/) {}

protected:
    ~EndListener() = default;
};

struct FetchWatch : Link {
    EndListener* waiter = nullptr;
    FetchIsolation isolation = FetchIsolation::high_watermark;
};

class FetchWaiter : public EndListener {
public:
    explicit FetchWaiter(Runtime& runtime) : runtime_(runtime), wake_(runtime) {}
    virtual ~FetchWaiter() = default;

    void gained(FetchWatch& watch, size_t bytes) override;
    void stirred(FetchWatch& /*watch*/) override { stir(); }
    /// More may be here, or something else happened.
    void stir();
    /// Its fetch waits no longer, and that is no news.
    void call_off();
    [[nodiscard]] bool is_due() const { return due_ || is_called_off_; }
    /// Anything at all happened, also if it is not worth an answer yet.
    [[nodiscard]] bool has_news() const { return news_; }
    /// It is due again only when the partitions have gained so much from now on, or are stirred.
    void set_missing(size_t bytes);
    /// Returns when it is due, or at the deadline.
    Task<> park(Instant deadline);

    /// For other waits of the same fetch: the event is notified when it is called off.
    [[nodiscard]] const bool& is_called_off() const { return is_called_off_; }
    [[nodiscard]] Event& wake_event() { return wake_; }
    /// For a waiter that serves one fetch after the other.
    void reuse() { is_called_off_ = false; }

private:
    Runtime& runtime_;
    Event wake_;
    size_t missing_ = 1;
    bool news_ = false;
    bool due_ = false;
    bool is_called_off_ = false;
};

/// A partition's watches.
class FetchWatches {
public:
    void add(FetchWatch& watch) { of(watch.isolation).push_back(watch); }
    [[nodiscard]] bool has(FetchIsolation isolation) const {
        return !watches_[static_cast<size_t>(isolation)].empty();
    }
    /// That end moved over so many bytes.
    void gained(FetchIsolation isolation, size_t bytes) {
        of(isolation).for_each([bytes](FetchWatch& watch) { watch.waiter->gained(watch, bytes); });
    }
    void high_watermark_moved() {
        of(FetchIsolation::log_end).for_each([](FetchWatch& watch) {
            watch.waiter->high_watermark_moved(watch);
        });
    }
    void stir_consumers() {
        for (const FetchIsolation isolation :
             {FetchIsolation::high_watermark, FetchIsolation::last_stable_offset})
            of(isolation).for_each([](FetchWatch& watch) { watch.waiter->stirred(watch); });
    }
    /// Every fetch has to look again.
    void stir() {
        for (auto& list : watches_) {
            list.for_each([](FetchWatch& watch) { watch.waiter->stirred(watch); });
        }
    }

private:
    LinkList<FetchWatch>& of(FetchIsolation isolation) {
        return watches_[static_cast<size_t>(isolation)];
    }
    std::array<LinkList<FetchWatch>, kFetchIsolations> watches_;
};

}  // namespace ottla::replication
