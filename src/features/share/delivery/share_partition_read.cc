// SPDX-License-Identifier: Apache-2.0
// How fetches wait for the records of a share partition, and acquire them.
#include <fmt/format.h>

#include "base/backoff.h"
#include "config/node_facts.h"
#include "features/share/delivery/share_partition.h"
#include "features/share/queue/queue_batches.h"
#include "shard/limit_log.h"

namespace ottla::share {

namespace {

/// New records are read in pieces of one size, which the log recognizes as a sequential reader.
constexpr size_t kReadAheadBytes = 1024UZ * 1024;
/// A fetch that was woken may fill up elsewhere and not come. The next one is woken after this.
constexpr Duration kHandoverTimeout = std::chrono::milliseconds(5);
/// Of one call of `acquire`, which may find nothing but aborted records.
constexpr int kMaxReads = 64;
/// Of the log, decoded for a queue in one step.
constexpr size_t kIndexBytes = 128UZ * 1024;
/// After each kIndexBytes of a preview, which must not slow down the delivery.
constexpr Duration kPreviewPause = std::chrono::milliseconds(10);
constexpr Duration kMinAcknowledgeWait = std::chrono::milliseconds(1);

}  // namespace

Offset SharePartition::next_readable(Offset from) const {
    if (!window_ || services_.is_draining || reload_by_) return kNoOffset;
    const Offset next = window_->next_available(from);
    return next < std::min(readable_end_, empty_from_) ? next : kNoOffset;
}

size_t SharePartition::available_bytes() const {
    const Offset next = next_readable(Offset{0});
    if (next == kNoOffset) return 0;
    return std::clamp<size_t>(led_partition()->log().bytes_between(next, readable_end_), 1,
                              INT32_MAX);
}

void SharePartition::park(ParkedFetch& fetch, bool has_min_bytes) {
    if (fetch.is_linked()) return;
    (has_min_bytes ? parked_for_bytes_ : parked_).push_back(fetch);
    if (window_) count_limits();
}

bool SharePartition::lacks_locks() const {
    if (window_->end() >= readable_end_) return false;
    return queue_ != nullptr ? queue_->in_flight() >= options_.delivery.max_locks
                             : window_->next_available(window_->end()) == kNoOffset;
}

// A session has one request at a time, and franz-go fetches again before it has acknowledged. The wait grows with the
// time for which the records have been held, so slow work causes few requests.
Instant SharePartition::acknowledge_by(const SessionMember& member) const {
    if (queue_ == nullptr || queue_->in_flight() == 0) return kNever;
    if (!options_.delivery.orders_by_key && !lacks_locks() && queue_->has_capacity()) return kNever;
    const auto known = members_.find(member.id);
    if (known == members_.end() || known->second.held == 0) return kNever;
    const Instant now = runtime_.now();
    return now + std::max(kMinAcknowledgeWait, (now - known->second.acquired_at) / 4);
}

void SharePartition::count_limits() {
    broker::LimitLog& limits = services_.shard.limits;
    const DeliveryOptions& options = options_.delivery;
    if (lacks_locks())
        limits.reached(broker::Limit::share_record_locks, static_cast<uint64_t>(options.max_locks));
    if (queue_ == nullptr || queue_->index_end() >= readable_end_ ||
        queue_->count(QueueWindow::Place::ready) > 0)
        return;
    if (queue_->is_full()) {
        limits.reached(broker::Limit::share_unfinished_records, options.max_unfinished);
    } else if (queue_->lacks_memory()) {
        limits.reached(broker::Limit::share_waiting_memory, services_.queue_memory->max_bytes());
    }
}

void SharePartition::wake_next() {
    if ((parked_.empty() && parked_for_bytes_.empty()) || !has_available()) return;
    while (!parked_for_bytes_.empty()) parked_for_bytes_.pop_front().wake->notify_all();
    if (!parked_.empty()) parked_.pop_front().wake->notify_all();
    if (!parked_.empty()) check_at(runtime_.now() + kHandoverTimeout);
}

void SharePartition::wake_all() {
    parked_.splice(parked_for_bytes_);
    while (!parked_.empty()) parked_.pop_front().wake->notify_all();
}

bool SharePartition::hold_read_buffer() {
    if (read_ahead_) return true;
    if (services_.free_read_buffers == 0) return false;
    --services_.free_read_buffers;
    read_ahead_.emplace();
    return true;
}

void SharePartition::drop_read_buffer() {
    if (read_ahead_) ++services_.free_read_buffers;
    read_ahead_.reset();
}

Task<Result<LogPiece>> SharePartition::read(Offset from, size_t max_bytes) {
    const replication::FetchAsk params{.from = from,
                                       .max_bytes = max_bytes,
                                       .at_least_one = true,
                                       .committed = options_.reads_committed,
                                       .may_defer = true};
    replication::FetchAnswer result = co_await led_partition()->fetch(params);
    // Retention or a new isolation level may overtake a read. The caller then tries again.
    const bool is_outdated = !refresh() || params.committed != options_.reads_committed;
    if (is_outdated || result.error == ErrorCode::offset_out_of_range) co_return LogPiece();
    if (result.error != ErrorCode::none)
        co_return fail(result.error, "the partition cannot be read");
    const size_t bytes = result.records.size();
    LogPiece piece(from, std::move(result.records), result.aborted);
    const std::span<const LogBatch> batches = piece.batches_from(from);
    if (!batches.empty()) {
        bytes_per_record_ =
            1 + bytes / static_cast<size_t>(batches.back().end - batches.front().first);
    } else if (result.readable_end == readable_end_ || result.remote_wait) {
        empty_from_ = from;
    }
    co_return piece;
}

bool SharePartition::wants_records() const {
    return queue_ != nullptr && !reload_by_ && attached_ > 0 && queue_->wants_records() &&
           queue_->index_end() < std::min(readable_end_, empty_from_);
}

bool SharePartition::wants_preview() const {
    return queue_ != nullptr && attached_ > 0 && queue_->wants_preview() &&
           queue_->preview_end() < std::min(readable_end_, empty_from_) &&
           late_seconds() < broker::kLateQueueSeconds;
}

void SharePartition::start_indexing() {
    if (queue_ == nullptr || attached_ == 0 || queue_->index_end() >= readable_end_) return;
    if (queue_->lacks_memory() && !queue_->is_full()) {
        queue_->request_memory(readable_end_);
        check_at(runtime_.now() + QueueMemory::kRebalanceInterval);
        if (!parked_.empty()) count_limits();
    }
    if (wants_records() && !std::exchange(is_indexing_, true)) spawn(index_records());
    if (!wants_preview()) return;
    // Without delivery headers, every record is due.
    if (!options_.delivery.obeys_headers) return queue_->preview(readable_end_ + -1, WallTime{0});
    if (!std::exchange(is_previewing_, true)) spawn(preview_records());
}

Task<> SharePartition::preview_records() {
    Backoff backoff(runtime_, kBackgroundBackoff);
    while (refresh() && wants_preview()) {
        const Result<LogPiece> piece = co_await read(queue_->preview_end(), kIndexBytes);
        if (!piece || queue_ == nullptr) {
            co_await pause_until(runtime_.now() + backoff.next());
            continue;
        }
        backoff.reset();
        for (const LogBatch& batch : piece->batches_from(queue_->preview_end())) {
            if (batch.is_deliverable) {
                const Buffer bytes = piece->bytes_of(batch);
                preview_batch(*queue_, BatchView(bytes.span()), services_.shard.codecs,
                              services_.shard.node.memory.max_decompressed_bytes);
            }
            queue_->skip_preview_to(batch.end);
        }
        co_await pause_until(runtime_.now() + kPreviewPause);
    }
    is_previewing_ = false;
}

Task<> SharePartition::index_records() {
    Backoff backoff(runtime_, kBackgroundBackoff);
    while (refresh() && wants_records()) {
        const Result<LogPiece> piece = co_await read(queue_->index_end(), kIndexBytes);
        if (queue_ == nullptr || reload_by_) break;
        const Status indexed = piece ? index_piece(*piece) : std::unexpected(piece.error());
        if (!indexed) {
            warn(fmt::format("failed to read offset {}, retrying: {} ({})",
                             queue_->index_end().value(), indexed.error().detail,
                             name_of(indexed.error().code)));
        }
        react();
        if (indexed) backoff.reset();
        const Duration delay = indexed ? kHandoverTimeout : backoff.next();
        if (!indexed || piece->batches_from(Offset{0}).empty())
            co_await pause_until(runtime_.now() + delay);
        co_await runtime_.yield();
    }
    is_indexing_ = false;
}

Status SharePartition::index_piece(const LogPiece& piece) {
    // The queue may have given up records during the read.
    if (!piece.covers(queue_->index_end())) return {};
    for (const LogBatch& batch : piece.batches_from(queue_->index_end())) {
        if (!queue_->has_capacity()) break;
        if (!batch.is_deliverable) queue_->skip_to(batch.end);
        if (batch.end <= queue_->index_end()) continue;
        const Buffer bytes = piece.bytes_of(batch);
        TRY_STATUS(index_batch(*queue_, BatchView(bytes.span()), services_.shard.codecs,
                               services_.shard.node.memory.max_decompressed_bytes));
    }
    return {};
}

std::vector<AckRange> SharePartition::gaps_of(const LogPiece& piece, const LogBatch& batch) const {
    if (!batch.has_gaps || services_.shard.node.faults.planted("deliver-compacted-offsets"))
        return {};
    const Buffer bytes = piece.bytes_of(batch);
    return find_gaps(BatchView(bytes.span()), services_.shard.codecs,
                     services_.shard.node.memory.max_decompressed_bytes);
}

Task<> SharePartition::remove_compacted() {
    Backoff backoff(runtime_, kBackgroundBackoff);
    for (Offset from{0}; refresh() && !reload_by_;) {
        from = queue_->next_pending(from);
        if (from == kNoOffset || from >= cleaned_end_) break;
        const Result<LogPiece> piece = co_await read(from, kIndexBytes);
        const bool is_read = piece && piece->covers(from) && queue_ != nullptr;
        if (is_read) {
            for (const LogBatch& batch : piece->batches_from(from)) {
                queue_->remove_pending(std::exchange(from, batch.end), batch.first);
                for (const AckRange& gap : gaps_of(*piece, batch))
                    queue_->remove_pending(gap.first, gap.end);
            }
            react();
            backoff.reset();
        }
        const Duration pause = is_read ? kPreviewPause : backoff.next();
        co_await pause_until(runtime_.now() + pause);
    }
    is_removing_compacted_ = false;
}

bool SharePartition::drop_gaps(const LogPiece& piece, const LogBatch& batch, Acquisition& taken) {
    if (!batch.has_gaps) return true;
    const std::vector<AckRange> gaps = take_gaps(gaps_of(piece, batch), taken.ranges);
    const Status finished = window_->acknowledge(taken.holder, gaps, runtime_.now());
    CHECK(finished.has_value(), "a member holds what it has just acquired");
    const auto left = std::ranges::upper_bound(taken.ranges, batch.first, {}, &AcquiredRange::end);
    return left != taken.ranges.end() && left->first < batch.end;
}

void SharePartition::take_from(const LogPiece& piece,
                               FetchBudget& budget,
                               Acquisition& taken,
                               Chain& records) {
    if (taken.ranges.empty()) taken.lock_end = runtime_.now() + options_.delivery.lock_duration;
    const std::span<const LogBatch> batches = piece.batches_from(taken.cursor);
    std::vector<size_t> needed = window_->acquire(batches, budget, taken);
    std::erase_if(needed, [&](size_t index) { return !drop_gaps(piece, batches[index], taken); });
    if (queue_ != nullptr) {
        for (const size_t index : needed) {
            records.append(filter_batch(piece.bytes_of(batches[index]), taken.ranges,
                                        services_.shard.codecs,
                                        services_.shard.node.memory.max_decompressed_bytes));
        }
        return;
    }
    for (size_t first = 0, end = 1; first < needed.size(); first = end++) {
        while (end < needed.size() && needed[end] == needed[end - 1] + 1) ++end;
        piece.append_to(records, batches.subspan(needed[first], end - first));
    }
}

Task<Status> SharePartition::acquire(const SessionMember& member,
                                     FetchBudget& budget,
                                     Acquisition& taken,
                                     Chain& records) {
    (void)co_await reading_.take(1);
    last_used_ = runtime_.now();
    Result<LogPiece> piece;
    for (int reads = 0;
         piece && !budget.is_spent && !taken.is_done && refresh() && is_attached(member);) {
        const Offset next = next_readable(taken.cursor);
        if (next == kNoOffset) break;
        taken.holder = members_.at(member.id).holder;
        taken.members = attached_;
        taken.cursor = next;
        const LogPiece& nearest = read_ahead_ && read_ahead_->covers(next) ? *read_ahead_ : *piece;
        if (nearest.covers(next)) {
            take_from(nearest, budget, taken, records);
            continue;
        }
        if (++reads > kMaxReads) {
            co_await runtime_.yield();
            break;
        }
        const bool reads_ahead = next >= window_->end() && hold_read_buffer();
        const size_t estimate =
            std::min(static_cast<size_t>(budget.records) * bytes_per_record_, budget.bytes);
        const size_t max_bytes =
            reads_ahead ? kReadAheadBytes : std::min(estimate, kReadAheadBytes);
        piece = co_await read(next, max_bytes);
        if (piece && reads_ahead && read_ahead_) read_ahead_ = std::exchange(*piece, {});
        if (queue_ != nullptr && reads > 1) co_await runtime_.yield();  // Filtering decompresses.
    }
    if (read_ahead_ && !read_ahead_->covers(window_->end())) drop_read_buffer();
    if (const auto known = members_.find(member.id); known != members_.end()) {
        Member& own = known->second;
        for (const AcquiredRange& range : taken.ranges) {
            own.held = std::min(own.held + (range.end - range.first), window_->in_flight());
            own.acquired_at = runtime_.now();
        }
    }
    reading_.give_back(1);
    react();
    if (!piece && taken.ranges.empty()) co_return std::unexpected(piece.error());
    co_return Status();
}

void SharePartition::cancel(const Acquisition& taken) {
    if (window_) window_->cancel(taken);
    react();
}

}  // namespace ottla::share
