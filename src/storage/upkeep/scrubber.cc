// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/scrubber.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/state/log_sums.h"

namespace ottla::storage {
namespace {

constexpr Duration kFirstPass = std::chrono::minutes(10);
/// How often it looks for segments that were closed.
constexpr Duration kTick = std::chrono::seconds(10);
constexpr uint64_t kMostIndex = 64ULL * 1024 * 1024;
constexpr size_t kMostNoted = 10'000;

/// Do the indexes say about each batch what it is?
class IndexWitness {
public:
    IndexWitness(const OffsetIndex& offsets, const TimeIndex& times)
        : offsets_(offsets), times_(times) {}
    void note(const BatchView& batch, uint64_t position) {
        // The walk met every batch: an entry between two of them leads nowhere.
        while (offset_ < offsets_.size() && offsets_.entry(offset_).position <= position) {
            const OffsetIndex::Entry entry = offsets_.entry(offset_++);
            right_ = right_ && entry.position == position && entry.offset >= batch.last_offset();
        }
        // An entry may name a record inside of a batch, as older ones of Kafka do.
        while (time_ < times_.size() && times_.entry(time_).offset <= batch.last_offset()) {
            const TimeIndex::Entry entry = times_.entry(time_++);
            const bool here = entry.offset >= batch.base_offset();
            right_ = right_ && here && entry.timestamp <= batch.max_timestamp();
        }
    }
    [[nodiscard]] bool was_right() const {
        return right_ && offset_ == offsets_.size() && time_ == times_.size();
    }

private:
    const OffsetIndex& offsets_;
    const TimeIndex& times_;
    size_t offset_ = 0;
    size_t time_ = 0;
    bool right_ = true;
};

/// A closed segment is synced by a later checkpoint.
enum class SegmentStage : uint8_t { active_or_gone, awaits_sync, synced };

SegmentStage stage_of(const LogState& log, Offset base) {
    const size_t next = log.segments().index_of(base) + 1;
    if (next >= log.segments().size() || log.segments()[next - 1]->base() != base)
        return SegmentStage::active_or_gone;
    return log.segments()[next]->base() > log.ends().synced() ? SegmentStage::awaits_sync
                                                              : SegmentStage::synced;
}

}  // namespace

Task<> Scrubber::run() {
    const Gate::Pass inside = home_.gate().enter();
    if (!inside || home_.settings().scrub_bytes_per_second == 0) co_return;
    const Duration interval = home_.settings().scrub_interval;
    Instant due = home_.runtime().now() + std::min(kFirstPass, interval);
    for (;;) {
        const bool goes_on = co_await home_.rest(std::min(kTick, interval));
        if (!goes_on) co_return;
        co_await look_at_noted();
        if (home_.runtime().now() < due) continue;
        due = home_.runtime().now() + interval;
        co_await look_at_all();
    }
}

void Scrubber::note(uint64_t instance, Offset base) {
    if (home_.settings().scrub_bytes_per_second == 0 || noted_.size() >= kMostNoted) return;
    noted_.emplace_back(instance, base);
}

Task<bool> Scrubber::pace(size_t bytes) {
    bytes_read_ += bytes;
    const uint64_t rate = std::max<uint64_t>(home_.settings().scrub_bytes_per_second, 1);
    co_return co_await home_.rest(
        std::chrono::microseconds(static_cast<uint64_t>(bytes) * 1'000'000 / rate + 1));
}

Task<> Scrubber::look_at_noted() {
    while (!noted_.empty() && !home_.error() && !home_.gate().is_closed()) {
        const auto [instance, base] = noted_.front();
        noted_.pop_front();
        LogInstance* const log = logs_.find(instance);
        if (log == nullptr || log->state().is_copy()) continue;
        if (log->state().usable() && stage_of(log->state(), base) == SegmentStage::awaits_sync) {
            // Those behind it are newer, so they wait for the next tick too.
            noted_.emplace_back(instance, base);
            co_return;
        }
        const Gate::Pass user = log->users().enter();
        if (user) co_await look_at(*log, base);
    }
}

Task<> Scrubber::look_at_all() {
    std::vector<uint64_t> all = logs_.instances();
    if (all.empty()) co_return;
    const size_t first = home_.runtime().random() % all.size();
    std::ranges::rotate(all, all.begin() + static_cast<ptrdiff_t>(first));
    for (const uint64_t instance : all) {
        if (home_.error() || home_.gate().is_closed()) co_return;
        co_await look_at_log(instance);
        co_await look_at_noted();
        co_await home_.runtime().yield();
    }
}

Task<> Scrubber::look_at_log(uint64_t instance) {
    LogInstance* const log = logs_.find(instance);
    if (log == nullptr || log->state().is_copy()) co_return;
    const Gate::Pass user = log->users().enter();
    if (!user) co_return;
    std::vector<Offset> bases;
    for (const auto& segment : log->state().segments()) bases.push_back(segment->base());
    bases.pop_back();
    for (const Offset base : bases) {
        const Status usable = log->state().usable();
        if (!usable || home_.gate().is_closed()) co_return;
        co_await look_at(*log, base);
    }
}

Task<> Scrubber::look_at(LogInstance& log, Offset base) {
    if (stage_of(log.state(), base) != SegmentStage::synced) co_return;
    const size_t index = log.state().segments().index_of(base);
    const std::shared_ptr<Segment> segment = log.state().segments()[index];
    if (!segment->indexes().is_finished() || segment->size() == 0) co_return;
    // A file that cannot be read now is read in the next pass; readers say what is wrong with it.
    static_cast<void>(co_await read(log, segment));
}

Task<Result<Buffer>> Scrubber::bytes_of(LogInstance& log, Offset base, std::string_view suffix) {
    const std::string path = log.state().path_of(offset_file_name(base, suffix));
    auto bytes = co_await read_file(home_.files(), path, kMostIndex, CacheUse::none);
    if (!bytes && is_rebuildable(bytes.error())) co_return Buffer{};
    co_return bytes;
}

Task<Status> Scrubber::read(LogInstance& log, std::shared_ptr<Segment> segment) {
    const Offset base = segment->base();
    SoundWalk walk = log.reader().walk(log.view().segment(log.view().index_of(base)));
    walk.bypass_cache();
    const std::string folder = log.state().identity().path;
    // The files, whatever is in memory of them.
    CO_TRY(const Buffer offset_file, co_await bytes_of(log, base, kOffsetIndexSuffix));
    CO_TRY(const Buffer time_file, co_await bytes_of(log, base, kTimeIndexSuffix));
    CO_TRY(const Buffer transaction_file, co_await bytes_of(log, base, kTransactionIndexSuffix));
    // They were read by name, and a compaction or a move renames files before the log knows of it.
    const bool is_renaming = log.state().is_swapping() || log.state().is_moving();
    if (is_renaming || log.state().identity().path != folder) co_return Status();
    OffsetIndex offsets(base, static_cast<int64_t>(kMostIndex));
    TimeIndex times(base, static_cast<int64_t>(kMostIndex));
    const bool loaded =
        offsets.load(offset_file.span(), segment->size()) && times.load(time_file.span());
    HeadSummer heads(segment->base());
    IndexWitness witness(offsets, times);
    for (;;) {
        CO_TRY(const Buffer bytes, co_await walk.next());
        if (bytes.empty()) break;
        BatchCursor cursor(bytes.span());
        while (cursor.next() == BatchStep::batch) {
            heads.note(cursor.batch());
            witness.note(cursor.batch(), walk.position() + cursor.position());
        }
        const bool goes_on = co_await pace(bytes.size());
        // Retention or a cleaning may have taken the segment. The walk itself notices a truncation.
        if (!goes_on || log.state().is_deleted() || !log.state().segments().holds(*segment))
            co_return Status();
    }
    // With a hole in it nothing can be summed, and the damage is known.
    if (walk.met_damage()) co_return Status();
    SegmentSums found;
    found.generation_id = home_.served().generation_id;
    found.base = segment->base();
    found.log_bytes = heads.position();
    found.has_gaps = heads.has_gaps();
    found.first_crc = heads.first_crc();
    found.chunks = heads.finish();
    found.offsets = sum_of(offset_file.span());
    found.times = sum_of(time_file.span());
    found.transactions = sum_of(transaction_file.span());
    co_return co_await compare(log, segment, std::move(found), loaded && witness.was_right());
}

Task<Status> Scrubber::compare(LogInstance& log,
                               std::shared_ptr<Segment> segment,
                               SegmentSums found,
                               bool indexes_right) {
    const uint64_t cuts = log.state().segments().cuts();
    CO_TRY(const auto before, co_await load_sums(log.state(), segment));
    if (!log.state().segments().holds(*segment) || cuts != log.state().segments().cuts() ||
        log.state().is_swapping())
        co_return Status();
    const auto wrong = before ? std::ranges::mismatch(before->chunks, found.chunks).in1
                              : std::vector<HeadChunk>::const_iterator{};
    if (before && wrong != before->chunks.end()) {
        const uint64_t position = before->chunk_begin(wrong->end - 1);
        home_.report({Damage::Kind::batch, segment->log_path(), position,
                      fmt::format("{} at byte {}: the batch headers do not match the segment's "
                                  "checksums",
                                  segment->log_path(), position)});
        // From here on its readers look at the sums too.
        segment->indexes().take_checksums(std::make_shared<const SegmentSums>(*before));
        co_return Status();
    }
    const bool as_before =
        !before || (before->offsets == found.offsets && before->times == found.times &&
                    before->transactions == found.transactions);
    if (!indexes_right || !as_before) {
        log.indexes().distrust(segment, "the background scrub found batches that do not match it");
        // Its sums are made when a later pass finds it right.
        co_return co_await log.indexes().drop_sums(segment);
    }
    if (before) co_return Status();
    ++sums_written_;
    co_return co_await log.indexes().save_sums(segment, std::move(found));
}

}  // namespace ottla::storage
