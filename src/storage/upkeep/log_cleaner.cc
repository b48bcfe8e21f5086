// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/log_cleaner.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>

#include "records/records.h"
#include "storage/flush/segment_swap.h"
#include "storage/segment/atomic_file.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {
namespace {

constexpr size_t kTurnBytes = 64UZ * 1024;
/// Looked at before others get their turn.
constexpr size_t kLogsInTurn = 256;
constexpr uint32_t kMaxBackoffDoublings = 4;
constexpr size_t kMostDecompressed = 256UZ * 1024 * 1024;

CleanerFacts facts_of(const LogInstance& log, std::vector<CleanerSegment>& segments) {
    for (const auto& segment : log.state().segments()) {
        CleanerSegment fact;
        fact.base = segment->base();
        fact.bytes = segment->size();
        fact.offset_index_bytes = segment->offset_index_bytes();
        fact.time_index_bytes = segment->time_index_bytes();
        fact.largest_timestamp = segment->extent().max_timestamp;
        fact.first_timestamp = segment->extent().first_timestamp.value_or(kNoTimestamp);
        segments.push_back(fact);
    }
    CleanerFacts facts;
    facts.segments = segments;
    facts.log_start = log.state().ends().start();
    facts.log_end = log.state().ends().end();
    facts.last_stable = log.state().last_stable_offset();
    facts.synced_end = log.state().ends().synced();
    facts.cleaned = log.state().cleaned_end();
    facts.now = log.directory().runtime().wall_time();
    return facts;
}

/// Of producers whose last batch is not below `end` the last one that is: should a crash or a
/// truncation take the tail, that is what their state is made of. `below` knows the dirty part.
ActiveProducers active_producers(const LogInstance& log,
                                 Offset end,
                                 const std::map<ProducerId, Offset>& below) {
    ActiveProducers active;
    for (const auto& last : log.state().producers().last_batches()) {
        LastOfProducer& own = active[last.producer];
        own = {last.last_data, last.epoch};
        if (last.last_data < end) continue;
        const auto stable = below.find(last.producer);
        own.any = stable == below.end();
        if (!own.any) own.last_data = stable->second;
    }
    return active;
}

CleaningPlan plan_of(const LogInstance* log) {
    if (log == nullptr || !log->state().config().compacts || !log->state().usable()) return {};
    if (log->state().is_copy() || log->state().is_moving()) return {};
    std::vector<CleanerSegment> segments;
    return plan_cleaning(log->state().config(), facts_of(*log, segments));
}

std::string partition_name(const LogInstance& log) {
    return fmt::format("{}-{}", log.state().identity().name.topic,
                       log.state().identity().name.partition.value());
}

Error given_up(const LogInstance& log) {
    return {ErrorCode::cancelled,
            fmt::format("{}: log cleaning was aborted", log.state().identity().path)};
}

}  // namespace

/// One cleaning of one log.
struct LogCleaner::Cleaning {
    Cleaning(LogInstance& cleaned_log, CleaningPlan what, OffsetMap keys)
        : log(cleaned_log),
          plan(what),
          newest(std::move(keys)),
          held(cleaned_log.state().segments().all()),
          cuts(cleaned_log.state().segments().cuts()) {}

    [[nodiscard]] bool was_truncated() const { return log.state().segments().cuts() != cuts; }

    LogInstance& log;
    CleaningPlan plan;
    OffsetMap newest;
    CleanedTransactions seen;
    /// Behind the last batch whose keys are in the map.
    Offset end{0};
    bool full = false;
    /// As they were when it began; null once rewritten.
    std::vector<std::shared_ptr<Segment>> held;
    uint64_t cuts = 0;
    /// The last data batch of each producer in what the first pass read.
    std::map<ProducerId, Offset> last_data;
    ActiveProducers producers;
    std::optional<BatchFilter> filter;
    GrowingBuffer out;
    bool changed = false;
    /// Of the groups that are done, before and after.
    uint64_t old_bytes = 0;
    uint64_t new_bytes = 0;
    /// Of the segment that is being made.
    std::optional<HeadSummer> heads;
};

LogCleaner::LogCleaner(LogHost& host)
    : home_(host.context()), logs_(host.logs()), changed_(home_.runtime()) {}

Task<> LogCleaner::run() {
    const Gate::Pass inside = home_.gate().enter();
    for (;;) {
        const bool goes_on = co_await home_.rest(home_.settings().cleaner_backoff, changed_);
        if (!goes_on) break;
        bool more = home_.settings().cleaner_enabled;
        while (more && !home_.error() && !home_.gate().is_closed()) {
            more = co_await clean_dirtiest();
        }
    }
    while (!retries_.empty()) forget_retry(retries_.begin()->first);
}

Task<> LogCleaner::find_due_logs() {
    for (auto at = retries_.begin(); at != retries_.end();) {
        const uint64_t instance = (at++)->first;
        if (logs_.find(instance) == nullptr) forget_retry(instance);
    }
    std::vector<std::pair<int64_t, uint64_t>> by_dirty_ratio;
    size_t looked_at = 0;
    for (const uint64_t instance : logs_.instances()) {
        if (++looked_at % kLogsInTurn == 0) co_await home_.runtime().yield();
        const CleaningPlan plan = plan_of(logs_.find(instance));
        const auto retry = retries_.find(instance);
        if (!plan.due) {
            forget_retry(instance);
        } else if (retry == retries_.end() || retry->second.at <= home_.runtime().now()) {
            by_dirty_ratio.emplace_back(plan.dirty_millionths, instance);
        }
    }
    std::ranges::sort(by_dirty_ratio);
    for (const auto& [ratio, instance] : by_dirty_ratio) due_.push_back(instance);
}

Task<bool> LogCleaner::clean_dirtiest() {
    if (due_.empty()) co_await find_due_logs();
    if (due_.empty()) co_return false;
    LogInstance* const log = logs_.find(due_.back());
    due_.pop_back();
    const CleaningPlan plan = plan_of(log);
    if (!plan.due) co_return true;
    const Gate::Pass user = log->users().enter();
    if (!user) co_return false;
    const Status done = co_await clean(*log, plan);
    note_outcome(*log, done);
    co_return true;
}

void LogCleaner::note_outcome(LogInstance& log, const Status& outcome) {
    if (outcome) return forget_retry(log.state().identity().instance);
    Retry& retry = retries_[log.state().identity().instance];
    const ErrorCode code = outcome.error().code;
    // offset_out_of_range: retention was quicker.
    const bool was_aborted = code == ErrorCode::cancelled ||
                             code == ErrorCode::offset_out_of_range || !log.state().usable();
    const Duration base = std::clamp<Duration>(home_.settings().cleaner_backoff,
                                               std::chrono::milliseconds(1), std::chrono::hours(1));
    const Duration backoff = base * (1U << std::min(retry.failures, kMaxBackoffDoublings));
    retry.at = home_.runtime().now() + backoff;
    if (was_aborted) return;
    retry.error = outcome.error();
    ++retry.failures;
    StoreObserver* const observer = home_.observer();
    if (observer == nullptr) return;
    if (retry.failures == 1) observer->uncleanable_logs_changed(1);
    observer->cleaning_failed(fmt::format("failed to compact {}, retrying in {} ms: {}",
                                          partition_name(log), backoff / std::chrono::milliseconds(1),
                                          outcome.error().detail));
}

std::optional<Error> LogCleaner::failure_of(uint64_t instance) const {
    const auto retry = retries_.find(instance);
    return retry == retries_.end() ? std::nullopt : retry->second.error;
}

void LogCleaner::forget_retry(uint64_t instance) {
    const auto retry = retries_.extract(instance);
    if (retry.empty() || retry.mapped().failures == 0) return;
    if (home_.observer() != nullptr) home_.observer()->uncleanable_logs_changed(-1);
}

Task<Status> LogCleaner::give_way(LogInstance& log, size_t bytes) {
    co_await home_.runtime().yield();
    const uint64_t most = home_.settings().cleaner_bytes_per_second;
    if (bytes > 0 && most != std::numeric_limits<uint64_t>::max()) co_await slow_down(bytes);
    const bool ends = home_.error() || home_.gate().is_closed() || log.state().is_deleted() ||
                      log.state().is_moving();
    if (ends) co_return std::unexpected(given_up(log));
    co_return Status();
}

Task<> LogCleaner::slow_down(size_t bytes) {
    const uint64_t most = std::max<uint64_t>(home_.settings().cleaner_bytes_per_second, 1);
    const uint64_t microseconds = static_cast<uint64_t>(bytes) * 1'000'000 / most;
    static_cast<void>(co_await home_.rest(std::chrono::microseconds(microseconds)));
}

Task<Status> LogCleaner::clean(LogInstance& log, CleaningPlan plan) {
    const Instant began = home_.runtime().now();
    KeyHash secret;
    secret.high = home_.runtime().random();
    secret.low = home_.runtime().random();
    Cleaning cleaning(log, plan, OffsetMap(home_.settings().cleaner_map_bytes, secret));
    std::vector<CleanerSegment> segments;
    static_cast<void>(facts_of(log, segments));
    cleaning.end = plan.first_dirty;
    CO_TRY_STATUS(co_await log.files().folder().remove_leftovers());
    CO_TRY_STATUS(co_await read_keys(cleaning));
    if (cleaning.end <= plan.first_dirty) {
        co_return fail(ErrorCode::no_space,
                       fmt::format("{}: the log cleaner's offset map is too small for one batch "
                                   "(log.cleaner.dedupe.buffer.size)",
                                   log.state().identity().path));
    }
    cleaning.producers = active_producers(log, cleaning.end, cleaning.last_data);
    CleaningRules rules;
    rules.now = home_.runtime().wall_time();
    rules.delete_retention_ms = log.state().config().delete_retention_ms;
    rules.map_end = rules.end = cleaning.end;
    cleaning.filter.emplace(cleaning.newest, cleaning.producers, rules, home_.codecs());
    const std::vector<SegmentGroup> groups =
        group_segments(log.state().config(), segments, cleaning.end, plan.first_uncleanable);
    for (const SegmentGroup& group : groups) {
        CO_TRY_STATUS(co_await rewrite(cleaning, group));
        // A replaced file takes disk space for as long as it is open.
        for (size_t i = group.first; i < group.last; ++i)
            cleaning.old_bytes += std::exchange(cleaning.held[i], nullptr)->size();
    }
    log.state().set_cleaned_end(cleaning.end);
    log.files().folder().request_sync();
    if (StoreObserver* const observer = home_.observer()) {
        observer->log_cleaned(
            fmt::format("compacted {} up to offset {} from {} to {} bytes in {} ms",
                        partition_name(log), cleaning.end.value(), cleaning.old_bytes,
                        cleaning.new_bytes,
                        (home_.runtime().now() - began) / std::chrono::milliseconds(1)),
            cleaning.old_bytes - std::min(cleaning.old_bytes, cleaning.new_bytes));
    }
    co_return Status();
}

Task<Result<SegmentReader>> LogCleaner::open_reader(Cleaning& cleaning,
                                                    size_t index,
                                                    CleanedTransactions& transactions) {
    LogInstance& log = cleaning.log;
    const std::shared_ptr<Segment> segment = cleaning.held[index];
    const Offset upper = cleaning.held[index + 1]->base();
    CO_TRY(const auto aborted, co_await log.reader().aborted_transactions(segment->base(), upper));
    if (cleaning.was_truncated()) co_return std::unexpected(given_up(log));
    transactions.add_aborted(segment->base(), aborted);
    co_return SegmentReader(log.reader().context(), sealed_whole(segment, upper),
                            home_.settings().cleaner_io_bytes);
}

// First pass.

Task<Status> LogCleaner::read_keys(Cleaning& cleaning) {
    LogInstance& log = cleaning.log;
    for (size_t i = log.state().segments().index_of(cleaning.plan.first_dirty);
         i < cleaning.held.size(); ++i) {
        if (cleaning.held[i]->base() >= cleaning.plan.first_uncleanable || cleaning.full) break;
        const Offset upper = cleaning.held[i + 1]->base();
        CO_TRY(SegmentReader reader, co_await open_reader(cleaning, i, cleaning.seen));
        // To the segment's end, full or not: only there the reader knows that all of it was right.
        for (;;) {
            CO_TRY(const Buffer bytes, co_await reader.next());
            if (bytes.empty()) break;
            BatchCursor cursor(bytes.span());
            size_t turn = 0;
            while (!cleaning.full && cursor.next() == BatchStep::batch) {
                CO_TRY_STATUS(note_keys(cleaning, cursor.batch()));
                turn += cursor.batch().size();
                if (turn < kTurnBytes) continue;
                turn = 0;
                CO_TRY_STATUS(co_await give_way(log, 0));
            }
            CO_TRY_STATUS(co_await give_way(log, bytes.size()));
        }
        if (!cleaning.full) cleaning.end = std::max(cleaning.end, upper);
    }
    cleaning.end = std::min(cleaning.end, cleaning.plan.first_uncleanable);
    co_return Status();
}

Status LogCleaner::note_keys(Cleaning& cleaning, const BatchView& batch) {
    bool skipped = true;
    if (batch.is_control()) {
        static_cast<void>(cleaning.seen.may_discard(batch));
    } else {
        skipped = cleaning.seen.is_aborted(batch);
    }
    if (!skipped && batch.last_offset() >= cleaning.plan.first_dirty && batch.record_count() > 0) {
        TRY(const auto plain, home_.codecs().records_of(batch, kMostDecompressed));
        RecordIterator records(batch, plain);
        Record record;
        while (records.next(record)) {
            const Offset offset = batch.base_offset() + record.offset_delta;
            if (!record.key || offset < cleaning.plan.first_dirty) continue;
            if (cleaning.newest.put(*record.key, offset)) continue;
            // Its batch stays outside; a key that is in the map already was met again here.
            cleaning.full = true;
            return {};
        }
        TRY_STATUS(records.finish());
    }
    if (batch.has_producer() && !batch.is_control()) {
        cleaning.last_data[batch.producer_id()] = batch.last_offset();
    }
    cleaning.end = std::max(cleaning.end, batch.offset_end());
    return {};
}

// Second pass.

Task<Status> LogCleaner::rewrite(Cleaning& cleaning, SegmentGroup group) {
    LogInstance& log = cleaning.log;
    const Offset base = cleaning.held[group.first]->base();
    auto fresh = std::make_shared<Segment>(home_.files(), log.state().identity().path, base,
                                           segment_limits(log.state().config()),
                                           home_.runtime().wall_time(), &home_.open_files());
    fresh->file().set_extension(std::string(kCleanedSuffix));
    cleaning.heads.emplace(base);
    cleaning.filter->allow_purges(log.observer() == nullptr || log.observer()->may_purge());
    cleaning.changed = group.last - group.first > 1;
    Status written;
    for (size_t i = group.first; i < group.last && written; ++i) {
        written = co_await copy(cleaning, i, *fresh);
    }
    if (written) written = co_await write_out(cleaning, *fresh);
    cleaning.new_bytes += fresh->size();
    if (written && cleaning.changed) {
        auto made = co_await fresh->file().open(true);
        if (!made) written = std::unexpected(made.error());
        if (written) written = co_await fresh->write_indexes();
        const bool synced_first = !home_.settings().faults.swap_before_sync;
        if (written && synced_first) written = co_await fresh->sync();
        if (written) written = co_await home_.files().sync_directory(log.state().identity().path);
        if (written) {
            const Status swapped = co_await swap_in(cleaning, group, fresh);
            if (swapped) co_return Status();
            written = swapped;
        }
    }
    cleaning.out.release();
    // A failed directory keeps what it has: nobody looks for its names any more.
    if (!home_.error()) CO_TRY_STATUS(co_await fresh->remove_files());
    co_return written;
}

Task<Status> LogCleaner::copy(Cleaning& cleaning, size_t index, Segment& to) {
    CO_TRY(SegmentReader from,
           co_await open_reader(cleaning, index, cleaning.filter->transactions()));
    const size_t piece = home_.settings().cleaner_io_bytes;
    for (;;) {
        CO_TRY(const Buffer bytes, co_await from.next());
        if (bytes.empty()) co_return Status();
        BatchCursor cursor(bytes.span());
        size_t turn = 0;
        while (cursor.next() == BatchStep::batch) {
            const size_t before = cleaning.out.size();
            CO_TRY_STATUS(cleaning.filter->filter(cursor.batch(), cleaning.out));
            const bool same =
                cleaning.out.size() - before == cursor.batch().size() &&
                std::equal(cursor.batch().bytes().begin(), cursor.batch().bytes().end(),
                           cleaning.out.data() + before);
            cleaning.changed = cleaning.changed || !same;
            for (const AbortedTransaction& kept : cleaning.filter->transactions().take_kept()) {
                to.indexes().add_aborted(kept);
            }
            if (cleaning.out.size() >= piece) CO_TRY_STATUS(co_await write_out(cleaning, to));
            turn += cursor.batch().size();
            if (turn < kTurnBytes) continue;
            turn = 0;
            CO_TRY_STATUS(co_await give_way(cleaning.log, 0));
        }
        CO_TRY_STATUS(co_await give_way(cleaning.log, bytes.size()));
    }
}

Task<Status> LogCleaner::write_out(Cleaning& cleaning, Segment& to) {
    if (cleaning.out.size() == 0) co_return Status();
    const size_t size = cleaning.out.size();
    const Buffer bytes = cleaning.out.take();
    const uint64_t position = to.size();
    BatchCursor cursor(bytes.span());
    while (cursor.next() == BatchStep::batch) {
        to.active().note_append(cursor.batch());
        cleaning.heads->note(cursor.batch());
    }
    Chain chain(bytes);
    CO_TRY_STATUS(co_await cleaning.log.host().space().wait_and_claim(disk_cost(size)));
    const Status written = co_await to.file().write(position, std::move(chain));
    cleaning.log.host().space().release(disk_cost(size));
    CO_TRY_STATUS(written);
    co_return co_await give_way(cleaning.log, size);
}

bool LogCleaner::still_there(const Cleaning& cleaning, SegmentGroup group) {
    const LogInstance& log = cleaning.log;
    if (!log.state().usable() || cleaning.was_truncated()) return false;
    for (size_t i = group.first; i < group.last; ++i) {
        const Segment& segment = *cleaning.held[i];
        if (!log.state().segments().holds(segment)) return false;
        // The entry will say that everything that happened to it is synced, truncations too.
        if (segment.is_dirty()) return false;
    }
    if (log.state().effects().has_truncation()) return false;
    // Closed and synced still: nobody has truncated the log down to here.
    return log.state().segments().back()->base() > cleaning.held[group.last - 1]->base() &&
           cleaning.held[group.last]->base() <= log.state().ends().synced();
}

Task<Status> LogCleaner::swap_in(Cleaning& cleaning,
                                 SegmentGroup group,
                                 std::shared_ptr<Segment> fresh) {
    LogInstance& log = cleaning.log;
    // Their readers need them still when other files have the names.
    std::vector<IndexPin> pins;
    for (size_t i = group.first; i < group.last; ++i) {
        CO_TRY(IndexPin pin, co_await log.indexes().ensure(cleaning.held[i]));
        pins.push_back(std::move(pin));
        if (!log.state().segments().holds(*cleaning.held[i]))
            co_return std::unexpected(given_up(log));
        // An error is harmless here. In the middle of the swap it would take the directory offline.
        // The file is not held, because opening the next one may have to wait for its descriptor.
        CO_TRY_STATUS(co_await cleaning.held[i]->file().open(false));
    }
    CO_TRY_STATUS(co_await log.shape().take(1));
    Status done = co_await log.files().queue().take();
    if (done) {
        done = co_await put_in_place(cleaning, group, std::move(fresh));
        log.files().queue().give_back();
    }
    log.shape().give_back(1);
    co_return done;
}

/// Without them the scrubber makes them, and knows less.
Task<> LogCleaner::write_sums(Cleaning& cleaning, Segment& fresh) {
    SegmentSums sums;
    sums.generation_id = home_.served().generation_id;
    sums.base = fresh.base();
    sums.log_bytes = fresh.size();
    sums.has_gaps = cleaning.heads->has_gaps();
    sums.first_crc = cleaning.heads->first_crc();
    sums.chunks = cleaning.heads->finish();
    sums.offsets = sum_of(fresh.indexes().offsets().bytes().span());
    sums.times = sum_of(fresh.indexes().times().bytes().span());
    sums.transactions = sum_of(fresh.indexes().transactions().bytes().span());
    if (sums.log_bytes == 0) co_return;
    const std::string path = sums_path(cleaning.log.state(), fresh);
    const Status written = co_await write_file(home_.files(), path, sums_bytes(sums));
    if (!written) co_return;
    cleaning.log.files().folder().names_changed();
    if (sums.has_gaps)
        fresh.indexes().take_checksums(std::make_shared<const SegmentSums>(std::move(sums)));
}

Task<Status> LogCleaner::put_in_place(Cleaning& cleaning,
                                      SegmentGroup group,
                                      std::shared_ptr<Segment> fresh) {
    LogInstance& log = cleaning.log;
    if (log.state().is_moving() || !still_there(cleaning, group))
        co_return std::unexpected(given_up(log));
    JournalGroup& entry = log.state().begin_swap(cleaning.held[group.last]->base());
    CO_TRY_STATUS(co_await home_.journal().wait_durable(entry.sequence));
    const auto first = cleaning.held.begin() + static_cast<ptrdiff_t>(group.first);
    const auto last = cleaning.held.begin() + static_cast<ptrdiff_t>(group.last);
    auto swapping = swap_segments(home_.files(), log.state().identity().path, {first, last}, fresh);
    const Status swapped = co_await std::move(swapping);
    if (!swapped) {
        // Half done: only a start can tell what is where.
        home_.fail_with(swapped.error());
        co_return swapped;
    }
    // Before anybody reads it: what it was made of can be compared with nothing any more.
    co_await write_sums(cleaning, *fresh);
    const std::optional<Offset> purged_end = cleaning.filter->take_purged_end();
    if (purged_end && log.observer() != nullptr) log.observer()->purged(*purged_end);
    const Status replaced = co_await log.files().queue().replace_segments({first, last}, fresh);
    if (!replaced) {
        // Its files are the log's now: whoever called must not remove them.
        home_.fail_with(replaced.error());
        co_return replaced;
    }
    log.state().end_swap();
    log.state().release_indexes(*fresh);
    ++swaps_;
    home_.journal().effect_done(entry);
    co_return Status();
}

}  // namespace ottla::storage
