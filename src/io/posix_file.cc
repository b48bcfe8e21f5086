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

#include "io/posix_error.h"
#include "io/write_back.h"

namespace ottla::io {

namespace {

constexpr size_t kPiecesPerCall = 1024;  // IOV_MAX on Linux.
constexpr size_t kZeroChunk = 256 * 1024;
constexpr size_t kLeastPastCache = 64 * 1024;
/// What one call copies: it is in the way of whoever wakes up on its core meanwhile.
constexpr size_t kCopyStep = 256 * 1024;

bool is_multiple(uint64_t value) { return value % kDirectAlignment == 0; }
off_t to_off(uint64_t position) { return static_cast<off_t>(position); }

}  // namespace

PosixFile::~PosixFile() { close_on(queues_.closing, home_, std::move(owned_)); }

Status PosixFile::failure(std::string_view doing, int error) const {
    return std::unexpected(file_error(doing, path_, error));
}

bool PosixFile::is_aligned(const FileOp& op) const {
    if (!is_multiple(op.position) || !is_multiple(op.length)) return false;
    if (op.kind == FileOp::Kind::read) {
        return is_multiple(reinterpret_cast<uintptr_t>(op.into->data()) + op.into_offset);
    }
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
    RingWrite(PosixFile& file, FileOp& op) : file_(file), op_(op), bytes_(op.bytes) {
        vectors_.reserve(bytes_.pieces().size());
        for (const Buffer& piece : bytes_.pieces()) {
            vectors_.push_back({const_cast<std::byte*>(piece.data()), piece.size()});
        }
        file.queues_.priority.begin_commit(op.length, began_);
        file.queues_.ring->add(file.device(), file.descriptor_, op.position, vectors_, *this);
    }

    void completed(int32_t result) override {
        const std::unique_ptr<RingWrite> self(this);
        file_.queues_.priority.end_commit(began_, std::chrono::steady_clock::now());
        if (result >= 0 && is_shut_down(file_.descriptor_)) result = -EIO;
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

bool PosixFile::lies_within_file(const FileOp& op) {
    const uint64_t end = op.position + op.length;
    if (end <= known_size_) return true;
    struct statx about{};
    const int flags = AT_EMPTY_PATH | AT_STATX_DONT_SYNC;
    known_size_ = ::statx(descriptor_, "", flags, STATX_SIZE, &about) == 0 ? about.stx_size : 0;
    return end <= known_size_;
}

bool PosixFile::start_on_ring(FileOp& op) {
    const WriteRing* const ring = queues_.ring;
    if (!op.syncs_only_itself || !direct_ || ring == nullptr) return false;
    if (!ring->accepts(device()) || !lies_within_file(op)) return false;
    if (op.bytes.empty() || op.bytes.pieces().size() > kPiecesPerCall) return false;
    op.owner_word = 0;
    new RingWrite(*this, op);
    return true;
}

IoQueue& PosixFile::queue_of(const FileOp& op) const {
    if (op.kind == FileOp::Kind::write) return queues_.writing;
    return op.kind == FileOp::Kind::read ? queues_.reading : queues_.lane;
}

void PosixFile::cancel(Op& op) noexcept {
    cancel_job<FileOp, PosixFile>(queue_of(static_cast<FileOp&>(op)), op);
}

Status PosixFile::perform(FileOp& op) {
    const bool is_direct_io = direct_ && (op.kind != FileOp::Kind::allocate || is_journal_);
    Status done = attempt(op);
    if (done || !is_direct_io || done.error().code != ErrorCode::invalid_argument) return done;
    // The disk has larger sectors than kDirectAlignment, or takes no direct I/O after all.
    if (::fcntl(descriptor_, F_SETFL, 0) != 0) return done;
    direct_ = false;
    return attempt(op);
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

Status PosixFile::attempt(FileOp& op) {
    op.transferred = 0;
    switch (op.kind) {
        case FileOp::Kind::read: return read(op);
        case FileOp::Kind::write: {
            const auto began = std::chrono::steady_clock::now();
            if (op.syncs_only_itself) queues_.priority.begin_commit(op.length, began);
            Status written = write(op);
            if (written && op.then_sync) written = sync();
            if (op.syncs_only_itself)
                queues_.priority.end_commit(began, std::chrono::steady_clock::now());
            if (written && !direct_ && !stays_dirty_ && !op.then_sync) return write_back(op);
            return written;
        }
        case FileOp::Kind::allocate: return allocate(op.position, op.length);
        case FileOp::Kind::truncate: return truncate(op);
        case FileOp::Kind::sync: return sync();
        case FileOp::Kind::check: return check();
    }
    return failure("unknown operation on", EINVAL);
}

Status PosixFile::write_back(const FileOp& op) {
    const auto now = std::chrono::steady_clock::now();
    // Without commits, as during recovery, nobody would wait behind the sync.
    if (queues_.priority.is_idle(now)) return {};
    if (op.length < kPacedWriteBytes) {
        if (queues_.priority.is_busy(now)) start_write_back(descriptor_, op.position, op.length);
        return {};
    }
    Status done = is_on_overlay_
                      ? sync()
                      : written_back("write back",
                                     wait_for_write_back(descriptor_, op.position, op.length));
    if (!done) has_lost_writes_ = true;
    return done;
}

Status PosixFile::written_back(std::string_view doing, int error) const {
    if (error == 0 && !has_lost_writes_) return {};
    // Never tried again: also for want of space it must not look like a write that may be.
    return fail(ErrorCode::io_error, file_error(doing, path_, error == 0 ? EIO : error).detail);
}

Status PosixFile::sync() const { return written_back("sync", sync_data(descriptor_)); }

Status PosixFile::check() const {
    return written_back("write back", write_back_error(descriptor_));
}

Status PosixFile::read(FileOp& op) const {
    TRY(op.transferred, read_bytes(op));
    op.run_work();
    return {};
}

Result<size_t> PosixFile::read_bytes(const FileOp& op) const {
    const std::span<std::byte> into(op.into->data() + op.into_offset, op.length);
    if (direct_) return read_through(descriptor_, ReadSource::disk_direct, op.position, into);
    const CacheUse use = op.work ? op.work->cache_use : CacheUse::existing;
    if (use == CacheUse::none) return read_disk(op.position, into);
    const bool may_pass = op.length >= kLeastPastCache && is_aligned(op);
    if (may_pass && cache_ && cache_->contain(op.position, op.length) == false) {
        if (op.work) op.work->came_from_disk = true;
        const ReadSource source =
            use == CacheUse::fill ? ReadSource::disk_through_cache : ReadSource::disk_direct;
        // If it fails, the file system wants another alignment, or the error comes again.
        if (Result<size_t> got = read_uncached(source, op.position, into)) return got;
    }
    return read_through(descriptor_, ReadSource::cache, op.position, into);
}

Result<size_t> PosixFile::read_disk(uint64_t position, std::span<std::byte> into) const {
    const size_t page = page_size();
    const size_t lead = position % page;
    const size_t size = (lead + into.size() + page - 1) / page * page;
    const BlockRef blocks = make_block(size, page);
    const Result<size_t> got =
        read_uncached(ReadSource::disk_direct, position - lead, {blocks->data(), size});
    if (!got) {
        // Without direct I/O, the cached copy has to go.
        ::posix_fadvise(descriptor_, to_off(position - lead), to_off(size), POSIX_FADV_DONTNEED);
        return read_through(descriptor_, ReadSource::cache, position, into);
    }
    const size_t wanted = std::clamp(*got, lead, lead + into.size()) - lead;
    std::memcpy(into.data(), blocks->data() + lead, wanted);
    return wanted;
}

Result<size_t> PosixFile::read_uncached(ReadSource source,
                                        uint64_t position,
                                        std::span<std::byte> into) const {
    const bool fills_cache = source == ReadSource::disk_through_cache;
    // By its number: the name may be another file's by now, or nobody's.
    const std::string path = "/proc/self/fd/" + std::to_string(descriptor_);
    const int own = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | (fills_cache ? 0 : O_DIRECT));
    if (own < 0) return std::unexpected(file_error("open", path_, errno));
    // The kernel's readahead would not yield to commits.
    if (fills_cache) ::posix_fadvise(own, 0, 0, POSIX_FADV_RANDOM);
    Result<size_t> got = read_through(own, source, position, into);
    ::close(own);
    return got;
}

Result<size_t> PosixFile::read_through(int descriptor,
                                       ReadSource source,
                                       uint64_t position,
                                       std::span<std::byte> into) const {
    CommitPriority& priority = queues_.priority;
    const bool competes = source != ReadSource::cache && !direct_ &&
                          !priority.is_idle(std::chrono::steady_clock::now());
    size_t max_step = source == ReadSource::cache ? kCopyStep : into.size();
    if (competes) max_step = CommitPriority::kStepBytes;
    size_t done = 0;
    while (done < into.size()) {
        const size_t step = std::min(into.size() - done, max_step);
        if (queues_.reads_yield && competes) priority.wait_to_read(step);
        const ssize_t count = ::pread(descriptor, into.data() + done, step, to_off(position + done));
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) return std::unexpected(file_error("read", path_, errno));
        done += static_cast<size_t>(count);
        // The end of a file is where direct reads become short; going on there would be misaligned.
        if (count == 0 || (source == ReadSource::disk_direct && !is_multiple(done))) break;
    }
    return done;
}

Status PosixFile::write(FileOp& op) const {
    const Chain::Pieces& pieces = op.bytes.pieces();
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
    if (!cache_ || !cache_->can_send(position, length)) return fail(ErrorCode::would_block);
    std::optional<Buffer> mapped = process_.mapped().map(descriptor_, identity_, position, length);
    if (!mapped) return fail(ErrorCode::would_block);
    return *std::move(mapped);
}

Result<size_t> PosixFile::read_cached(uint64_t position, std::span<std::byte> into) {
    CHECK(!direct_, "a direct file has no cache");
    const std::optional<size_t> count = cache_ ? cache_->read(position, into) : std::nullopt;
    if (!count) return fail(ErrorCode::would_block);
    return *count;
}

}  // namespace ottla::io
