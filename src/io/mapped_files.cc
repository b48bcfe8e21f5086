// SPDX-License-Identifier: Apache-2.0
#include "io/mapped_files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <shared_mutex>

#include "io/file_system_traits.h"
#include "io/posix_error.h"
#include "ottla/file.h"

namespace ottla::io {

struct MappedFile {
    MappedFile(std::shared_ptr<MappedFiles> all, FileIdentity file, ChargedDescriptor own)
        : owner(std::move(all)), identity(std::move(file)), descriptor(std::move(own)) {}
    ~MappedFile() {
        const std::lock_guard lock(owner->mutex_);
        const auto found = owner->files_.find(identity);
        if (found != owner->files_.end() && found->second.expired()) owner->files_.erase(found);
    }

    const std::shared_ptr<MappedFiles> owner;
    const FileIdentity identity;
    const ChargedDescriptor descriptor;
    std::atomic<uint64_t> mapped_end{0};
    std::atomic<bool> is_revoked{false};
    /// Held shared during each send.
    std::shared_mutex sending;
};

namespace {

constexpr size_t kMaxSectorBytes = 64UZ * 1024;

/// The mapping behind one Buffer. It owns itself.
class MappedRange final : public BlockHome {
public:
    MappedRange(std::shared_ptr<MappedFile> file, uint64_t position)
        : file_(std::move(file)), origin_{file_->descriptor.get(), position} {}
    void take_back(Block* block) noexcept override {
        ::munmap(block->data(), block->capacity());
        Block::destroy(block);
        delete this;
    }
    [[nodiscard]] const FileOrigin* file_origin() const noexcept override { return &origin_; }
    [[nodiscard]] MappedFile& file() const { return *file_; }

private:
    const std::shared_ptr<MappedFile> file_;
    const FileOrigin origin_;
};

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
    int error = rewrite_block(descriptor, direct, position, kDirectAlignment);
    if (error == EINVAL) error = rewrite_block(descriptor, direct, position, kMaxSectorBytes);
    ::close(direct);
    return error;
}

}  // namespace

std::shared_ptr<MappedFile> MappedFiles::find(FileIdentity identity) {
    const std::lock_guard lock(mutex_);
    const auto found = files_.find(identity);
    return found == files_.end() ? nullptr : found->second.lock();
}

std::optional<Buffer> MappedFiles::map(int descriptor,
                                       FileIdentity identity,
                                       uint64_t position,
                                       size_t length) {
    std::shared_ptr<MappedFile> file = find(identity);
    if (!file || file->is_revoked) {
        DescriptorBudget::Charge charge = budget_->try_charge();
        if (!charge || !file_system_traits(descriptor).can_replace_pages) return std::nullopt;
        const int copy = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
        if (copy < 0) return std::nullopt;
        file = std::make_shared<MappedFile>(shared_from_this(), identity,
                                            ChargedDescriptor(copy, std::move(charge)));
        const std::lock_guard lock(mutex_);
        files_[identity] = file;
    }
    const size_t lead = position % static_cast<size_t>(::getpagesize());
    void* const mapped = ::mmap(nullptr, lead + length, PROT_READ, MAP_SHARED, descriptor,
                                static_cast<off_t>(position - lead));
    if (mapped == MAP_FAILED) return std::nullopt;
    // Only the shard that owns the file maps it.
    file->mapped_end = std::max<uint64_t>(file->mapped_end, position + length);
    auto* const range = new MappedRange(std::move(file), position - lead);
    Block* const block = Block::borrow({static_cast<std::byte*>(mapped), lead + length}, *range);
    return Buffer{BlockRef::adopt(block), lead, length};
}

int MappedFiles::prepare_truncation(int descriptor, FileIdentity identity, uint64_t size) {
    if (const std::shared_ptr<MappedFile> file = find(identity); file && file->mapped_end > size) {
        file->is_revoked = true;
        const std::unique_lock wait_for_sends(file->sending);
    }
    if (size == 0 || !file_system_traits(descriptor).can_replace_pages) return 0;
    // The truncation itself must also work on a full disk, and without direct I/O.
    const int error = replace_cached_page(descriptor, size);
    return error == EIO || is_shortage(error) ? error : 0;
}

bool is_mapped(const Buffer& piece) {
    const BlockHome* const owner = piece.block()->home();
    return owner != nullptr && owner->file_origin() != nullptr;
}

ssize_t send_mapped(int socket, const Buffer& piece, size_t skip, size_t size) {
    const auto& range = static_cast<const MappedRange&>(*piece.block()->home());
    const BlockHome::FileOrigin& origin = *range.file_origin();
    const std::shared_lock lock(range.file().sending);
    auto position =
        static_cast<off_t>(origin.position + skip) + (piece.data() - piece.block()->data());
    ssize_t sent =
        range.file().is_revoked ? 0 : ::sendfile(socket, origin.descriptor, &position, size);
    if (sent < 0 && (is_unsupported(errno) || errno == ENOMEM)) {
        sent = ::send(socket, piece.data() + skip, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    if (sent != 0) return sent;
    errno = ESTALE;
    return -1;
}

}  // namespace ottla::io
