// SPDX-License-Identifier: Apache-2.0
#include "io/posix_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <thread>

#include "io/block_alignment.h"
#include "io/page_cache.h"
#include "io/posix_error.h"
#include "io/write_back.h"

namespace ottla::io {

namespace {

constexpr size_t kPiecesPerCall = 1024;  // IOV_MAX on Linux.
constexpr size_t kZeroChunk = 256 * 1024;
constexpr size_t kLeastPastCache = 64 * 1024;
/// What one call copies: it is in the way of whoever wakes up on its core meanwhile.
constexpr size_t kCopyStep = 256 * 1024;
/// A flush that has to copy more does so through its thread's own memory. Commits have too many threads for that.
constexpr size_t kMaxCopiedBytes = 96UZ * 1024;

class CloseJob final : public IoJob {
public:
    CloseJob(IoHome& home, ChargedDescriptor descriptor)
        : IoJob(home), descriptor_(std::move(descriptor)) {}
    void perform(IoScratch&) override { descriptor_.close(); }
    void come_home() override {}

private:
    ChargedDescriptor descriptor_;
};

bool is_multiple(uint64_t value) { return value % kDirectAlignment == 0; }
off_t to_off(uint64_t position) { return static_cast<off_t>(position); }

std::optional<Chain> without_staging(const FileOp& op) {
    return op.staged ? align_to_blocks(op.bytes, op.then_sync ? SIZE_MAX : kMaxCopiedBytes)
                     : op.bytes;
}

}  // namespace

PosixFile::~PosixFile() {
    queues_.closing.push(std::make_unique<CloseJob>(home_, std::move(owned_)));
}

Status PosixFile::failure(std::string_view doing, int error) const {
    return std::unexpected(file_error(doing, path_, error));
}

bool PosixFile::is_aligned(const FileOp& op) const {
    if (!is_multiple(op.position) || !is_multiple(op.length)) return false;
    if (op.kind == FileOp::Kind::read) {
        return is_multiple(reinterpret_cast<uintptr_t>(op.into->data()) + op.into_offset);
    }
    if (op.staged) return true;
    return std::ranges::all_of(op.bytes.pieces(), [](const Buffer& piece) {
        return is_multiple(reinterpret_cast<uintptr_t>(piece.data())) && is_multiple(piece.size());
    });
}

void PosixFile::start(FileOp& op) {
    const bool moves = op.kind == FileOp::Kind::read || op.kind == FileOp::Kind::write;
    if (op.kind == FileOp::Kind::read) {
        CHECK(op.into && op.into_offset + op.length <= op.into->capacity(),
              "a read fits its block");
    }
    op.begin(*this);
    if (op.kind == FileOp::Kind::truncate) known_size_ = 0;
    if (moves && direct_ && !is_aligned(op)) {
        op.set_error({ErrorCode::invalid_argument, path_ + ": unaligned direct I/O"});
        op.complete_inline();
    } else if (moves && op.length == 0 && !op.then_sync) {
        op.complete_inline();
    } else if (!start_on_ring(op)) {
        submit(op);
    }
}

void PosixFile::submit(FileOp& op) { start_job(queue_of(op), home_, op, *this); }

/// A write on its way through the ring. It owns itself.
class PosixFile::RingWrite final : public WriteRing::Write {
public:
    RingWrite(PosixFile& file, FileOp& op, Chain aligned)
        : file_(file), op_(op), bytes_(std::move(aligned)) {
        vectors_.reserve(bytes_.pieces().size());
        for (const Buffer& piece : bytes_.pieces()) {
            vectors_.push_back({const_cast<std::byte*>(piece.data()), piece.size()});
        }
        file.queues_.priority.begin_commit(op.length, began_);
        file.queues_.ring->add(file.descriptor_, op.position, vectors_, *this);
    }

    void completed(int32_t result) override {
        const std::unique_ptr<RingWrite> self(this);
        file_.queues_.priority.end_commit(began_, std::chrono::steady_clock::now());
        const bool is_whole = std::cmp_equal(result, op_.length);
        // A thread repeats what was refused or cut short, and finds out why. Any other error may be
        // that of the sync, which is never repeated.
        if (!is_whole && (result >= 0 || is_refusal(-result))) return file_.submit(op_);
        if (is_whole) {
            op_.transferred = op_.length;
        } else {
            op_.set_error({ErrorCode::io_error, file_error("write", file_.path_, -result).detail});
        }
        file_.home_.loop().ready(op_);
    }

private:
    static bool is_refusal(int error) {
        return is_shortage(error) || is_unsupported(error) || error == EINTR ||
               error == ECANCELED || code_of_file_error(error) == ErrorCode::no_space;
    }

    PosixFile& file_;
    FileOp& op_;
    const Chain bytes_;
    const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    std::vector<iovec> vectors_;
};

/// Other descriptors truncate a segment, so its size is looked up each time.
bool PosixFile::lies_within_file(const FileOp& op) {
    const uint64_t end = op.position + op.length;
    if (is_journal_ && end <= known_size_) return true;
    struct statx about{};
    const int flags = AT_EMPTY_PATH | AT_STATX_DONT_SYNC;
    known_size_ = ::statx(descriptor_, "", flags, STATX_SIZE, &about) == 0 ? about.stx_size : 0;
    return end <= known_size_;
}

bool PosixFile::start_on_ring(FileOp& op) {
    const WriteRing* const ring = queues_.ring;
    if (!op.syncs_only_itself || !direct_ || ring == nullptr || !ring->has_capacity()) return false;
    if (!lies_within_file(op)) return false;
    std::optional<Chain> aligned = without_staging(op);
    if (!aligned || aligned->empty() || aligned->pieces().size() > kPiecesPerCall) return false;
    op.owner_word = 0;
    new RingWrite(*this, op, *std::move(aligned));
    return true;
}

IoQueue& PosixFile::queue_of(const FileOp& op) const {
    if (op.kind == FileOp::Kind::write) return queues_.writing;
    return op.kind == FileOp::Kind::read ? queues_.reading : queues_.lane;
}

void PosixFile::cancel(Op& op) noexcept {
    cancel_job<FileOp, PosixFile>(queue_of(static_cast<FileOp&>(op)), op);
}

Status PosixFile::perform(FileOp& op, IoScratch& scratch) {
    const bool is_direct_io = direct_ && (op.kind != FileOp::Kind::allocate || is_journal_);
    Status done = attempt(op, scratch);
    if (done || !is_direct_io || done.error().code != ErrorCode::invalid_argument) return done;
    // The disk has larger sectors than kDirectAlignment, or takes no direct I/O after all.
    if (::fcntl(descriptor_, F_SETFL, 0) != 0) return done;
    direct_ = false;
    return attempt(op, scratch);
}

Status PosixFile::truncate(const FileOp& op) const {
    if (op.cuts_mapped) {
        const int error = process_.mapped().prepare_truncation(descriptor_, identity_, op.length);
        if (error != 0) return failure("truncate", error);
    }
    while (::ftruncate(descriptor_, to_off(op.length)) != 0) {
        if (errno != EINTR) return failure("truncate", errno);
    }
    return {};
}

Status PosixFile::attempt(FileOp& op, IoScratch& scratch) {
    op.transferred = 0;
    switch (op.kind) {
        case FileOp::Kind::read: return read(op);
        case FileOp::Kind::write: {
            const auto began = std::chrono::steady_clock::now();
            if (op.syncs_only_itself) queues_.priority.begin_commit(op.length, began);
            Status written = op.staged && direct_ ? write_direct(op, scratch) : write(op, op.bytes);
            if (written && op.then_sync) written = sync();
            if (op.syncs_only_itself)
                queues_.priority.end_commit(began, std::chrono::steady_clock::now());
            // Without commits, as during recovery, nobody would wait behind the sync.
            if (written && !direct_ && !stays_dirty_ && !op.then_sync &&
                queues_.priority.is_busy(std::chrono::steady_clock::now())) {
                start_write_back(descriptor_, op.position, op.length);
            }
            return written;
        }
        case FileOp::Kind::allocate: return allocate(op.position, op.length);
        case FileOp::Kind::truncate: return truncate(op);
        case FileOp::Kind::sync: return sync();
        case FileOp::Kind::check: return check();
    }
    return failure("unknown operation on", EINVAL);
}

Status PosixFile::write_direct(FileOp& op, IoScratch& scratch) const {
    if (const std::optional<Chain> aligned = without_staging(op)) return write(op, *aligned);
    return write_staged(op, scratch.memory(queues_.stages_in_huge_pages));
}

Status PosixFile::sync() const {
    if (::fdatasync(descriptor_) == 0) return {};
    // Never tried again: also for want of space it must not look like a write that may be.
    const Status why = failure("sync", errno);
    return fail(ErrorCode::io_error, why.error().detail);
}

/// As final as a sync that failed.
Status PosixFile::check() const {
    const int error = write_back_error(descriptor_);
    if (error == 0) return {};
    const Status why = failure("write back", error);
    return fail(ErrorCode::io_error, why.error().detail);
}

Status PosixFile::read(FileOp& op) const {
    Status done = read_bytes(op);
    if (done) op.run_work();
    return done;
}

Status PosixFile::read_bytes(FileOp& op) const {
    const bool may_pass = !direct_ && op.length >= kLeastPastCache && is_aligned(op);
    const bool is_on_disk = may_pass && is_cached(descriptor_, op.position, op.length) == false;
    if (is_on_disk && read_uncached(op)) return {};
    return read_through(descriptor_, direct_ ? ReadSource::disk_direct : ReadSource::cache, op);
}

bool PosixFile::read_uncached(FileOp& op) const {
    const bool fills_cache = op.work && op.work->fills_cache;
    // By its number: the name may be another file's by now, or nobody's.
    const std::string path = "/proc/self/fd/" + std::to_string(descriptor_);
    const int own = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | (fills_cache ? 0 : O_DIRECT));
    if (own < 0) return false;
    // The kernel's readahead would not yield to commits.
    if (fills_cache) ::posix_fadvise(own, 0, 0, POSIX_FADV_RANDOM);
    const Status done = read_through(
        own, fills_cache ? ReadSource::disk_through_cache : ReadSource::disk_direct, op);
    ::close(own);
    if (done && op.work) op.work->came_from_disk = true;
    // The file system wants another alignment, or the error comes again.
    if (!done) op.transferred = 0;
    return done.has_value();
}

Status PosixFile::read_through(int descriptor, ReadSource source, FileOp& op) const {
    std::byte* into = op.into->data() + op.into_offset;
    const bool past_cache = source == ReadSource::disk_direct;
    CommitPriority& priority = queues_.priority;
    const bool competes = source != ReadSource::cache && !direct_ &&
                          !priority.is_idle(std::chrono::steady_clock::now());
    size_t max_step = source == ReadSource::cache ? kCopyStep : op.length;
    if (competes) max_step = CommitPriority::kStepBytes;
    while (op.transferred < op.length) {
        const size_t done = op.transferred;
        const size_t step = std::min(op.length - done, max_step);
        if (queues_.reads_yield && competes) priority.wait_to_read(step);
        const ssize_t count = ::pread(descriptor, into + done, step, to_off(op.position + done));
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) return failure("read", errno);
        op.transferred += static_cast<size_t>(count);
        if (count == 0) return {};
        // The end of a file is where direct reads become short; going on there would be misaligned.
        if (past_cache && !is_multiple(op.transferred)) return {};
    }
    return {};
}

Status PosixFile::write(FileOp& op, const Chain& bytes) const {
    const Chain::Pieces& pieces = bytes.pieces();
    std::array<iovec, kPiecesPerCall> vectors;
    size_t piece = 0;
    size_t written_of_piece = 0;
    while (piece < pieces.size()) {
        const size_t count = std::min(pieces.size() - piece, vectors.size());
        for (size_t i = 0; i < count; ++i) {
            const size_t skip = i == 0 ? written_of_piece : 0;
            const Buffer& next = pieces[piece + i];
            vectors[i] = {const_cast<std::byte*>(next.data()) + skip, next.size() - skip};
        }
        const ssize_t written = ::pwritev(descriptor_, vectors.data(), static_cast<int>(count),
                                          to_off(op.position + op.transferred));
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) return failure("write", errno);
        if (written == 0) return failure("write", ENOSPC);
        op.transferred += static_cast<size_t>(written);
        written_of_piece += static_cast<size_t>(written);
        while (piece < pieces.size() && written_of_piece >= pieces[piece].size()) {
            written_of_piece -= pieces[piece++].size();
        }
    }
    return {};
}

Status PosixFile::write_staged(FileOp& op, std::span<std::byte> staging) const {
    const Chain::Pieces& pieces = op.bytes.pieces();
    size_t piece = 0;
    size_t copied_of_piece = 0;
    while (op.transferred < op.length) {
        size_t filled = 0;
        while (filled < staging.size() && piece < pieces.size()) {
            const Buffer& bytes = pieces[piece];
            const size_t size = std::min(bytes.size() - copied_of_piece, staging.size() - filled);
            std::memcpy(staging.data() + filled, bytes.data() + copied_of_piece, size);
            filled += size;
            copied_of_piece += size;
            if (copied_of_piece == bytes.size()) {
                ++piece;
                copied_of_piece = 0;
            }
        }
        for (size_t done = 0; done < filled;) {
            const ssize_t written = ::pwrite(descriptor_, staging.data() + done, filled - done,
                                             to_off(op.position + op.transferred));
            if (written < 0 && errno == EINTR) continue;
            if (written < 0) return failure("write", errno);
            // What is short of whole blocks cannot be gone on with; a full disk is what does that.
            if (written == 0 || !is_multiple(static_cast<uint64_t>(written))) {
                return failure("write", ENOSPC);
            }
            done += static_cast<size_t>(written);
            op.transferred += static_cast<size_t>(written);
        }
    }
    return {};
}

Status PosixFile::allocate(uint64_t position, uint64_t length) const {
    if (length == 0) return {};
    while (::fallocate(descriptor_, 0, to_off(position), to_off(length)) != 0) {
        if (is_unsupported(errno)) {
            if (is_journal_) return write_zeros(position, length);
            return fail(ErrorCode::invalid_argument, file_error("allocate", path_, errno).detail);
        }
        if (errno != EINTR) return failure("allocate", errno);
    }
    return {};
}

Status PosixFile::write_zeros(uint64_t position, uint64_t length) const {
    struct stat about{};
    if (::fstat(descriptor_, &about) != 0) return failure("status", errno);
    const uint64_t end = position + length;
    uint64_t at = static_cast<uint64_t>(about.st_size);
    if (direct_) at = at / kDirectAlignment * kDirectAlignment;
    if (direct_ && at != static_cast<uint64_t>(about.st_size)) {
        return failure("cannot allocate an unaligned size for direct I/O on", EINVAL);
    }
    const BlockRef zeros = make_block(kZeroChunk, kDirectAlignment);
    std::memset(zeros->data(), 0, kZeroChunk);
    while (at < end) {
        const size_t size = std::min<uint64_t>(end - at, kZeroChunk);
        const ssize_t written = ::pwrite(descriptor_, zeros->data(), size, to_off(at));
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) return failure("allocate", written < 0 ? errno : ENOSPC);
        at += static_cast<uint64_t>(written);
    }
    return {};
}

Result<Buffer> PosixFile::map_cached(uint64_t position, size_t length) {
    if (is_cached(descriptor_, position, length) != true) return fail(ErrorCode::would_block);
    std::optional<Buffer> mapped = process_.mapped().map(descriptor_, identity_, position, length);
    if (!mapped) return fail(ErrorCode::would_block);
    return *std::move(mapped);
}

Result<size_t> PosixFile::read_cached(uint64_t position, std::span<std::byte> into) {
    CHECK(!direct_, "a direct file has no cache");
    if (is_cached(descriptor_, position, into.size()) == false) return fail(ErrorCode::would_block);
    size_t done = 0;
    while (done < into.size()) {
        const iovec vector{into.data() + done, into.size() - done};
        const ssize_t count =
            ::preadv2(descriptor_, &vector, 1, to_off(position + done), RWF_NOWAIT);
        if (count > 0) {
            done += static_cast<size_t>(count);
        } else if (count == 0) {
            break;
        } else if (is_shortage(errno) || is_unsupported(errno)) {
            return fail(ErrorCode::would_block);
        } else if (errno != EINTR) {
            return std::unexpected(file_error("read", path_, errno));
        }
    }
    return done;
}

}  // namespace ottla::io
