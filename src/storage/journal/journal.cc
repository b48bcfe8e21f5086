// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <set>

#include "storage/journal/commit_delay.h"
#include "storage/journal/journal_replay.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {
/// Blocks kept for the next chunk; more go back to the heap.
constexpr size_t kSpareBlocks = 4;

constexpr FileOp::WriteMode kSyncedWrite{.then_sync = true, .syncs_only_itself = true};

/// From a huge page, a write is one piece for the disk instead of one for each block. But a new huge
/// page can stall a virtual machine for milliseconds. So a journal takes them only after a quick
/// series of large groups, and then reuses them until it is idle.
bool is_followed_by_huge_page(const Chunk& last, Instant now) {
    constexpr size_t kLargeGroupBytes = 3 * kJournalBlockBytes;
    constexpr Duration kMaxFillTime = std::chrono::milliseconds(250);
    return last.capacity >= kHugePageBytes ||
           (now - last.begun <= kMaxFillTime && last.used >= last.groups.size() * kLargeGroupBytes);
}

/// A group ends with its chunk. A rest that is much smaller than the groups before it would cost a commit of its own.
bool takes_next_group(const Chunk& chunk, size_t entry_bytes) {
    const size_t rest = chunk.capacity - chunk.used;
    return rest >= kGroupHeaderBytes + entry_bytes && rest * 3 * chunk.groups.size() >= chunk.used;
}

/// Of a batch; a declaration may come with it.
size_t entry_size(size_t batch_bytes) { return kAppendHeaderBytes + batch_bytes + 1024; }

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
      file_system_(files),
      identity_(std::move(identity)),
      settings_(settings),
      listener_(listener),
      direct_(direct),
      files_(runtime, files, identity_.directory, settings),
      id_(runtime.random()),
      pending_(runtime,
               files,
               join_path(identity_.directory, pending_file_name(runtime.shard())),
               id_,
               settings,
               *this),
      sharer_(runtime, identity_.shared_writers, identity_.directory, id_, settings, *this),
      window_(settings.commit_window_bytes.value_or(settings.chunk_bytes / 4),
              settings.commit_window_bytes.value_or(settings.chunk_bytes)),
      wake_(runtime),
      progress_(runtime),
      commit_changed_(runtime) {}

Task<Status> Journal::open() {
    CO_TRY_STATUS(co_await files_.open());
    running_ = true;
    runtime_.spawn(run());
    co_return Status();
}

Task<Status> Journal::close() {
    closing_ = true;
    wake_.notify_all();
    while (running_) {
        const Status woken = co_await progress_.wait();
        if (!woken) break;
    }
    co_await pending_.stop();
    co_await sharer_.stop();
    co_await files_.stop();
    if (error_) co_return std::unexpected(*error_);
    // Whatever of the files a crash leaves from here on, replay will not take it.
    CO_TRY_STATUS(
        co_await retire_journal(file_system_, identity_.directory, runtime_.shard(), id_));
    CO_TRY_STATUS(co_await pending_.remove());
    co_return co_await files_.remove_all();
}

// Memory.

size_t Journal::chunk_size_for(size_t entry_bytes) const {
    const bool is_busy =
        !chunks_.empty() && is_followed_by_huge_page(*chunks_.back(), runtime_.now());
    size_t usual = settings_.chunk_bytes;
    if (usual == kHugePageBytes && !is_busy) usual /= 2;
    return std::max(usual, round_up_to_block(kGroupHeaderBytes + entry_bytes));
}

bool Journal::may_evict_front() const {
    if (chunks_.empty()) return false;
    const Chunk& front = *chunks_.front();
    return (open_ == nullptr || open_->chunk != &front) && front.is_done();
}

bool Journal::fits(size_t bytes) { return fits_within(bytes, 0); }

bool Journal::fits_reserve(size_t bytes) {
    const size_t reserve = settings_.chunk_budget_bytes / 2;
    if (reserve_bytes_ != 0 && reserve_bytes_ + bytes > reserve) return false;
    return fits_within(bytes, std::max(reserve, chunk_size_for(entry_size(bytes))));
}

void Journal::charge_reserve(JournalGroup& group, size_t bytes) {
    group.reserve_bytes += bytes;
    reserve_bytes_ += bytes;
}

bool Journal::fits_within(size_t bytes, size_t extra_memory) {
    if (error_) return false;
    if (live_bytes() >= settings_.journal_limit_bytes) return false;
    const size_t entry = entry_size(bytes);
    if (!has_file_for(entry)) return false;
    if (open_ != nullptr && open_->chunk->capacity - open_->end >= entry) return true;
    const size_t wanted = chunk_size_for(entry);
    const size_t budget = settings_.chunk_budget_bytes;
    while (memory_bytes_ + wanted > budget && may_evict_front()) evict_front();
    if (memory_bytes_ + wanted <= budget + extra_memory || chunks_.empty()) return true;
    return chunks_.size() == 1 && chunks_.back()->is_done() && open_ == nullptr;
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

bool Journal::wants_checkpoint() const {
    return live_bytes() * 4 > settings_.journal_limit_bytes * 3 || !has_file_for(entry_size(0));
}

bool Journal::wants_full_flush() const {
    if (!wants_checkpoint()) return false;
    const uint64_t limit = settings_.journal_limit_bytes;
    return undone_bytes_ * 4 > limit || live_bytes() * 16 > limit * 15 ||
           !has_file_for(entry_size(0));
}

std::vector<uint64_t> Journal::in_doubt() const {
    std::set<uint64_t> instances;
    for (const JournalGroup* group : unwritten_) {
        for (const GroupMark& mark : group->marks) instances.insert(mark.instance);
    }
    return {instances.begin(), instances.end()};
}

Chunk& Journal::add_chunk(size_t at_least) {
    auto chunk = std::make_unique<Chunk>();
    std::erase_if(spare_, [&](const BlockRef& block) {
        return block->capacity() < at_least && at_least <= settings_.chunk_bytes;
    });
    if (!spare_.empty() && spare_.back()->capacity() >= at_least) {
        chunk->block = std::move(spare_.back());
        spare_.pop_back();
    } else {
        chunk->block = file_system_.write_block(at_least);
    }
    chunk->capacity = chunk->block->capacity();
    chunk->begun = runtime_.now();
    memory_bytes_ += chunk->capacity;
    chunks_.push_back(std::move(chunk));
    return *chunks_.back();
}

void Journal::evict_front() {
    Chunk& chunk = *chunks_.front();
    for (const auto& group : chunk.groups) {
        for (const GroupMark& mark : group->marks) listener_.chunk_evicted(mark.instance, chunk);
    }
    memory_bytes_ -= chunk.capacity;
    const bool reusable = chunk.capacity <= settings_.chunk_bytes && !chunk.block->is_shared();
    if (reusable && spare_.size() < kSpareBlocks) spare_.push_back(std::move(chunk.block));
    chunks_.pop_front();
}

void Journal::trim() {
    while (may_evict_front()) evict_front();
    spare_ = {};
    image_ = {};
}

JournalGroup& Journal::begin_group(Chunk& chunk) {
    // Files change between groups, early enough that a usual group fits: an entry knows its file
    // when it is placed, and the log can declare itself there.
    if (plan_position_ > 0 &&
        plan_position_ + settings_.chunk_bytes > files_.planned_bytes(plan_file_)) {
        ++plan_file_;
        plan_position_ = 0;
    }
    auto group = std::make_unique<JournalGroup>();
    group->sequence = next_sequence_++;
    group->file_sequence = plan_file_;
    group->file_position = plan_position_;
    group->chunk = &chunk;
    group->begin = chunk.used;
    group->end = chunk.used + kGroupHeaderBytes;
    open_ = group.get();
    chunk.groups.push_back(std::move(group));
    if (unwritten_.empty()) progress_time_ = runtime_.now();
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
    Chunk* chunk = chunks_.empty() ? nullptr : chunks_.back().get();
    if (chunk == nullptr || !takes_next_group(*chunk, std::max(entry_bytes, expected_bytes_))) {
        chunk = &add_chunk(chunk_size_for(entry_bytes));
    }
    return begin_group(*chunk);
}

uint64_t Journal::file_of_next(size_t bytes) { return open_group(bytes).file_sequence; }

std::byte* Journal::extend(JournalGroup& group, size_t bytes) {
    std::byte* at = group.chunk->block->data() + group.end;
    group.end += bytes;
    waiting_bytes_ += bytes;
    return at;
}

Journal::Place Journal::add_append(uint64_t instance,
                                   Offset segment_base,
                                   uint64_t position,
                                   size_t batch_bytes) {
    JournalGroup& group = open_group(kAppendHeaderBytes + batch_bytes);
    std::byte* head = extend(group, kAppendHeaderBytes);
    write_append_header(std::span<std::byte, kAppendHeaderBytes>(head, kAppendHeaderBytes),
                        instance, segment_base, position, batch_bytes);
    Place place;
    place.group = &group;
    place.offset_in_chunk = static_cast<uint32_t>(group.end);
    place.batch = {extend(group, batch_bytes), batch_bytes};
    ++group.pending_effects;
    return place;
}

JournalGroup& Journal::add_entry(const JournalEntry& entry) {
    const std::string bytes = encode_entry(entry);
    JournalGroup& group = open_group(bytes.size());
    std::memcpy(extend(group, bytes.size()), bytes.data(), bytes.size());
    if (entry.kind != EntryKind::declare && entry.kind != EntryKind::intent)
        ++group.pending_effects;
    if (entry.kind == EntryKind::local_start) group.has_local_start = true;
    if (entry.kind != EntryKind::declare && !std::exchange(group.is_urgent, true))
        wake_.notify_all();
    return group;
}

void Journal::note_append(JournalGroup& group, size_t bytes, Durability durability) {
    if (durability == Durability::relaxed) {
        if (!std::exchange(group.has_relaxed, true)) wake_.notify_all();
        pending_.request(group);
    } else {
        group.has_synced = true;
        if (!sharer_.request(group, bytes, latency())) group.is_urgent = true;
        if (bytes <= max_small_bytes()) window_.note_small_write();
    }
    if (!may_defer(group)) wake_.notify_all();
}

void Journal::entries_written(std::span<const GroupMark> marks) {
    if (!error_) listener_.entries_written(marks);
}

void Journal::entries_synced(std::span<const GroupMark> marks) {
    if (!error_) listener_.entries_synced(marks);
}

void Journal::expect(size_t bytes) {
    if (std::exchange(expected_bytes_, bytes) != 0) wake_.notify_all();
}

void Journal::hurry(uint64_t group) {
    if (open_ != nullptr && open_->sequence <= group && !std::exchange(open_->is_urgent, true))
        wake_.notify_all();
}

void Journal::lower_marks(uint64_t instance, Offset end) {
    pending_.lower_marks(instance, end);
    sharer_.lower_marks(instance, end);
    for (JournalGroup* group : unwritten_) storage::lower_marks(group->marks, instance, end);
}

void Journal::effect_done(JournalGroup& group) {
    CHECK(group.pending_effects > 0, "an effect is done once");
    --group.pending_effects;
    if (group.is_done()) advance_done();
}

void Journal::advance_done() {
    while (!undone_.empty() && undone_.front()->is_done()) {
        done_through_ = undone_.front()->sequence;
        undone_bytes_ -= undone_.front()->end - undone_.front()->begin;
        reserve_bytes_ -= undone_.front()->reserve_bytes;
        undone_.pop_front();
    }
}

void Journal::synced_through(uint64_t group) {
    synced_through_ = std::max(synced_through_, group);
    while (!direct_groups_.empty() && direct_groups_.front().first <= synced_through_) {
        direct_bytes_ -= direct_groups_.front().second;
        direct_groups_.pop_front();
    }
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

GroupHeader Journal::header_of(JournalGroup& group) const {
    GroupHeader header;
    if (group.has_local_start || pending_.is_started()) header.version = kUnsharedJournalVersion;
    if (sharer_.is_open()) header.version = kSharedJournalVersion;
    header.journal_id = id_;
    header.file_sequence = group.file_sequence;
    header.sequence = group.sequence;
    header.previous_crc = previous_crc_;
    header.shard = runtime_.shard().value();
    header.oldest_needed = group.oldest_needed = files_.start_of_file_with(synced_through_ + 1);
    header.directory_id = identity_.directory_id;
    header.files = files_.lasting_files();
    return header;
}

bool Journal::may_defer(const JournalGroup& group) const {
    return !group.is_urgent && !group.sealed && waiting_bytes_ < window_.bytes() &&
           (!group.has_relaxed || pending_.is_keeping_up()) && !closing_ && !error_;
}

Task<> Journal::defer(const JournalGroup& group) {
    while (may_defer(group)) {
        const Instant due =
            progress_time_ + (group.has_relaxed ? relaxed_commit_interval(waiting_bytes_)
                                                : shared_commit_interval(latency()));
        if (runtime_.now() >= due) break;
        auto woken = wake_.wait();
        auto timeout = runtime_.sleep_until(due);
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
        if (may_defer(group)) co_await defer(group);
        while (expected_bytes_ != 0 && !group.sealed) (void)co_await wake_.wait();
        if (error_) break;
        if (!group.sealed) seal(group);
        const Instant begun = progress_time_ = runtime_.now();
        running_bytes_ = group.entry_bytes();
        waiting_bytes_ -= running_bytes_;
        commit_changed_.notify_all();
        bool is_direct = false;
        const Result<size_t> written = co_await commit(group, is_direct);
        if (!written) fail_with(written.error());
        if (error_) {  // Perhaps declared dead by others meanwhile: nothing more is acknowledged.
            if (is_direct) direct_.finish(false);
            break;
        }
        unwritten_.pop_front();
        group.durable = true;
        durable_through_ = group.sequence;
        durable_file_ = group.file_sequence;
        note_saved(group, group.end - group.begin - *written);
        if (is_direct) direct_.finish(true);
        files_.needed_from(group.oldest_needed);
        const Duration took = runtime_.now() - begun;
        const Duration delay = group.has_replicated ? commit_delay(took) : Duration();
        note_duration(group, *written, took);
        commit_changed_.notify_all();
        pending_.note_commit();
        sharer_.note_commit(group);
        listener_.group_took(*written, took);
        listener_.group_durable(group);
        advance_done();
        progress_.notify_all();
        const bool next_can_grow = !unwritten_.empty() && !unwritten_.front()->sealed;
        if (delay > Duration() && next_can_grow) (void)co_await runtime_.sleep_for(delay);
    }
    running_ = false;
    progress_.notify_all();
}

void Journal::note_duration(const JournalGroup& group, size_t written, Duration took) {
    const WritePath::Commit commit{
        .bytes = std::exchange(running_bytes_, 0),
        .direct_bytes = group.end - group.begin - written,
        .took = took,
        .is_full = group.entry_bytes() + waiting_bytes_ >= window_.bytes() / 4 * 3,
        .is_zeroed = files_.is_in_zeroed_file()};
    last_commit_time_ = took;
    window_.note_commit(commit.bytes, took, commit.direct_bytes > 0);
    path_.note_commit(commit, runtime_.now());
    files_.may_zero(!has_backlog());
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
    if (std::vector<DirectRun> runs = direct_.begin(group, durable_file_); !runs.empty()) {
        writing_since_ = runtime_.now();
        auto writing = write_with_direct_runs(group, header, std::move(runs));
        const Result<size_t> written = co_await std::move(writing);
        writing_since_ = kNever;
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
    writes.push_back(write_blocks(group, blocks));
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
    while (true) {
        writing_since_ = runtime_.now();
        const Status done = co_await write_blocks(group, blocks);
        writing_since_ = kNever;
        if (done) co_return blocks.size();
        if (done.error().code != ErrorCode::no_space || error_ || !patient_) CO_TRY_STATUS(done);
        listener_.journal_stalled(done.error());
        CO_TRY_STATUS(co_await runtime_.sleep_for(settings_.disk_interval));
    }
}

Task<Status> Journal::write_blocks(JournalGroup& group, Buffer blocks) {
    CO_TRY(File * file, co_await files_.file_for(group.file_sequence, group.sequence,
                                                 group.file_position + blocks.size()));
    auto done = co_await file->write(group.file_position, blocks, kSyncedWrite);
    if (!done && settings_.faults.planted("retry-failed-sync")) done = co_await file->sync();
    CO_TRY_STATUS(done);
    co_return Status();
}

Task<Status> Journal::wait_durable(uint64_t group) {
    hurry(group);
    while (durable_through_ < group) {
        if (error_) co_return std::unexpected(*error_);
        CO_TRY_STATUS(co_await progress_.wait());
    }
    co_return Status();
}

void Journal::fail_with(const Error& why) {
    if (error_) return;
    error_ = Error{ErrorCode::kafka_storage_error, why.detail};
    listener_.journal_failed(*error_);
    commit_changed_.notify_all();
    wake_.notify_all();
    progress_.notify_all();
}

}  // namespace ottla::storage
