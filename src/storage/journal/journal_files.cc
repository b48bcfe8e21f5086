// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/journal_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "storage/journal/journal_format.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {

static_assert(kJournalBlockBytes == kDirectAlignment);

namespace {
/// One is written, one is about to be, and one waits for the checkpoint that gives it back.
constexpr size_t kFewestFiles = 3;
/// Between two pieces of zeros, while there is time.
constexpr Duration kZeroingPause = std::chrono::milliseconds(20);
constexpr Duration kMaxZeroingPause = std::chrono::milliseconds(500);

/// A journal that has made so many commits to blocks that were not zeroed is not idle.
constexpr uint64_t kMaxUnzeroedGroups = 32;

/// The next file is prepared from an eighth of the current one, and should be ready at three quarters.
bool is_zeroing_ahead(uint64_t zeroed, uint64_t to_zero, uint64_t used, uint64_t file_bytes) {
    constexpr uint64_t kParts = 1024;
    const uint64_t due = kParts / 8 + zeroed * (kParts * 5 / 8) / to_zero;
    return used * kParts / file_bytes < due;
}

/// What takes the place of a file's first group when that is erased. A start reads the whole of a file without a first
/// group. This one tells it the age of the file, and with sequence 0 it can be part of no chain.
Buffer erased_front(GroupHeader header) {
    header.sequence = header.oldest_needed = 0;
    header.previous_crc = 0;
    BlockRef block = make_block(kJournalBlockBytes, kDirectAlignment);
    std::memset(block->data(), 0, kJournalBlockBytes);
    seal_group({block->data(), kGroupHeaderBytes}, header);
    return {std::move(block), 0, kJournalBlockBytes};
}
}  // namespace

JournalFiles::JournalFiles(Runtime& runtime,
                           DirectorySync& syncs,
                           std::string directory,
                           const StorageSettings& settings)
    : runtime_(runtime),
      syncs_(syncs),
      files_(syncs.files()),
      directory_(std::move(directory)),
      settings_(settings),
      gate_(runtime) {}

uint64_t JournalFiles::bytes_of_next() const {
    if (!growing_) return settings_.journal_first_file_bytes;
    const size_t doublings = std::clamp<size_t>(live_.size() + free_.size(), 1, 8) - 1;
    return std::min(settings_.journal_first_file_bytes << doublings, settings_.journal_file_bytes);
}

/// A file is left when less than a chunk remains.
bool JournalFiles::is_zeroed(const Slot& slot) const {
    return slot.written_bytes + settings_.chunk_bytes > slot.bytes;
}

uint64_t JournalFiles::planned_bytes(uint64_t sequence) const {
    if (live_.empty() || live_.back()->sequence != sequence) {
        if (sequence <= 1) return settings_.journal_first_file_bytes;
        return growing_ && !free_.empty() ? free_.front()->bytes : bytes_of_next();
    }
    const bool has_better = growing_ && !free_.empty() && is_zeroed(*free_.front());
    return has_better && !is_zeroed(*live_.back()) ? 0 : live_.back()->bytes;
}

bool JournalFiles::can_take(uint64_t sequence, uint64_t end, uint64_t synced_through) const {
    if (growing_) return true;
    const bool begun = !live_.empty() && live_.back()->sequence == sequence;
    const uint64_t bytes = begun ? live_.back()->bytes : settings_.journal_first_file_bytes;
    const uint64_t last = live_.empty() ? 0 : live_.back()->sequence;
    const uint64_t wanted = (sequence - last) + (end > bytes ? 1 : 0);
    const size_t files = live_.size() + free_.size();
    const size_t there = free_.size() + kFewestFiles - std::min(kFewestFiles, files);
    if (wanted == 0) return true;
    // No checkpoint can give back more than everything: a batch larger than a file waits for that.
    if (live_.empty() || live_.back()->last_group <= synced_through) return true;
    // The last one is for the group that gives others back. If deletions took it, one more is made.
    const bool gives_back = live_.size() > 1 && live_.front()->last_group <= synced_through;
    return gives_back ? wanted <= std::max<size_t>(there, 1) : wanted < there;
}

Task<Status> JournalFiles::open() {
    CO_TRY(auto slot, co_await make_slot(settings_.journal_first_file_bytes, false));
    free_.push_back(std::move(slot));
    co_return Status();
}

size_t JournalFiles::take_number() {
    const auto free = std::ranges::find(numbers_, Number::free);
    const auto number = static_cast<size_t>(free - numbers_.begin());
    if (free == numbers_.end()) numbers_.push_back(Number::free);
    numbers_[number] = Number::taken;
    return number;
}

uint32_t JournalFiles::lasting_files() const {
    const auto is_lasting = [](Number number) { return number == Number::lasting; };
    return static_cast<uint32_t>(std::ranges::find_if_not(numbers_, is_lasting) - numbers_.begin());
}

Task<Result<std::unique_ptr<JournalFiles::Slot>>> JournalFiles::make_slot(uint64_t bytes,
                                                                          bool zeroed) {
    auto slot = std::make_unique<Slot>(runtime_);
    const size_t number = take_number();
    slot->path = join_path(directory_, journal_file_name(runtime_.shard(), number));
    slot->bytes = bytes;
    OpenOptions options;
    options.write = true;
    options.create = true;
    options.exclusive = true;
    options.direct = true;
    options.lane = IoLane::journal;
    auto opened = co_await files_.open(slot->path, options);
    if (!opened) {
        numbers_[number] = Number::free;
        co_return std::unexpected(opened.error());
    }
    slot->file = *std::move(opened);
    every_path_.push_back(slot->path);
    const Status filled = co_await fill_slot(*slot, zeroed);
    if (filled) {
        numbers_[number] = Number::lasting;
        every_slot_.push_back(slot.get());
        co_return slot;
    }
    // Part of it may be allocated, which others need now.
    slot->file.reset();
    const Status removed = co_await remove_file(files_, slot->path);
    if (removed) std::erase(every_path_, slot->path);
    if (removed) numbers_[number] = Number::free;
    co_return std::unexpected(filled.error());
}

Task<Status> JournalFiles::fill_slot(Slot& slot, bool zeroed) {
    CO_TRY_STATUS(co_await slot.file->allocate(0, slot.bytes));
    if (zeroed) CO_TRY_STATUS(co_await write_zeros(slot));
    CO_TRY_STATUS(co_await syncs_.sync_file(*slot.file));
    co_return co_await syncs_.sync_folder(directory_);
}

/// Through a descriptor of the bulk lane, in pieces, so that the journal's own thread stays free; and no faster
/// than the journal needs it, since each of its syncs waits behind the pieces that the disk has.
Task<Status> JournalFiles::write_zeros(Slot& slot) {
    CO_TRY(const auto file, co_await files_.open(slot.path, {.write = true, .direct = true}));
    Duration fastest = kMaxZeroingPause;
    while (slot.written_bytes < slot.bytes && may_zero_ && !gate_.is_closed()) {
        const Slot& now = *current();
        const bool has_time =
            is_zeroing_ahead(slot.written_bytes, slot.bytes, now.used_bytes, now.bytes);
        const Duration min_pause = is_zeroed(now) ? kZeroingPause : Duration();
        const Instant began = runtime_.now();
        const Chain piece = zero_blocks(
            std::min((has_time ? 1 : 2) * kZeroPieceBytes, slot.bytes - slot.written_bytes));
        CO_TRY_STATUS(co_await file->write(slot.written_bytes, piece));
        slot.written_bytes += piece.size();
        const Duration took = runtime_.now() - began;
        fastest = std::min(fastest, took);
        // If the device is queueing, commits to blocks that are not zeroed are the smaller harm.
        if (!has_time && took <= 2 * fastest) continue;
        // All shards together leave the device alone most of the time.
        const Duration pause =
            std::clamp<Duration>(4 * settings_.shards * took, min_pause, kMaxZeroingPause);
        CO_TRY_STATUS(co_await runtime_.sleep_for(pause));
    }
    co_return Status();
}

bool JournalFiles::should_prepare(const Slot& slot) const {
    // In memory, zeros make no commit faster, and a file that is made meanwhile would be one too many.
    if (preparing_ || gate_.is_closed() || !settings_.journal_grows) return false;
    if (!growing_)
        return free_.empty() && live_.size() < kFewestFiles && slot.used_bytes > slot.bytes / 2;
    if (!free_.empty()) return may_zero_ && !is_zeroed(*free_.front());
    return slot.used_bytes > slot.bytes / 8 ||
           (!is_zeroed(slot) && slot.last_group - slot.first_group >= kMaxUnzeroedGroups);
}

/// A failure shows again, and is reported, where the file is needed.
Task<> JournalFiles::prepare() {
    const Gate::Pass pass = gate_.enter();
    if (!pass) co_return;
    if (free_.empty()) {
        auto slot = co_await make_slot(bytes_of_next(), true);
        if (slot) free_.push_back(*std::move(slot));
    } else {
        std::unique_ptr<Slot> slot = std::move(free_.front());
        free_.erase(free_.begin());
        // The first commit syncs the zeros. Without them the file is only slower, so they are not tried again.
        const Status zeroed = co_await write_zeros(*slot);
        if (!zeroed) slot->written_bytes = slot->bytes;
        free_.push_back(std::move(slot));
    }
    preparing_ = false;
}

JournalFiles::Slot* JournalFiles::take_free() {
    if (free_.empty()) return nullptr;
    live_.push_back(std::move(free_.front()));
    free_.erase(free_.begin());
    return live_.back().get();
}

Task<Result<File*>> JournalFiles::file_for(uint64_t sequence, uint64_t group, uint64_t end) {
    Slot* slot = current();
    if (slot == nullptr || slot->sequence != sequence) {
        slot = take_free();
        if (slot == nullptr) {
            auto made = co_await make_slot(bytes_of_next(), false);
            if (!made && made.error().code == ErrorCode::no_space && growing_) {
                growing_ = false;
                made = co_await make_slot(bytes_of_next(), false);
            }
            if (!made) co_return std::unexpected(made.error());
            live_.push_back(*std::move(made));
            slot = live_.back().get();
        }
        slot->sequence = sequence;
        slot->first_group = group;
    }
    slot->last_group = group;
    slot->used_bytes = end;
    if (end > slot->bytes) {  // One batch larger than a file.
        CO_TRY([[maybe_unused]] size_t grown,
               co_await slot->file->allocate(slot->bytes, end - slot->bytes));
        slot->bytes = end;
    }
    slot->written_bytes = std::max(slot->written_bytes, end);
    if (should_prepare(*slot)) {
        preparing_ = true;
        runtime_.spawn(prepare());
    }
    co_return slot->file.get();
}

Task<> JournalFiles::begin_write(const GroupHeader& header, uint64_t position, uint64_t bytes) {
    Slot& slot = *current();
    CHECK(slot.last_group == header.sequence, "a group is written to the file that it was given");
    if (position == 0) slot.front = header;
    return slot.eraser.begin_write(position, bytes, header.sequence);
}

Task<Result<size_t>> JournalFiles::erase_piece(uint64_t group) {
    if (group > recorded_ && !settings_.faults.planted("erase-needed-groups"))
        co_return fail(ErrorCode::would_block);
    size_t pieces = 0;
    Slot* oldest = nullptr;
    for (Slot* slot : every_slot_) {
        const size_t own = slot->eraser.pieces_before(group);
        if (own > 0 && (oldest == nullptr || slot->sequence < oldest->sequence)) oldest = slot;
        pieces += own;
    }
    if (oldest == nullptr) co_return 0;
    auto erasing = oldest->eraser.erase_piece(*oldest->file, group, erased_front(oldest->front));
    CO_TRY_STATUS(co_await std::move(erasing));
    co_return pieces - 1;
}

void JournalFiles::needed_from(uint64_t oldest_needed) {
    recorded_ = std::max(recorded_, oldest_needed);
    while (live_.size() > 1 && live_.front()->last_group < recorded_) {
        live_.front()->used_bytes = 0;
        free_.push_back(std::move(live_.front()));
        live_.pop_front();
    }
}

uint64_t JournalFiles::start_of_file_with(uint64_t group) const {
    for (const auto& slot : live_) {
        if (slot->last_group >= group) return slot->first_group;
    }
    return live_.empty() ? 1 : live_.back()->first_group;
}

uint64_t JournalFiles::live_bytes_from(uint64_t group) const {
    uint64_t bytes = 0;
    for (const auto& slot : live_) {
        if (slot->last_group >= group) bytes += slot->used_bytes;
    }
    return bytes;
}

Task<> JournalFiles::stop() { co_await gate_.close(); }

Task<Status> JournalFiles::remove_all() {
    every_slot_.clear();
    live_.clear();
    free_.clear();
    for (const std::string& path : every_path_) {
        CO_TRY_STATUS(co_await remove_file(files_, path));
    }
    every_path_.clear();
    co_return Status();
}

}  // namespace ottla::storage
