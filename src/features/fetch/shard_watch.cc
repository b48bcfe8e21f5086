// SPDX-License-Identifier: Apache-2.0
#include "features/fetch/shard_watch.h"

#include <utility>

namespace ottla::broker {

class ShardWatch::Waiter final : public replication::FetchWaiter {
public:
    explicit Waiter(ShardWatch& of) : FetchWaiter(of.reader_.runtime()), of_(of) {}

    void gained(replication::FetchWatch& watch, size_t bytes) override {
        of_.outdate();
        FetchWaiter::gained(watch, bytes);
    }
    void stirred(replication::FetchWatch& /*watch*/) override {
        of_.outdate();
        has_state_change_ = true;
        stir();
    }
    [[nodiscard]] bool has_state_change() const { return has_state_change_; }

private:
    ShardWatch& of_;
    bool has_state_change_ = false;
};

ShardWatch::ShardWatch(PartitionReader& origin,
                       ShardIndex owner,
                       FetchCaller caller,
                       std::vector<WatchedPartition> partitions,
                       WatchOptions options,
                       Event& reported)
    : origin_(origin.runtime()),
      owner_(owner),
      reported_(&reported),
      message_arrived_(origin_),
      reader_(origin.instance_on(owner)),
      caller_(std::move(caller)),
      options_(options),
      partitions_(std::move(partitions)) {
    send(origin_, owner_, start_, /*wakes=*/true);
}

void ShardWatch::send(Runtime& from, ShardIndex to, Message& message, bool wakes) {
    if (from.shard() == to) {
        message.run(from);
    } else if (wakes) {
        from.submit(to, message);
    } else {
        from.submit_lazily(to, message);
    }
}

void ShardWatch::cancel() {
    if (has_reported_ || std::exchange(is_cancelled_, true)) return;
    is_cancelling_ = true;
    send(origin_, owner_, cancel_, /*wakes=*/reported_ != nullptr);
    origin_.spawn(keep_until_finished(shared_from_this()));
}

void ShardWatch::abandon() {
    if (has_reported_) return;
    CHECK(!is_cancelled_, "the owner may be reading reported_");
    reported_ = nullptr;
    cancel();
}

Task<> ShardWatch::keep_until_finished(std::shared_ptr<ShardWatch> watch) {
    while (!watch->has_reported_ || watch->is_cancelling_)
        (void)co_await watch->message_arrived_.wait();
}

void ShardWatch::on_report() {
    has_reported_ = true;
    if (reported_ != nullptr) reported_->notify_all();
    message_arrived_.notify_all();
}

void ShardWatch::on_cancel_returned() {
    is_cancelling_ = false;
    message_arrived_.notify_all();
}

std::vector<replication::FetchAnswer> ShardWatch::take_first_views() {
    CHECK(is_confirmed(), "the owner has finished its first look");
    return std::move(first_views_);
}

std::vector<replication::FetchAnswer> ShardWatch::take_results() {
    if (!has_reported_) return {};
    return std::move(results_);
}

void ShardWatch::on_cancel() {
    is_report_awaited_ = reported_ != nullptr;
    if (waiter_ != nullptr) waiter_->call_off();
    send(reader_.runtime(), origin_.shard(), cancel_returned_, /*wakes=*/false);
}

void ShardWatch::outdate() {
    if (!options_.may_read || std::exchange(has_sent_outdate_, true)) return;
    send(reader_.runtime(), origin_.shard(), outdate_, /*wakes=*/false);
}

Task<> ShardWatch::serve() {
    if (reader_.take_first_views(caller_, partitions_, first_views_)) {
        co_await wait_for_update();
    } else {
        first_views_.clear();
    }
    send(reader_.runtime(), origin_.shard(), report_, /*wakes=*/is_report_awaited_);
}

Task<> ShardWatch::wait_for_update() {
    Waiter waiter(*this);
    waiter.set_missing(options_.missing_bytes);
    const auto watches = reader_.watch(partitions_, waiter);
    if (waiter.is_due()) co_return;
    // A read_committed consumer does not wait for the high watermark, but its next fetch is told of it.
    Waiter uncommitted(*this);
    std::vector<replication::FetchWatch> uncommitted_watches;
    if (caller_.committed && options_.may_read) {
        for (WatchedPartition& one : partitions_) {
            one.seen->isolation = replication::FetchIsolation::high_watermark;
            one.seen->readable_end = one.seen->high_watermark;
        }
        uncommitted_watches = reader_.watch(partitions_, uncommitted);
        if (uncommitted.is_due()) outdate();
    }
    send(reader_.runtime(), origin_.shard(), confirm_, /*wakes=*/false);
    const bool reads = options_.may_read && owner_ != origin_.shard();
    if (!reads) partitions_ = std::vector<WatchedPartition>();
    waiter_ = &waiter;
    co_await waiter.park(options_.deadline);
    waiter_ = nullptr;
    has_update_ = waiter.has_news();
    has_state_change_ = waiter.has_state_change();
    if (reads && has_update_ && !has_state_change_ && is_report_awaited_) co_await read_if_small();
}

Task<> ShardWatch::read_if_small() {
    std::vector<FetchPartition> wanted;
    wanted.reserve(partitions_.size());
    for (const WatchedPartition& watched : partitions_) wanted.push_back(watched.partition);
    auto reading =
        reader_.read(caller_, std::move(wanted), kMaxReportedBytes, /*may_exceed=*/false);
    std::vector<replication::FetchAnswer> results = co_await std::move(reading);
    for (size_t i = 0; i < results.size(); ++i) {
        replication::FetchAnswer& result = results[i];
        const Offset from = partitions_[i].partition.position.from;
        if (result.records.empty() ? from < result.readable_end : result.has_more) co_return;
        // A slice would keep its journal chunk while the fetch waits for response memory.
        result.records = Buffer::copy_of(result.records.flatten().span());
    }
    results_ = std::move(results);
}

}  // namespace ottla::broker
