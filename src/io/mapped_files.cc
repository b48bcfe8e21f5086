// SPDX-License-Identifier: Apache-2.0
#include "io/mapped_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstring>

#include "io/file_system_traits.h"
#include "io/page_cache.h"
#include "io/posix_error.h"

namespace ottla::io {

namespace {

constexpr size_t kMaxSectorBytes = 64UZ * 1024;
constexpr size_t kMinAddressBytes = 64UZ * 1024 * 1024;
/// A copy is freed in pieces as it is sent. The allocator maps no block of this size.
constexpr uint64_t kCopyPieceBytes = 64ULL * 1024;

/// The pieces that have been read from one file, by their bounds. Ranges that overlap share them.
using CopiedPieces = std::map<std::pair<uint64_t, uint64_t>, Buffer>;

/// Empty if the file does not have all of those bytes, or cannot be read.
Buffer read_piece(int descriptor, uint64_t position, size_t size) {
    BlockRef block = make_block(size);
    for (size_t done = 0; done < size;) {
        const ssize_t count = ::pread(descriptor, block->data() + done, size - done,
                                      static_cast<off_t>(position + done));
        if (count < 0 && errno == EINTR) continue;
        if (count <= 0) return {};
        done += static_cast<size_t>(count);
    }
    return {std::move(block), 0, size};
}

/// Writes the block around `position` again, with the same bytes, through `direct`. Returns 0 or an errno.
int rewrite_block(int buffered, int direct, uint64_t position, size_t block_bytes) {
    const BlockRef block = make_block(block_bytes, block_bytes);
    std::memset(block->data(), 0, block_bytes);
    const uint64_t begin = position / block_bytes * block_bytes;
    const ssize_t count = ::pread(buffered, block->data(), block_bytes, static_cast<off_t>(begin));
    if (count < 0) return errno;
    if (std::cmp_less_equal(count, position - begin)) return 0;
    return ::pwrite(direct, block->data(), block_bytes, static_cast<off_t>(begin)) < 0 ? errno : 0;
}

int replace_cached_page(int descriptor, uint64_t position) {
    const std::string path = "/proc/self/fd/" + std::to_string(descriptor);
    const int direct = ::open(path.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC);
    if (direct < 0) return errno;
    int error = rewrite_block(descriptor, direct, position, page_size());
    if (error == EINVAL) error = rewrite_block(descriptor, direct, position, kMaxSectorBytes);
    ::close(direct);
    return error;
}

}  // namespace

/// What one Buffer stands for: first bytes of a file, then perhaps their copy.
class MappedRange final : public BlockHome {
public:
    MappedRange(std::shared_ptr<MappedFiles> owner,
                FileIdentity identity,
                FileOrigin origin,
                size_t length)
        : owner_(std::move(owner)),
          identity_(std::move(identity)),
          origin_(origin),
          end_(origin.position + length) {}
    MappedRange(const MappedRange&) = delete;
    MappedRange& operator=(const MappedRange&) = delete;
    ~MappedRange() {
        std::optional<ChargedDescriptor> last = leave_file();
        if (last && owner_->closer_) owner_->closer_(identity_.first, *std::move(last));
    }

    /// Lists `range` among those of its file. The result keeps it alive.
    static Buffer publish(std::shared_ptr<MappedRange> range,
                          MappedFiles::Ranges& of_file,
                          std::span<std::byte> addresses) {
        MappedRange& self = *range;
        self.listed_at_ = of_file.insert(of_file.end(), range);
        self.held_by_block_ = std::move(range);
        return {BlockRef::adopt(Block::borrow(addresses, self)), 0, addresses.size()};
    }
    void take_back(Block* block) noexcept override {
        Block::destroy(block);
        const std::shared_ptr<MappedRange> self = std::move(held_by_block_);
    }
    [[nodiscard]] const FileOrigin* file_origin() const noexcept override { return &origin_; }

    void copy_if_beyond(uint64_t size, CopiedPieces& pieces) {
        const std::lock_guard lock(mutex_);
        if (listed_at_ && end_ > size) copy_unsent(pieces);
    }

    /// Returns the bytes that the socket took, or minus an errno.
    ssize_t send(int socket, uint64_t position, size_t size) {
        const std::lock_guard lock(mutex_);
        if (position < unsent_) return -ESTALE;
        const ssize_t sent = listed_at_ ? send_from_file(socket, position, size)
                                        : send_from_copy(socket, position, size);
        if (sent <= 0) return sent == 0 ? -ESTALE : sent;
        unsent_ = position + static_cast<uint64_t>(sent);
        copy_.erase(copy_.begin(), copy_.upper_bound(unsent_));
        if (unsent_ == end_) leave_file();
        return sent;
    }

private:
    ssize_t send_from_file(int socket, uint64_t position, size_t size) {
        auto from = static_cast<off_t>(position);
        const ssize_t sent = ::sendfile(socket, origin_.descriptor, &from, size);
        if (sent >= 0) return sent;
        if (!is_unsupported(errno) && errno != ENOMEM) return -errno;
        CopiedPieces pieces;
        copy_unsent(pieces);
        return send_from_copy(socket, position, size);
    }

    ssize_t send_from_copy(int socket, uint64_t position, size_t size) {
        const auto found = copy_.upper_bound(position);
        if (found == copy_.end()) return -ESTALE;
        const auto rest = found->second.span().last(found->first - position);
        const ssize_t sent =
            ::send(socket, rest.data(), std::min(rest.size(), size), MSG_DONTWAIT | MSG_NOSIGNAL);
        return sent < 0 ? -errno : sent;
    }

    /// The copy ends before the first piece that cannot be read.
    void copy_unsent(CopiedPieces& pieces) {
        for (uint64_t begin = unsent_; begin < end_;) {
            const uint64_t end = std::min(end_, (begin / kCopyPieceBytes + 1) * kCopyPieceBytes);
            const auto [piece, is_new] = pieces.try_emplace({begin, end});
            if (is_new) piece->second = read_piece(origin_.descriptor, begin, end - begin);
            if (piece->second.empty()) break;
            if (is_new) owner_->copied_bytes_ += end - begin;
            copy_.emplace_hint(copy_.end(), end, piece->second);
            begin = end;
        }
        leave_file();
    }

    /// The file is closed with the result, if no other range needs it.
    std::optional<ChargedDescriptor> leave_file() {
        if (!listed_at_) return std::nullopt;
        return owner_->remove(identity_, *std::exchange(listed_at_, std::nullopt));
    }

    const std::shared_ptr<MappedFiles> owner_;
    const FileIdentity identity_;
    /// Its descriptor is valid while the range is listed.
    const FileOrigin origin_;
    const uint64_t end_;
    std::shared_ptr<MappedRange> held_by_block_;
    /// Only I/O threads take it.
    std::mutex mutex_;
    std::optional<MappedFiles::Ranges::iterator> listed_at_;
    uint64_t unsent_ = origin_.position;
    /// The pieces from `unsent_` on, by the positions of their ends.
    std::map<uint64_t, Buffer> copy_;
};

MappedFiles::~MappedFiles() {
    for (const std::span<std::byte> one : addresses_) ::munmap(one.data(), one.size());
}

std::byte* MappedFiles::addresses_for(size_t length) {
    if (addresses_.empty() || addresses_.back().size() < length) {
        const size_t size = std::bit_ceil(std::max(length, kMinAddressBytes));
        void* const mapped =
            ::mmap(nullptr, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (mapped == MAP_FAILED) return nullptr;
        addresses_.emplace_back(static_cast<std::byte*>(mapped), size);
    }
    return addresses_.back().data();
}

MappedFiles::OpenFile* MappedFiles::open_file(int descriptor, FileIdentity identity) {
    if (const auto found = files_.find(identity); found != files_.end()) return &found->second;
    DescriptorBudget::Charge charge = budget_->try_charge();
    const int own = charge ? ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0) : -1;
    if (own < 0) return nullptr;
    return &files_.emplace(identity, OpenFile{{own, std::move(charge)}, {}}).first->second;
}

std::optional<ChargedDescriptor> MappedFiles::remove(FileIdentity identity,
                                                     Ranges::iterator range) {
    const std::lock_guard lock(mutex_);
    const auto file = files_.find(identity);
    file->second.ranges.erase(range);
    if (!file->second.ranges.empty()) return std::nullopt;
    return std::move(files_.extract(file).mapped().descriptor);
}

std::optional<Buffer> MappedFiles::map(int descriptor,
                                       FileIdentity identity,
                                       uint64_t position,
                                       size_t length) {
    std::unique_lock lock(mutex_);
    std::byte* const addresses = addresses_for(length);
    OpenFile* const file = addresses == nullptr ? nullptr : open_file(descriptor, identity);
    if (file == nullptr) {
        ++refused_ranges_;
        return std::nullopt;
    }
    const BlockHome::FileOrigin origin{file->descriptor.get(), position};
    Buffer mapped = MappedRange::publish(
        std::make_shared<MappedRange>(shared_from_this(), identity, origin, length), file->ranges,
        {addresses, length});
    lock.unlock();
    // An unlink either finds the range listed, or has happened by now.
    struct stat about{};
    if (::fstat(descriptor, &about) != 0 || about.st_nlink == 0) return std::nullopt;
    return mapped;
}

void MappedFiles::copy_out(FileIdentity identity, uint64_t size) {
    Ranges ranges;
    {
        const std::lock_guard lock(mutex_);
        if (const auto file = files_.find(identity); file != files_.end())
            ranges = file->second.ranges;
    }
    CopiedPieces pieces;
    for (const std::weak_ptr<MappedRange>& listed : ranges) {
        if (const auto range = listed.lock()) range->copy_if_beyond(size, pieces);
    }
}

int MappedFiles::prepare_truncation(int descriptor, FileIdentity identity, uint64_t size) {
    copy_out(identity, size);
    if (size == 0 || !file_system_traits(descriptor).can_replace_pages) return 0;
    // The truncation itself must also work on a full disk, and without direct I/O.
    const int error = replace_cached_page(descriptor, size);
    return error == EIO || is_shortage(error) ? error : 0;
}

SendfileUsage MappedFiles::usage() {
    const std::lock_guard lock(mutex_);
    return {.open_files = files_.size(),
            .max_open_files = max_files_,
            .refused_ranges = refused_ranges_,
            .copied_bytes = copied_bytes_};
}

bool is_mapped(const Buffer& piece) {
    const BlockHome* const owner = piece.block()->home();
    return owner != nullptr && owner->file_origin() != nullptr;
}

ssize_t send_mapped(int socket, const Buffer& piece, size_t skip, size_t size) {
    auto& range = static_cast<MappedRange&>(const_cast<BlockHome&>(*piece.block()->home()));
    const auto offset = static_cast<uint64_t>(piece.data() - piece.block()->data());
    const ssize_t sent = range.send(socket, range.file_origin()->position + offset + skip, size);
    if (sent < 0) errno = static_cast<int>(-sent);
    return std::max<ssize_t>(sent, -1);
}

}  // namespace ottla::io
