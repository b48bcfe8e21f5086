// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "storage/journal/journal_replay.h"
#include "storage/segment/file_names.h"
#include "storage/segment/space_backoff.h"

namespace ottla::storage {
namespace {

// These are parts of the journal's limit.
/// A checkpoint begins here, so that it ends before appends have to wait.
constexpr double kCheckpointAt = 0.75;
/// With so much unflushed, a checkpoint alone would free too little.
constexpr double kMaxUnflushed = 0.25;
/// From here on there is no time for a second checkpoint.
constexpr double kFullFlushAt = 15.0 / 16;

/// A declaration has the names of a topic and of a folder, each of up to 255 bytes.
constexpr size_t kMaxDeclarationBytes = 1024;

/// Of a batch; a declaration may come with it.
size_t entry_size(size_t batch_bytes) {
    return kAppendHeaderBytes + batch_bytes + kMaxDeclarationBytes;
}

bool removes_records(EntryKind kind) {
    switch (kind) {
        case EntryKind::declare:
        case EntryKind::create:
        case EntryKind::append:
        case EntryKind::roll:
        case EntryKind::rename:
        case EntryKind::intent:
        case EntryKind::direct: return false;
        case EntryKind::truncate:
        case EntryKind::erase:
        case EntryKind::erased:
        case EntryKind::log_start:
        case EntryKind::local_start:
        case EntryKind::replaced: break;
    }
    return true;
}

/// Zeros up to the next whole block; returns where that is.
size_t pad_to_block(std::byte* group, size_t size) {
    const size_t padded = round_up_to_block(size);
    std::memset(group + size, 0, padded - size);
    return padded;
}
}  // namespace

Journal::Journal(Runtime& runtime,
                 FileSystem& files,
                 JournalIdentity identity,
                 const StorageSettings& settings,
                 JournalListener& listener,
                 DirectWrites& direct)
    : runtime_(runtime),
      process_(process_stats(runtime)),
      file_system_(files),
      identity_(std::move(identity)),
      settings_(settings),
      listener_(listener),
      direct_(direct),
      files_(runtime, identity_.syncs, join_path(identity_.directory, kGuardFolder), settings),
      progress_{.journal_id = runtime.random()},
      chunks_(runtime, files, settings, listener),
      planner_(settings),
      pending_file_(
          runtime,
          files,
          StateLocation::guard(identity_.directory).path(pending_file_name(runtime.shard())),
          settings),
      shared_commits_(runtime,
                      identity_.shared_writers,
                      identity_.directory,
                      identity_.syncs.state(),
                      progress_.journal_id),
      relaxed_copy_(runtime, settings, progress_.journal_id, *this, pending_file_),
      shared_copy_(runtime, settings, progress_.journal_id, *this, shared_commits_),
      eraser_(runtime, settings, *this, {files_, pending_file_, shared_commits_}),
      wake_(runtime),
      progressed_(runtime) {}

Task<Status> Journal::open() {
    const Status opened = co_await files_.open();
    if (!opened && opened.error().code == ErrorCode::no_space && patient_ && !error_)
        report_stall(opened.error());
    CO_TRY_STATUS(opened);
    running_ = true;
    runtime_.spawn(run());
    co_return Status();
}

Task<Status> Journal::close() {
    co_await eraser_.close();
    closing_ = true;
    wake_.notify_all();
    while (running_) {
        const Status woken = co_await progressed_.wait();
        if (!woken) break;
    }
    co_await relaxed_copy_.stop();
    pending_file_.close();
    co_await shared_copy_.stop();
    co_await files_.stop();
    if (error_) co_return std::unexpected(*error_);
    CO_TRY(Intact proof, identity_.syncs.prove_intact());
    // Whatever of the files a crash leaves from here on, replay will not take it.
    CO_TRY_STATUS(
        co_await retire_journal(identity_.syncs, StateLocation::guard(identity_.directory),
                                runtime_.shard(), progress_.journal_id, std::move(proof)));
    CO_TRY_STATUS(co_await pending_file_.remove());
    co_return co_await files_.remove_all();
}

// Memory.

bool Journal::fits(size_t bytes, JournalShare share) {
    const bool fits = has_capacity(bytes, share);
    if (!fits) planner_.note_lack_of_memory();
    return fits;
}

bool Journal::has_capacity(size_t bytes, JournalShare share) {
    const size_t reserve = settings_.chunk_budget_bytes / 2;
    const bool is_reserved = share == JournalShare::reserve;
    if (is_reserved && reserve_bytes_ != 0 && reserve_bytes_ + bytes > reserve) return false;
    if (error_) return false;
    if (live_bytes() >= settings_.journal_limit_bytes) return false;
    const size_t entry = entry_size(bytes);
    if (!has_file_for(entry)) return false;
    if (open_ != nullptr && open_->chunk->capacity - open_->end >= entry) return true;
    const size_t extra = is_reserved ? std::max(reserve, chunks_.chunk_size_for(entry)) : 0;
    return chunks_.can_add_chunk(entry, extra);
}

bool Journal::has_file_for(size_t entry_bytes) const {
    uint64_t sequence = plan_file_;
    uint64_t position = plan_position_;
    if (open_ != nullptr) {
        sequence = open_->file_sequence;
        position = open_->file_position + (open_->end - open_->begin);
    } else if (position > 0 && position + settings_.chunk_bytes > files_.planned_bytes(sequence)) {
        ++sequence;
        position = 0;
    }
    const uint64_t end = position + round_up_to_block(kGroupHeaderBytes + entry_bytes);
    return files_.can_take(sequence, end, synced_through_);
}

uint64_t Journal::live_bytes() const {
    // Bytes that were written directly count half: a restart reads them, but does not write them.
    return files_.live_bytes_from(synced_through_ + 1) + direct_bytes_ / 2;
}

JournalUsage Journal::usage() const {
    const uint64_t live = live_bytes();
    const auto exceeds = [this](uint64_t bytes, double part) {
        return static_cast<double>(bytes) >
               part * static_cast<double>(settings_.journal_limit_bytes);
    };
    const bool lacks_file = !has_file_for(entry_size(0));
    const bool is_filling = exceeds(live, kCheckpointAt);
    const bool is_behind = exceeds(undone_bytes_, kMaxUnflushed) || exceeds(live, kFullFlushAt);
    return {.memory_bytes = chunks_.memory_bytes(),
            .undone_bytes = undone_bytes_,
            .live_bytes = live,
            .wants_checkpoint = lacks_file || is_filling,
            .wants_full_flush = lacks_file || (is_filling && is_behind)};
}

void Journal::trim() {
    chunks_.trim();
    image_ = {};
}

JournalGroup& Journal::begin_group(Chunk& chunk) {
    // Files change between groups, early enough that a usual group fits: an entry knows its file
    // when it is placed, and the log can declare itself there.
    if (plan_position_ > 0 &&
        plan_position_ + settings_.chunk_bytes > files_.planned_bytes(plan_file_)) {
        ++plan_file_;
        ++plan_section_;
        plan_position_ = 0;
    }
    auto group = std::make_unique<JournalGroup>();
    group->sequence = ++progress_.newest_group;
    group->section = plan_section_;
    group->file_sequence = plan_file_;
    group->file_position = plan_position_;
    group->chunk = &chunk;
    group->begin = chunk.used;
    group->end = chunk.used + kGroupHeaderBytes;
    open_ = group.get();
    chunk.groups.push_back(std::move(group));
    unwritten_.push_back(open_);
    undone_.push_back(open_);
    wake_.notify_all();
    return *open_;
}

JournalGroup& Journal::open_group(size_t entry_bytes) {
    if (open_ != nullptr) {
        if (open_->chunk->capacity - open_->end >= entry_bytes) return *open_;
        seal(*open_);
    }
    return begin_group(chunks_.chunk_for_group(entry_bytes, expected_bytes_));
}

uint64_t Journal::section_of_next(size_t bytes) { return open_group(bytes).section; }

std::byte* Journal::extend(JournalGroup& group, size_t bytes) {
    std::byte* at = group.chunk->block->data() + group.end;
    group.end += bytes;
    planner_.note_entry(bytes, runtime_.now());
    return at;
}

Journal::Place Journal::add_append(uint64_t instance,
                                   Offset segment_base,
                                   uint64_t position,
                                   JournalAppend append) {
    const size_t batch_bytes = append.bytes;
    JournalGroup& group = open_group(kAppendHeaderBytes + batch_bytes);
    std::byte* head = extend(group, kAppendHeaderBytes);
    write_append_header(std::span<std::byte, kAppendHeaderBytes>(head, kAppendHeaderBytes),
                        instance, segment_base, position, batch_bytes);
    Place place;
    place.group = &group;
    place.offset_in_chunk = static_cast<uint32_t>(group.end);
    place.batch = {extend(group, batch_bytes), batch_bytes};
    ++group.pending_effects;
    if (append.share == JournalShare::reserve) {
        group.reserve_bytes += batch_bytes;
        reserve_bytes_ += batch_bytes;
    }
    if (append.is_replicated) group.has_replicated = true;
    route(group, append);
    return place;
}

JournalGroup& Journal::add_entry(const JournalEntry& entry) {
    const std::string bytes = encode_entry(entry);
    JournalGroup& group = open_group(bytes.size());
    std::memcpy(extend(group, bytes.size()), bytes.data(), bytes.size());
    if (entry.kind != EntryKind::declare && entry.kind != EntryKind::intent)
        ++group.pending_effects;
    if (entry.kind == EntryKind::local_start) group.has_local_start = true;
    if (removes_records(entry.kind)) group.has_removal = true;
    if (entry.kind != EntryKind::declare && !std::exchange(group.is_urgent, true))
        wake_.notify_all();
    return group;
}

void Journal::route(JournalGroup& group, const JournalAppend& append) {
    bool is_copied = false;
    if (append.durability == Durability::relaxed) {
        // The first relaxed batch brings the group's commit forward.
        if (!std::exchange(group.has_relaxed, true)) wake_.notify_all();
        is_copied = relaxed_copy_.request(group);
    } else {
        group.has_synced = true;
        planner_.note_synced_append(append.bytes, runtime_.now());
        is_copied = planner_.shares_commits() && shared_copy_.request(group);
    }
    if (!is_copied) group.is_urgent = true;
    if (planner_.commit_time(group) <= runtime_.now()) wake_.notify_all();
}

void Journal::entries_copied(std::span<const GroupMark> marks, bool is_synced) {
    if (!error_) listener_.entries_copied(marks, is_synced);
}

void Journal::expect(size_t bytes) {
    if (std::exchange(expected_bytes_, bytes) != 0) wake_.notify_all();
}

void Journal::hurry(uint64_t group) {
    if (open_ != nullptr && open_->sequence <= group && !std::exchange(open_->is_urgent, true))
        wake_.notify_all();
}

void Journal::lower_marks(uint64_t instance, Offset end) {
    relaxed_copy_.lower_marks(instance, end);
    shared_copy_.lower_marks(instance, end);
    for (JournalGroup* group : unwritten_) storage::lower_marks(group->marks, instance, end);
}

void Journal::effect_done(JournalGroup& group) {
    CHECK(group.pending_effects > 0, "an effect is done once");
    --group.pending_effects;
    if (group.is_done()) advance_done();
}

void Journal::advance_done() {
    while (!undone_.empty() && undone_.front()->is_done()) {
        progress_.effects_done_through = undone_.front()->sequence;
        undone_bytes_ -= undone_.front()->end - undone_.front()->begin;
        reserve_bytes_ -= undone_.front()->reserve_bytes;
        undone_.pop_front();
    }
}

void Journal::synced_through(uint64_t group, Intact /*proof*/) {
    synced_through_ = std::max(synced_through_, group);
    while (!direct_groups_.empty() && direct_groups_.front().first <= synced_through_) {
        direct_bytes_ -= direct_groups_.front().second;
        direct_groups_.pop_front();
    }
}

// Erasure.

uint64_t Journal::begin_section() {
    if (!settings_.faults.planted("section-without-declarations")) ++plan_section_;
    return section_start_ = progress_.newest_group + 1;
}

/// It takes two groups at most: the first of the section, and one that names it.
void Journal::request_group() {
    const bool would_help = files_.oldest_needed() < section_start_ &&
                            synced_through_ + 1 >= section_start_;
    // Like an append, it must not take the last file of a journal that may not grow.
    if (would_help && unwritten_.empty() && has_file_for(entry_size(0)))
        open_group(0).is_urgent = true;
}

// Disk.

void Journal::seal(JournalGroup& group) {
    Chunk& chunk = *group.chunk;
    const size_t size = group.end - group.begin;
    const size_t padded = pad_to_block(chunk.block->data() + group.begin, size);
    group.padding = padded - size;
    group.end = chunk.used = group.begin + padded;
    group.sealed = true;
    undone_bytes_ += padded;
    plan_position_ = group.file_position + padded;
    if (open_ == &group) open_ = nullptr;
}

/// It is the first group of a section, and never later than the previous group (direct_segment.h).
uint64_t Journal::oldest_needed_by(const JournalGroup& group) const {
    const uint64_t unsynced = synced_through_ + 1;
    const uint64_t oldest = std::max(files_.start_of_file_with(unsynced), files_.oldest_needed());
    const bool may_start_at_section =
        section_start_ <= unsynced && section_start_ < group.sequence;
    return may_start_at_section ? std::max(oldest, section_start_) : oldest;
}

GroupHeader Journal::header_of(JournalGroup& group) const {
    GroupHeader header;
    if (group.has_local_start || relaxed_copy_.is_announced())
        header.version = kUnsharedJournalVersion;
    if (shared_copy_.is_announced()) header.version = kSharedJournalVersion;
    header.journal_id = progress_.journal_id;
    header.file_sequence = group.file_sequence;
    header.sequence = group.sequence;
    header.previous_crc = previous_crc_;
    header.shard = runtime_.shard().value();
    header.oldest_needed = group.oldest_needed = oldest_needed_by(group);
    header.directory_id = identity_.directory_id;
    header.files = files_.lasting_files();
    return header;
}

Task<> Journal::wait_until_due(const JournalGroup& group) {
    while (!closing_ && !error_ && runtime_.now() < planner_.commit_time(group)) {
        auto woken = wake_.wait();
        auto timeout = runtime_.sleep_until(planner_.commit_time(group));
        co_await when_any(woken, timeout);
    }
}

Task<> Journal::run() {
    while (!error_) {
        if (unwritten_.empty()) {
            if (closing_) break;
            const Status woken = co_await wake_.wait();
            if (!woken) break;
            continue;
        }
        JournalGroup& group = *unwritten_.front();
        if (runtime_.now() < planner_.commit_time(group)) co_await wait_until_due(group);
        while (expected_bytes_ != 0 && !group.sealed) (void)co_await wake_.wait();
        if (error_) break;
        if (!group.sealed) seal(group);
        planner_.begin_commit(group.entry_bytes(), runtime_.now());
        listener_.commit_began();
        const Duration busy_before = shard_busy_time();
        bool is_direct = false;
        const Result<size_t> written = co_await commit(group, is_direct);
        if (!written) fail_with(written.error());
        if (error_) {  // Perhaps declared dead by others meanwhile: nothing more is acknowledged.
            if (is_direct) direct_.finish(false);
            break;
        }
        const bool has_replicated = group.has_replicated;
        finish_commit(group, *written, is_direct, shard_busy_time() - busy_before);
        const Duration pause = has_replicated ? planner_.follower_pause() : Duration();
        const bool next_can_grow = !unwritten_.empty() && !unwritten_.front()->sealed;
        if (pause > Duration() && next_can_grow) (void)co_await runtime_.sleep_for(pause);
    }
    running_ = false;
    progressed_.notify_all();
}

Duration Journal::shard_busy_time() const {
    return process_ == nullptr ? Duration() : process_->busy_time();
}

void Journal::finish_commit(JournalGroup& group,
                            size_t written,
                            bool is_direct,
                            Duration shard_busy) {
    unwritten_.pop_front();
    group.durable = true;
    progress_.durable_through = group.sequence;
    durable_section_ = group.section;
    note_saved(group, group.end - group.begin - written);
    if (is_direct) direct_.finish(true);
    files_.needed_from(group.oldest_needed);
    const Duration took =
        planner_.end_commit(is_direct ? Route::direct : Route::journal, files_.is_in_zeroed_file(),
                            shard_busy, runtime_.now());
    files_.may_zero(!planner_.has_backlog(runtime_.now()));
    relaxed_copy_.note_durable(group.sequence);
    shared_copy_.note_durable(group.sequence);
    if (group.has_removal) eraser_.note_removal();
    listener_.group_durable(group, written, took);
    advance_done();
    progressed_.notify_all();
}

/// The groups behind it were planned as if it took its whole size in the file.
void Journal::note_saved(const JournalGroup& group, size_t bytes) {
    if (bytes == 0) return;
    direct_groups_.emplace_back(group.sequence, bytes);
    direct_bytes_ += bytes;
    for (JournalGroup* later : unwritten_) {
        if (later->file_sequence == group.file_sequence) later->file_position -= bytes;
    }
    if (plan_file_ == group.file_sequence) plan_position_ -= bytes;
}

Task<Result<size_t>> Journal::commit(JournalGroup& group, bool& is_direct) {
    const GroupHeader header = header_of(group);
    const std::optional<size_t> min_run = planner_.min_direct_bytes(group, runtime_.now());
    std::vector<DirectRun> runs = direct_.begin(group, durable_section_, min_run);
    if (!runs.empty()) {
        progress_.writing_since = runtime_.now();
        auto writing = write_with_direct_runs(group, header, std::move(runs));
        const Result<size_t> written = co_await std::move(writing);
        progress_.writing_since = kNever;
        is_direct = written.has_value();
        if (is_direct) co_return written;
        direct_.finish(false);
        if (error_ || written.error().code != ErrorCode::no_space) co_return written;
        // Nothing of the group was acknowledged, so it may be overwritten with all its batches.
    }
    co_return co_await write_when_possible(group, header);
}

Task<Result<size_t>> Journal::write_with_direct_runs(JournalGroup& group,
                                                     GroupHeader header,
                                                     std::vector<DirectRun> runs) {
    const std::span<const std::byte> whole(group.chunk->block->data() + group.begin,
                                           group.end - group.begin - group.padding);
    size_t capacity = group.end - group.begin + kJournalBlockBytes;
    for (const DirectRun& run : runs) capacity = capacity + kEntryHeaderBytes - run.batch_bytes;
    capacity = std::bit_ceil(capacity);
    if (!image_ || image_->capacity() < capacity || image_->is_shared()) {
        image_ = file_system_.write_block(capacity);
    }
    const std::span<std::byte> image(image_->data(), capacity);
    const size_t size =
        kGroupHeaderBytes + encode_with_direct_runs(whole.subspan(kGroupHeaderBytes), runs,
                                                    image.subspan(kGroupHeaderBytes));
    previous_crc_ = seal_group(image.first(size), header, BatchCrcs::verified);
    const Buffer blocks{image_, 0, pad_to_block(image.data(), size)};
    std::vector<Task<Status>> writes;
    writes.push_back(direct_.write());
    writes.push_back(write_blocks(group, header, blocks));
    auto all = when_all(runtime_, std::move(writes));
    const std::vector<Status> results = co_await std::move(all);
    for (const Status& result : results) {
        if (!result && result.error().code == ErrorCode::io_error) CO_TRY_STATUS(result);
    }
    for (const Status& result : results) CO_TRY_STATUS(result);
    co_return blocks.size();
}

Task<Result<size_t>> Journal::write_when_possible(JournalGroup& group, GroupHeader header) {
    const Buffer blocks{group.chunk->block, group.begin, group.end - group.begin};
    const std::span<std::byte> bytes(group.chunk->block->data() + group.begin,
                                     blocks.size() - group.padding);
    previous_crc_ = seal_group(bytes, header, BatchCrcs::verified);
    for (Backoff backoff = space_backoff(runtime_, settings_);;) {
        progress_.writing_since = runtime_.now();
        const Status done = co_await write_blocks(group, header, blocks);
        progress_.writing_since = kNever;
        if (done) co_return blocks.size();
        if (done.error().code != ErrorCode::no_space || error_ || !patient_) CO_TRY_STATUS(done);
        report_stall(done.error());
        CO_TRY_STATUS(co_await backoff.sleep());
    }
}

void Journal::report_stall(const Error& why) {
    std::set<uint64_t> in_doubt;
    for (const JournalGroup* group : unwritten_) {
        for (const GroupMark& mark : group->marks) in_doubt.insert(mark.instance);
    }
    listener_.journal_stalled(why, in_doubt);
}

Task<Status> Journal::write_blocks(JournalGroup& group, GroupHeader header, Buffer blocks) {
    CO_TRY(File * file, co_await files_.file_for(group.file_sequence, group.sequence,
                                                 group.file_position + blocks.size()));
    co_await files_.begin_write(header, group.file_position, blocks.size());
    co_return co_await identity_.syncs.write_synced(*file, group.file_position, blocks,
                                                    DirectorySync::Scope::these_bytes);
}

Task<Status> Journal::wait_durable(uint64_t group) {
    hurry(group);
    while (progress_.durable_through < group) {
        if (error_) co_return std::unexpected(*error_);
        CO_TRY_STATUS(co_await progressed_.wait());
    }
    co_return Status();
}

void Journal::fail_with(const Error& why) {
    if (error_) return;
    error_ = Error{ErrorCode::kafka_storage_error, why.detail};
    eraser_.stop();
    listener_.journal_failed(*error_);
    wake_.notify_all();
    progressed_.notify_all();
}

}  // namespace ottla::storage
