// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/cleaning.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/page_memory.h"
#include "records/batch_limit.h"
#include "storage/flush/segment_swap.h"
#include "storage/segment/atomic_file.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {
namespace {

constexpr size_t kFilteredPerStep = 64UZ * 1024;
constexpr size_t kFreedPerStep = 2UZ * 1024 * 1024;

CleanerFacts cleaner_info_of(const LogInstance& log, std::vector<CleanerSegment>& segments) {
    for (const auto& segment : log.state().segments()) {
        CleanerSegment entry;
        entry.base = segment->base();
        entry.bytes = segment->size();
        entry.offset_index_bytes = segment->offset_index_bytes();
        entry.time_index_bytes = segment->time_index_bytes();
        entry.largest_timestamp = segment->extent().max_timestamp;
        entry.first_timestamp = segment->extent().first_timestamp.value_or(kNoTimestamp);
        segments.push_back(entry);
    }
    CleanerFacts info;
    info.segments = segments;
    info.log_start = log.state().ends().start();
    info.log_end = log.state().ends().end();
    info.last_stable = log.state().last_stable_offset();
    info.synced_end = log.state().ends().synced();
    info.cleaned = log.state().cleaned_end();
    info.now = log.directory().runtime().wall_time();
    return info;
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

Error given_up(const LogInstance& log) {
    return {ErrorCode::cancelled,
            fmt::format("{}: log cleaning was aborted", log.state().identity().path)};
}

}  // namespace

CleaningPlan plan_of(LogInstance* log) {
    if (log == nullptr || !log->state().config().compacts || !log->state().usable()) return {};
    if (log->state().is_copy() || log->state().is_moving()) return {};
    // A missing segment may have the marker that aborts a record before it.
    for (const DamagedRange& range : log->reader().damage().ranges()) {
        if (range.is_missing && !range.segment.expired()) return {};
    }
    std::vector<CleanerSegment> segments;
    return plan_cleaning(log->state().config(), cleaner_info_of(*log, segments));
}

std::string partition_name(const LogInstance& log) {
    return fmt::format("{}-{}", log.state().identity().name.topic,
                       log.state().identity().name.partition.value());
}

Cleaning::Cleaning(
    LogInstance& log, CleaningPlan plan, CleanerLease& lease, Memory memory, uint64_t& swaps)
    : log_(log),
      directory_(log.host().context()),
      plan_(plan),
      lease_(lease),
      memory_(memory),
      swaps_(swaps),
      end_(plan.first_dirty),
      held_(log.state().segments().all()),
      cuts_(log.state().segments().cuts()) {
    static_cast<void>(cleaner_info_of(log, segments_));
}

Task<Status> Cleaning::run() {
    Runtime& runtime = directory_.runtime();
    KeyHash secret;
    secret.high = runtime.random();
    secret.low = runtime.random();
    newest_ = std::make_shared<OffsetMap>(lease_.reserved_bytes(), secret, page_memory(runtime));
    if (memory_ != Memory::reserved) lease_.attach(newest_);
    const Status done = co_await clean();
    while (newest_->memory_bytes() > 0) {
        newest_->discard(kFreedPerStep);
        co_await runtime.yield();
    }
    if (memory_ != Memory::reserved) co_await lease_.release();
    co_return done;
}

bool Cleaning::ends_step(const BatchView& batch) {
    step_bytes_ += batch.size();
    return step_bytes_ >= kFilteredPerStep;
}

Task<Status> Cleaning::give_way(size_t bytes) {
    step_bytes_ = 0;
    co_await directory_.runtime().yield();
    co_await lease_.pace(bytes);
    if (directory_.is_ending() || log_.state().is_deleted() || log_.state().is_moving())
        co_return std::unexpected(given_up(log_));
    if (!newest_->is_discarded()) co_return Status();
    co_return fail(ErrorCode::request_timed_out,
                   fmt::format("{}: the disk was too slow or full, so the dedupe buffer was "
                               "released for other partitions",
                               log_.state().identity().path));
}

Task<Status> Cleaning::clean() {
    const Instant began = directory_.runtime().now();
    CO_TRY_STATUS(co_await read_keys());
    co_await lease_.trim();
    if (end_ <= plan_.first_dirty) {
        co_return fail(ErrorCode::no_space,
                       fmt::format("{}: the log cleaner's offset map is too small for one batch "
                                   "(log.cleaner.dedupe.buffer.size)",
                                   log_.state().identity().path));
    }
    producers_ = active_producers(log_, end_, last_data_);
    CleaningRules rules;
    rules.now = directory_.runtime().wall_time();
    rules.delete_retention_ms = log_.state().config().delete_retention_ms;
    rules.map_end = rules.end = end_;
    filter_.emplace(*newest_, producers_, rules, directory_.codecs());
    const std::vector<SegmentGroup> groups =
        group_segments(log_.state().config(), segments_, end_, plan_.first_uncleanable);
    for (const SegmentGroup& group : groups) CO_TRY_STATUS(co_await clean_group(group));
    // A swap checks this too, but there may have been none.
    if (was_truncated()) co_return std::unexpected(given_up(log_));
    log_.state().set_cleaned_end(end_);
    log_.files().folder().request_sync();
    if (StoreObserver* const observer = directory_.observer()) {
        const uint64_t left = kept_bytes_ + new_bytes_;
        observer->log_cleaned(
            fmt::format(
                "compacted {} up to offset {} from {} to {} bytes in {} ms, writing {} bytes{}",
                partition_name(log_), end_.value(), old_bytes_, left,
                (directory_.runtime().now() - began) / std::chrono::milliseconds(1), new_bytes_,
                memory_ == Memory::granted ? ", after waiting for the dedupe buffer" : ""),
            old_bytes_ - std::min(old_bytes_, left));
    }
    co_return Status();
}

Task<Result<SegmentReader>> Cleaning::open_reader(size_t index, CleanedTransactions& transactions) {
    const std::shared_ptr<Segment> segment = held_[index];
    const Offset upper = held_[index + 1]->base();
    CO_TRY(const auto aborted, co_await log_.reader().aborted_transactions(segment->base(), upper));
    if (was_truncated()) co_return std::unexpected(given_up(log_));
    transactions.add_aborted(segment->base(), aborted);
    co_return SegmentReader(log_.reader().context(), sealed_whole(segment, upper),
                            directory_.settings().cleaner_io_bytes);
}

Task<Result<Buffer>> Cleaning::next_piece(SegmentReader& reader) {
    CO_TRY(Buffer bytes, co_await reader.next());
    CO_TRY_STATUS(co_await give_way(bytes.size()));
    co_return bytes;
}

// First pass.

Task<Status> Cleaning::read_keys() {
    for (size_t i = log_.state().segments().index_of(plan_.first_dirty); i < held_.size(); ++i) {
        if (held_[i]->base() >= plan_.first_uncleanable || full_) break;
        const Offset upper = held_[i + 1]->base();
        CO_TRY(SegmentReader reader, co_await open_reader(i, seen_));
        // To the segment's end, full or not: only there the reader knows that all of it was right.
        for (;;) {
            CO_TRY(const Buffer bytes, co_await next_piece(reader));
            if (bytes.empty()) break;
            CO_TRY_STATUS(co_await note_piece(bytes));
        }
        if (!full_) end_ = std::max(end_, upper);
    }
    end_ = std::min(end_, plan_.first_uncleanable);
    co_return Status();
}

Task<Status> Cleaning::note_piece(Buffer bytes) {
    BatchCursor cursor(bytes.span());
    while (!full_ && cursor.next() == BatchStep::batch) {
        CO_TRY_STATUS(note_keys(cursor.batch()));
        while (full_) {
            CO_TRY_STATUS(co_await grow_map());
            if (full_) break;
            CO_TRY_STATUS(note_keys(cursor.batch()));
        }
        if (ends_step(cursor.batch())) CO_TRY_STATUS(co_await give_way(0));
    }
    co_return Status();
}

Task<Status> Cleaning::grow_map() {
    if (memory_ != Memory::reserved) full_ = !co_await lease_.grow();
    CO_TRY_STATUS(co_await give_way(0));
    // Every round filters the whole log, so waiting is cheaper than rounds with a part of the buffer.
    is_deferred_ = memory_ == Memory::reserved ||
                   (memory_ == Memory::borrowed && full_ && !lease_.has_everything());
    if (is_deferred_) co_return std::unexpected(given_up(log_));
    co_return Status();
}

/// May be repeated for a batch that did not fit.
Status Cleaning::note_keys(const BatchView& batch) {
    bool skipped = true;
    if (batch.is_control()) {
        static_cast<void>(seen_.may_discard(batch));
    } else {
        skipped = seen_.is_aborted(batch);
    }
    if (!skipped && batch.last_offset() >= plan_.first_dirty && batch.record_count() > 0) {
        TRY(const auto plain, directory_.codecs().records_of(batch, kMaxStoredBatchBytes));
        HashedRecords records(batch, plain, *newest_);
        while (const HashedRecord* const record = records.next()) {
            const Offset offset = batch.base_offset() + record->offset_delta;
            if (!record->key || offset < plan_.first_dirty) continue;
            if (newest_->put(record->hash, offset)) continue;
            // Its batch stays outside; a key that is in the map already was met again here.
            full_ = true;
            return {};
        }
        TRY_STATUS(records.finish());
    }
    if (batch.has_producer() && !batch.is_control()) {
        last_data_[batch.producer_id()] = batch.last_offset();
    }
    end_ = std::max(end_, batch.offset_end());
    return {};
}

// Second pass.

bool Cleaning::may_purge() const {
    return log_.observer() == nullptr || log_.observer()->may_purge();
}

Task<Status> Cleaning::clean_group(SegmentGroup group) {
    while (group.first < group.last) {
        const CleaningStep step = next_step(log_.state().config(), segments_, group);
        Result<bool> is_kept = false;
        if (step.may_keep_first) is_kept = co_await try_keep(group.first);
        if (!is_kept) co_return std::unexpected(is_kept.error());
        if (!*is_kept) CO_TRY_STATUS(co_await rewrite(step.merged));
        const size_t done_end = *is_kept ? group.first + 1 : step.merged.last;
        // A replaced file takes disk space for as long as it is open.
        for (; group.first < done_end; ++group.first)
            old_bytes_ += std::exchange(held_[group.first], nullptr)->size();
    }
    co_return Status();
}

Task<Result<bool>> Cleaning::try_keep(size_t index) {
    BatchFilter trial = *filter_;
    trial.allow_purges(may_purge());
    CO_TRY(SegmentReader reader, co_await open_reader(index, trial.transactions()));
    GrowingBuffer filtered;
    bool compares = true;
    for (;;) {
        CO_TRY(const Buffer bytes, co_await next_piece(reader));
        if (bytes.empty()) break;
        BatchCursor cursor(bytes.span());
        while (cursor.next() == BatchStep::batch) {
            filtered.clear();
            CO_TRY_STATUS(trial.filter(cursor.batch(), filtered));
            if (compares && as_text(filtered.span()) != as_text(cursor.batch().bytes()))
                co_return false;
            compares = !directory_.settings().faults.planted("keep-segment-unchecked");
            if (ends_step(cursor.batch())) CO_TRY_STATUS(co_await give_way(0));
        }
    }
    // The segment's own transaction index has these; the next new segment must not get them.
    static_cast<void>(trial.transactions().take_kept());
    filter_.emplace(std::move(trial));
    kept_bytes_ += held_[index]->size();
    co_return true;
}

Task<Status> Cleaning::rewrite(SegmentGroup group) {
    const Offset base = held_[group.first]->base();
    auto fresh =
        std::make_shared<Segment>(directory_.files(), log_.state().identity().path, base,
                                  segment_limits(log_.state().config()),
                                  directory_.runtime().wall_time(), &directory_.open_files());
    fresh->file().set_extension(std::string(kCleanedSuffix));
    heads_.emplace(base);
    filter_->allow_purges(may_purge());
    Status written;
    for (size_t i = group.first; i < group.last && written; ++i) {
        written = co_await copy(i, *fresh);
    }
    if (written) written = co_await write_out(*fresh);
    new_bytes_ += fresh->size();
    if (written) {
        auto made = co_await fresh->file().open(true);
        if (!made) written = std::unexpected(made.error());
        if (written) written = co_await fresh->write_indexes();
        const bool synced_first = !directory_.settings().faults.planted("swap-before-sync");
        if (written && synced_first) written = co_await fresh->sync(directory_.syncs());
        if (written)
            written = co_await directory_.syncs().sync_folder(log_.state().identity().path);
        if (written) {
            const Status swapped = co_await swap_in(group, fresh);
            if (swapped) co_return Status();
            written = swapped;
        }
    }
    out_.release();
    // A failed directory keeps what it has: nobody looks for its names any more.
    if (!directory_.error()) CO_TRY_STATUS(co_await fresh->remove_files());
    co_return written;
}

Task<Status> Cleaning::copy(size_t index, Segment& to) {
    CO_TRY(SegmentReader from, co_await open_reader(index, filter_->transactions()));
    const size_t piece = directory_.settings().cleaner_io_bytes;
    for (;;) {
        CO_TRY(const Buffer bytes, co_await next_piece(from));
        if (bytes.empty()) co_return Status();
        BatchCursor cursor(bytes.span());
        while (cursor.next() == BatchStep::batch) {
            CO_TRY_STATUS(filter_->filter(cursor.batch(), out_));
            for (const AbortedTransaction& kept : filter_->transactions().take_kept()) {
                to.indexes().add_aborted(kept);
            }
            if (out_.size() >= piece) CO_TRY_STATUS(co_await write_out(to));
            if (ends_step(cursor.batch())) CO_TRY_STATUS(co_await give_way(0));
        }
    }
}

Task<Status> Cleaning::write_out(Segment& to) {
    if (out_.size() == 0) co_return Status();
    const size_t size = out_.size();
    const Buffer bytes = out_.take();
    const uint64_t position = to.size();
    BatchCursor cursor(bytes.span());
    while (cursor.next() == BatchStep::batch) {
        to.active().note_append(cursor.batch());
        heads_->note(cursor.batch());
    }
    Chain chain(bytes);
    CO_TRY_STATUS(co_await log_.host().space().wait_and_claim(disk_cost(size)));
    directory_.activity().add_work(size);
    const Status written = co_await to.file().write(position, std::move(chain));
    log_.host().space().release(disk_cost(size));
    CO_TRY_STATUS(written);
    co_return co_await give_way(size);
}

bool Cleaning::still_there(SegmentGroup group) const {
    if (!log_.state().usable() || was_truncated()) return false;
    for (size_t i = group.first; i < group.last; ++i) {
        const Segment& segment = *held_[i];
        if (!log_.state().segments().holds(segment)) return false;
        // The entry will say that everything that happened to it is synced, truncations too.
        if (segment.is_dirty()) return false;
    }
    if (log_.state().effects().has_truncation()) return false;
    // Closed and synced still: nobody has truncated the log down to here.
    return log_.state().segments().back()->base() > held_[group.last - 1]->base() &&
           held_[group.last]->base() <= log_.state().ends().synced();
}

Task<Status> Cleaning::swap_in(SegmentGroup group, std::shared_ptr<Segment> fresh) {
    // Their readers need them still when other files have the names.
    std::vector<IndexPin> pins;
    for (size_t i = group.first; i < group.last; ++i) {
        CO_TRY(IndexPin pin, co_await log_.indexes().ensure(held_[i]));
        pins.push_back(std::move(pin));
        if (!log_.state().segments().holds(*held_[i])) co_return std::unexpected(given_up(log_));
        // An error is harmless here. In the middle of the swap it would take the directory offline.
        // The file is not held, because opening the next one may have to wait for its descriptor.
        CO_TRY_STATUS(co_await held_[i]->file().open(false));
    }
    CO_TRY_STATUS(co_await log_.shape().take(1));
    Status done = co_await log_.files().queue().take();
    if (done) {
        done = co_await put_in_place(group, std::move(fresh));
        log_.files().queue().give_back();
    }
    log_.shape().give_back(1);
    co_return done;
}

/// Without them the scrubber makes them, and knows less.
Task<> Cleaning::write_checksums(Segment& fresh) {
    SegmentSums checksums;
    checksums.generation_id = directory_.served().generation_id;
    checksums.base = fresh.base();
    checksums.log_bytes = fresh.size();
    checksums.has_gaps = heads_->has_gaps();
    checksums.first_crc = heads_->first_crc();
    checksums.chunks = heads_->finish();
    checksums.offsets = sum_of(fresh.indexes().offsets().bytes().span());
    checksums.times = sum_of(fresh.indexes().times().bytes().span());
    checksums.transactions = sum_of(fresh.indexes().transactions().bytes().span());
    if (checksums.log_bytes == 0) co_return;
    const std::string path = sums_path(log_.state(), fresh);
    const Status written = co_await directory_.syncs().write_file(path, sums_bytes(checksums));
    if (!written) co_return;
    log_.files().folder().names_changed();
    if (checksums.has_gaps)
        fresh.indexes().take_checksums(std::make_shared<const SegmentSums>(std::move(checksums)));
}

Task<Status> Cleaning::put_in_place(SegmentGroup group, std::shared_ptr<Segment> fresh) {
    if (log_.state().is_moving() || !still_there(group)) co_return std::unexpected(given_up(log_));
    JournalGroup& entry = log_.state().begin_swap(held_[group.last]->base());
    CO_TRY_STATUS(co_await directory_.journal().wait_durable(entry.sequence));
    const auto first = held_.begin() + static_cast<ptrdiff_t>(group.first);
    const auto last = held_.begin() + static_cast<ptrdiff_t>(group.last);
    auto swapping =
        swap_segments(directory_.syncs(), log_.state().identity().path, {first, last}, fresh);
    const Status swapped = co_await std::move(swapping);
    if (!swapped) {
        // Half done: only a start can tell what is where.
        directory_.fail_with(swapped.error());
        co_return swapped;
    }
    // Before anybody reads it: what it was made of can be compared with nothing any more.
    co_await write_checksums(*fresh);
    const std::optional<Offset> purged_end = filter_->take_purged_end();
    if (purged_end && log_.observer() != nullptr) log_.observer()->purged(*purged_end);
    const Status replaced = co_await log_.files().queue().replace_segments({first, last}, fresh);
    if (!replaced) {
        // Its files are the log's now: whoever called must not remove them.
        directory_.fail_with(replaced.error());
        co_return replaced;
    }
    log_.state().end_swap();
    log_.state().release_indexes(*fresh);
    ++swaps_;
    directory_.journal().effect_done(entry);
    co_return Status();
}

}  // namespace ottla::storage
