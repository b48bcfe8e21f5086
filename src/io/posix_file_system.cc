// SPDX-License-Identifier: Apache-2.0
#include "io/posix_file_system.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "io/file_system_traits.h"
#include "io/posix_error.h"
#include "io/write_back.h"

namespace ottla::io {

namespace {

constexpr mode_t kFileMode = 0644;
constexpr mode_t kDirectoryMode = 0755;
/// A fetch of a mebibyte and what ColdRead and alignment add, for as many reads as are usually on their way
/// or on the way out. The heap serves further reads, and those that would leave a quarter of a block unused.
constexpr BlockPool::Shape kReadBlocks{
    .block_bytes = 1152UZ * 1024, .alignment = kDirectAlignment, .kept = 4};
constexpr BlockPool::Shape kHugeReadBlocks{
    .block_bytes = kHugePageBytes, .kept = 16, .is_huge = true};
/// Enough for a full read cache: unlike the heap, the pool returns its blocks to the system.
constexpr size_t kMaxHugeReadBlocks = 64;
/// The journal keeps its own spare blocks.
constexpr BlockPool::Shape kWriteBlocks{.block_bytes = kHugePageBytes, .kept = 0, .is_huge = true};

/// So long an open waits for other files to be closed before it exceeds the budget.
constexpr auto kMaxBudgetWait = std::chrono::milliseconds(250);

Status path_failure(std::string_view doing, std::string_view path) {
    return std::unexpected(file_error(doing, path, errno));
}

/// A named pipe that lies where a file should be has nobody at its other end.
constexpr int kWithoutWaiting = O_NONBLOCK;

/// A descriptor that this scope closes.
class Descriptor {
public:
    Descriptor(const std::string& path, int flags) {
        do {
            value_ = ::open(path.c_str(), flags | O_CLOEXEC, kFileMode);
        } while (value_ < 0 && errno == EINTR);
    }
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;
    ~Descriptor() {
        if (value_ >= 0) ::close(value_);
    }
    [[nodiscard]] bool is_open() const { return value_ >= 0; }
    [[nodiscard]] int get() const { return value_; }
    int release() { return std::exchange(value_, -1); }

private:
    int value_ = -1;
};

/// The queue for everything but journals. The metadata log and the quorum's state have a thread of their
/// own: behind flushes and checkpoints of an overloaded node their syncs would make elections and
/// heartbeats time out. Snapshots are large and not urgent.
IoQueue& queue_for(IoThreads& threads, const std::string& path) {
    constexpr std::string_view kMetadataLog = "/__cluster_metadata-0";
    const size_t at = path.rfind(kMetadataLog);
    if (at == std::string::npos || path.find(".checkpoint", at) != std::string::npos) {
        return threads.bulk(path);
    }
    return threads.metadata();
}

Status status_of(FileSystemOp& op) {
    struct stat about{};
    if (::stat(op.path.c_str(), &about) != 0) return path_failure("status", op.path);
    op.file_status.size = static_cast<uint64_t>(about.st_size);
    op.file_status.is_directory = S_ISDIR(about.st_mode);
    op.file_status.modified =
        WallTime{int64_t{about.st_mtim.tv_sec} * 1000 + about.st_mtim.tv_nsec / 1'000'000};
    return {};
}

bool is_directory(DIR* directory, const dirent& entry) {
    if (entry.d_type != DT_UNKNOWN && entry.d_type != DT_LNK) return entry.d_type == DT_DIR;
    struct stat about{};
    return ::fstatat(::dirfd(directory), entry.d_name, &about, 0) == 0 && S_ISDIR(about.st_mode);
}

Status list_names(const std::string& path, std::vector<DirectoryEntry>& entries) {
    entries.clear();
    const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(path.c_str()), &::closedir);
    if (!directory) return path_failure("list", path);
    while (true) {
        errno = 0;
        const dirent* entry = ::readdir(directory.get());
        if (entry == nullptr) break;
        std::string name = entry->d_name;
        if (name == "." || name == "..") continue;
        entries.push_back({std::move(name), is_directory(directory.get(), *entry)});
    }
    if (errno != 0) return path_failure("list", path);
    std::ranges::sort(entries);
    return {};
}

Status sync_names(const std::string& path) {
    const Descriptor directory(path, O_RDONLY | O_DIRECTORY);
    if (!directory.is_open()) return path_failure("open", path);
    // EINVAL: the file system has no such call for directories, as SMB has not.
    if (::fsync(directory.get()) != 0 && errno != EINVAL) return path_failure("sync", path);
    return {};
}

/// Lock files are left out, because closing one would release its lock.
Status sync_tree(const std::string& path, LockTable& locks) {
    struct stat about{};
    if (::stat(path.c_str(), &about) != 0) return path_failure("status", path);
    if (S_ISREG(about.st_mode) && !locks.has({about.st_dev, about.st_ino})) {
        const Descriptor file(path, O_RDONLY);
        if (!file.is_open()) return path_failure("open", path);
        if (::fdatasync(file.get()) == 0) return {};
        return fail(ErrorCode::io_error, file_error("sync", path, errno).detail);
    }
    if (!S_ISDIR(about.st_mode) || path.ends_with("/lost+found")) return {};
    std::vector<DirectoryEntry> entries;
    TRY_STATUS(list_names(path, entries));
    for (const DirectoryEntry& entry : entries) {
        const Status synced = sync_tree(path + "/" + entry.name, locks);
        if (!synced && synced.error().code != ErrorCode::not_found) return synced;
    }
    return sync_names(path);
}

Status sync_file_system(const std::string& path, LockTable& locks) {
    const Descriptor any(path, O_RDONLY);
    if (!any.is_open()) return path_failure("open", path);
    if (!file_system_traits(any.get()).is_native) return sync_tree(path, locks);
    if (::syncfs(any.get()) == 0) return {};
    if (!is_unsupported(errno)) return path_failure("sync the file system of", path);
    return ::syscall(SYS_sync) == 0 ? Status() : sync_tree(path, locks);
}

Status space_of(FileSystemOp& op) {
    struct statvfs about{};
    if (::statvfs(op.path.c_str(), &about) != 0 && !is_unsupported(errno)) {
        return path_failure("get the free space of", op.path);
    }
    op.space.size = uint64_t{about.f_blocks} * about.f_frsize;
    // ramfs and some FUSE mounts report no size. They are full only when a write says so.
    constexpr uint64_t kUnlimited = uint64_t{1} << 60U;
    op.space.free = op.space.size == 0 ? kUnlimited : uint64_t{about.f_bavail} * about.f_frsize;
    // Without a free descriptor, the caller takes the way that is right on every file system.
    const Descriptor directory(op.path, O_PATH);
    op.space.syncs_all_at_once = file_system_traits(directory.get()).is_native;
    return {};
}

/// False for a content that is not short.
bool has_content(const std::string& path, std::string_view content) {
    std::array<char, 256> found{};
    if (content.size() >= found.size()) return false;
    const Descriptor file(path, O_RDONLY | kWithoutWaiting);
    const ssize_t size = file.is_open() ? ::pread(file.get(), found.data(), found.size(), 0) : -1;
    return size >= 0 && std::string_view(found.data(), static_cast<size_t>(size)) == content;
}

Status put_file(const FileSystemOp& op) {
    // A replay puts thousands of files that are there already. Freeing a block can take
    // milliseconds, so they are overwritten in place.
    const int empties = has_content(op.path, op.content.text()) ? 0 : O_TRUNC;
    const Descriptor file(op.path, O_WRONLY | O_CREAT | empties | kWithoutWaiting);
    if (!file.is_open()) return path_failure("open", op.path);
    for (size_t done = 0; done < op.content.size();) {
        const ssize_t written =
            ::write(file.get(), op.content.data() + done, op.content.size() - done);
        if (written < 0 && errno == EINTR) continue;
        if (written < 0) return path_failure("write", op.path);
        if (written == 0) errno = ENOSPC;
        if (written == 0) return path_failure("write", op.path);
        done += static_cast<size_t>(written);
    }
    return {};
}

/// What its descriptors were not told before they were closed is told to the next one that is opened.
Status check_file(const std::string& path) {
    const Descriptor file(path, O_RDONLY);
    if (!file.is_open()) return path_failure("open", path);
    errno = write_back_error(file.get());
    if (errno == 0) return {};
    // As final as a sync that failed, whatever its reason.
    const Status why = path_failure("write back", path);
    return fail(ErrorCode::io_error, why.error().detail);
}

/// An unlink, or a rename. The file that loses its name must not keep its blocks for responses.
Status remove_name(const FileSystemOp& op, MappedFiles& mapped) {
    const bool renames = op.kind == FileSystemOp::Kind::rename;
    struct stat removed{};
    const bool exists = ::lstat((renames ? op.to : op.path).c_str(), &removed) == 0;
    if ((renames ? ::rename(op.path.c_str(), op.to.c_str()) : ::unlink(op.path.c_str())) != 0)
        return path_failure(renames ? "rename" : "unlink", op.path);
    if (exists) mapped.copy_out({removed.st_dev, removed.st_ino});
    return {};
}

class PosixFileLock final : public FileLock {
public:
    PosixFileLock(int descriptor, FileIdentity identity, std::shared_ptr<ProcessFiles> process)
        : descriptor_(descriptor), identity_(identity), process_(std::move(process)) {}
    ~PosixFileLock() override {
        ::close(descriptor_);
        process_->locks().remove(identity_);
    }

private:
    int descriptor_;
    FileIdentity identity_;
    std::shared_ptr<ProcessFiles> process_;
};

}  // namespace

PosixFileSystem::PosixFileSystem(IoThreads& threads,
                                 IoHome& home,
                                 std::shared_ptr<ProcessFiles> process,
                                 FileSystemOptions options)
    : threads_(threads),
      home_(home),
      process_(std::move(process)),
      read_blocks_(
          BlockPool::create(options.uses_huge_pages ? kHugeReadBlocks : kReadBlocks)),
      write_blocks_(BlockPool::create(kWriteBlocks)),
      may_create_ring_(options.uses_io_uring),
      reads_yield_(options.reads_yield_to_commits),
      uses_huge_pages_(options.uses_huge_pages) {
    process_->subscribe(*this, home);
}

BlockRef PosixFileSystem::write_block(size_t bytes) {
    return bytes == kHugePageBytes ? write_blocks_->take() : make_block(bytes, kDirectAlignment);
}

BlockRef PosixFileSystem::read_block(size_t bytes) {
    const bool fits = bytes <= kReadBlocks.block_bytes && bytes >= kReadBlocks.block_bytes / 4 * 3;
    const bool is_exhausted = uses_huge_pages_ && read_blocks_->in_use() >= kMaxHugeReadBlocks;
    return fits && !is_exhausted ? read_blocks_->take() : make_block(bytes);
}

void PosixFileSystem::start(FileSystemOp& op) {
    op.begin(*this);
    if (op.options.lane == IoLane::journal && std::exchange(may_create_ring_, false)) {
        ring_ = WriteRing::create(home_.loop().reactor());
    }
    submit(op);
}

void PosixFileSystem::submit(FileSystemOp& op) {
    start_job(queue_for(threads_, op.path), home_, op, *this);
}

void PosixFileSystem::cancel(Op& op) noexcept {
    cancel_job<FileSystemOp, PosixFileSystem>(
        queue_for(threads_, static_cast<FileSystemOp&>(op).path), op);
}

Status PosixFileSystem::perform(FileSystemOp& op) {
    const char* path = op.path.c_str();
    switch (op.kind) {
        case FileSystemOp::Kind::open: return open(op);
        case FileSystemOp::Kind::status: return status_of(op);
        case FileSystemOp::Kind::list: return list_names(op.path, op.entries);
        case FileSystemOp::Kind::make_directory:
            if (::mkdir(path, kDirectoryMode) == 0) return {};
            return path_failure("create directory", op.path);
        case FileSystemOp::Kind::remove_directory:
            if (::rmdir(path) == 0) return {};
            if (errno == EEXIST || errno == ENOTDIR) errno = ENOTEMPTY;
            return path_failure("remove directory", op.path);
        case FileSystemOp::Kind::rename:
        case FileSystemOp::Kind::unlink: return remove_name(op, process_->mapped());
        case FileSystemOp::Kind::sync_directory: return sync_names(op.path);
        case FileSystemOp::Kind::sync_all: return sync_file_system(op.path, process_->locks());
        case FileSystemOp::Kind::space: return space_of(op);
        case FileSystemOp::Kind::lock: return lock(op);
        case FileSystemOp::Kind::put: return put_file(op);
        case FileSystemOp::Kind::check: return check_file(op.path);
    }
    errno = EINVAL;
    return path_failure("unknown operation on", op.path);
}

Status PosixFileSystem::open(FileSystemOp& op) {
    const OpenOptions& options = op.options;
    int flags = options.write ? O_RDWR : O_RDONLY;
    if (options.create) flags |= O_CREAT;
    if (options.create && options.exclusive) flags |= O_EXCL;
    if (options.truncate) flags |= O_TRUNC;
    const bool journal = options.lane != IoLane::bulk;
    IoQueue& lane = journal ? threads_.journal(home_.loop().shard()) : queue_for(threads_, op.path);
    const bool is_urgent = options.lane == IoLane::journal || &lane == &threads_.metadata();
    auto charge = process_->descriptors().try_charge(is_urgent ? Duration() : kMaxBudgetWait);
    if (!charge) return fail(ErrorCode::would_block);
    Descriptor opened(op.path, flags | kWithoutWaiting);
    if (!opened.is_open()) return path_failure("open", op.path);
    struct stat about{};
    if (::fstat(opened.get(), &about) != 0) return path_failure("status", op.path);
    if (S_ISDIR(about.st_mode)) return std::unexpected(file_error("open", op.path, EISDIR));
    if (!S_ISREG(about.st_mode)) {
        return fail(ErrorCode::io_error, fmt::format("open {}: not a regular file", op.path));
    }
    // Set afterwards: open(O_CREAT | O_DIRECT) creates the file even where it then refuses
    // O_DIRECT.
    const bool direct = options.direct && ::fcntl(opened.get(), F_SETFL, O_DIRECT) == 0;
    IoDevice& device = threads_.device(about.st_dev);
    const bool is_bulk = !journal && &lane != &threads_.metadata();
    IoQueue& writing = is_bulk ? device.flushes : lane;
    IoQueue& reading = is_bulk ? device.reads : lane;
    const FileSystemTraits traits = file_system_traits(opened.get());
    PosixFile::Opened file{.descriptor = {opened.release(), std::move(charge)},
                           .identity = {about.st_dev, about.st_ino},
                           .size = static_cast<uint64_t>(about.st_size),
                           .direct = direct,
                           .is_journal = options.lane == IoLane::journal,
                           .traits = traits,
                           .stays_dirty = options.stays_dirty};
    const PosixFile::Queues queues{lane,
                                   writing,
                                   reading,
                                   threads_.bulk(about.st_dev),
                                   device.priority,
                                   file.is_journal && traits.is_native ? ring_.get() : nullptr,
                                   reads_yield_};
    op.file = std::make_unique<PosixFile>(std::move(file), op.path, queues, home_, *process_);
    return {};
}

Status PosixFileSystem::lock(FileSystemOp& op) {
    const auto held = [&op](std::string_view who) {
        return fail(ErrorCode::locked, fmt::format("{}: {} holds the lock", op.path, who));
    };
    struct stat about{};
    if (::stat(op.path.c_str(), &about) == 0 &&
        process_->locks().has({about.st_dev, about.st_ino})) {
        return held("this process");
    }
    Descriptor file(op.path, O_RDWR | O_CREAT);
    if (!file.is_open()) return path_failure("open", op.path);
    if (::fstat(file.get(), &about) != 0) return path_failure("status", op.path);
    struct flock whole{};
    whole.l_type = F_WRLCK;
    whole.l_whence = SEEK_SET;
    if (::fcntl(file.get(), F_SETLK, &whole) != 0) {
        return errno == EAGAIN || errno == EACCES ? held("another process")
                                                  : path_failure("lock", op.path);
    }
    // Its last holder may have removed it since it was opened: the lock of a name that is gone keeps nobody out.
    if (::fstat(file.get(), &about) != 0) return path_failure("status", op.path);
    if (about.st_nlink == 0) return held("another process, which is exiting,");
    const FileIdentity identity{about.st_dev, about.st_ino};
    CHECK(process_->locks().add(identity), "the table knows every lock of this process");
    // Every log directory is locked before it is used.
    threads_.add_log_directory(op.path.substr(0, op.path.rfind('/')), about.st_dev);
    op.file_lock = std::make_unique<PosixFileLock>(file.release(), identity, process_);
    return {};
}

}  // namespace ottla::io
