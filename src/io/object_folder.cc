// SPDX-License-Identifier: Apache-2.0
#include "io/object_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <filesystem>

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <string_view>

#include "base/printable.h"
#include "io/posix_error.h"

namespace ottla::io {

namespace {

/// Bounds the dirty pages of an upload, whose sync would otherwise delay the journal on a shared device.
constexpr uint64_t kUploadSyncBytes = 8U << 20U;
/// Each page reads its folders again, so pages are large.
constexpr size_t kFolderPageObjects = 20'000;

std::unexpected<Error> folder_error(std::string_view call,
                                    std::string_view path,
                                    int error = errno) {
    const bool is_denied = error == EACCES || error == EPERM || error == EROFS;
    return fail(is_denied ? ErrorCode::invalid_config : ErrorCode::io_error,
                file_error(call, path, error).detail);
}

Status read_range(int descriptor, const std::string& path, ObjectRange range, Buffer& into) {
    struct stat status{};
    if (::fstat(descriptor, &status) != 0) return folder_error("stat", path);
    const auto file_size = static_cast<uint64_t>(status.st_size);
    if (range.position >= file_size) return {};
    const size_t size = std::min<uint64_t>(range.max_bytes, file_size - range.position);
    BlockRef block = make_block(size);
    for (size_t done = 0; done < size;) {
        const ssize_t got = ::pread(descriptor, block->data() + done, size - done,
                                    static_cast<off_t>(range.position + done));
        if (got <= 0) return folder_error("read", path, got == 0 ? EIO : errno);
        done += static_cast<size_t>(got);
    }
    into = Buffer(std::move(block), 0, size);
    return {};
}

/// Sorted, with '/' behind the names of folders. A missing folder is empty.
Result<std::vector<std::string>> sorted_entries(const std::string& folder) {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
         entry.increment(error)) {
        std::error_code vanished;
        const std::string name = entry->path().filename().string();
        if (name == "lost+found") continue;
        const bool is_folder = !entry->is_symlink(vanished) && entry->is_directory(vanished);
        names.push_back(is_folder ? name + '/' : name);
    }
    if (error && error.value() != ENOENT) return folder_error("list", folder, error.value());
    std::ranges::sort(names);
    return names;
}

}  // namespace

ObjectFolder::Upload::~Upload() {
    if (descriptor < 0) return;
    ::close(descriptor);
    ::unlink(temporary_path.c_str());
}

Result<std::string> ObjectFolder::path_of(const std::string& key) const {
    const std::string relative = key.starts_with('/') ? key : '/' + prefix_ + key;
    if (relative.contains("/../") || relative.ends_with("/..") || relative.contains('\0'))
        return fail(ErrorCode::io_error, fmt::format("invalid object key {}", in_quotes(key)));
    return root_ + relative;
}

Status ObjectFolder::check_root() {
    if (::access(fmt::format("{}/{}.ottla", root_, prefix_).c_str(), F_OK) == 0) {
        has_seen_marker_ = true;
        return {};
    }
    if (errno != ENOENT) return folder_error("access", root_);
    if (!has_seen_marker_ && ::access(root_.c_str(), F_OK) == 0) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("the remote storage folder {} {}", root_,
                            has_seen_marker_ ? "has lost its content; check its mount"
                                             : "does not exist; create or mount it"));
}

std::vector<std::string> ObjectFolder::parents_of(std::string path) const {
    std::vector<std::string> parents;
    while (path.size() > root_.size()) {
        path.erase(path.rfind('/'));
        parents.push_back(path);
    }
    return parents;
}

Status ObjectFolder::create(Upload& upload) {
    TRY_STATUS(check_root());
    const std::vector<std::string> parents = parents_of(upload.path);
    // A concurrent `remove` may delete a folder while it is still empty.
    for (int attempt = 0;; ++attempt) {
        upload.descriptor =
            ::open(upload.temporary_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
        if (upload.descriptor >= 0) return {};
        if (errno != ENOENT || attempt == 3) return folder_error("create", upload.path);
        for (size_t i = parents.size() - 1; i-- > 0;) {
            if (::mkdir(parents[i].c_str(), 0777) != 0 && errno != EEXIST && errno != ENOENT)
                return folder_error("mkdir", parents[i]);
        }
    }
}

Status ObjectFolder::append(Upload& upload, const Buffer& bytes, bool is_last) {
    if (upload.descriptor < 0) TRY_STATUS(create(upload));
    for (size_t done = 0; done < bytes.size();) {
        const ssize_t written =
            ::write(upload.descriptor, bytes.data() + done, bytes.size() - done);
        if (written < 0) return folder_error("write", upload.path);
        done += static_cast<size_t>(written);
    }
    upload.unsynced_bytes += bytes.size();
    if (!is_last && upload.unsynced_bytes < kUploadSyncBytes) return {};
    if (::fdatasync(upload.descriptor) != 0) return folder_error("sync", upload.path);
    ::posix_fadvise(upload.descriptor, 0, 0, POSIX_FADV_DONTNEED);
    upload.unsynced_bytes = 0;
    return is_last ? commit(upload) : Status();
}

Status ObjectFolder::commit(Upload& upload) {
    if (::close(upload.descriptor.exchange(-1)) != 0 ||
        ::rename(upload.temporary_path.c_str(), upload.path.c_str()) != 0) {
        const int error = errno;
        ::unlink(upload.temporary_path.c_str());
        return folder_error("finish", upload.path, error);
    }
    for (const std::string& parent : parents_of(upload.path)) {
        const int folder = ::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        if (folder < 0) return folder_error("open", parent);
        const int error = ::fsync(folder) == 0 ? 0 : errno;
        ::close(folder);
        // Some network file systems have no sync of a folder, and need none.
        if (error != 0 && error != EINVAL) return folder_error("sync", parent, error);
    }
    return check_root();
}

Status ObjectFolder::read(const std::string& key, ObjectRange range, Buffer& into) {
    TRY(const std::string path, path_of(key));
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        if (errno != ENOENT) return folder_error("open", path);
        TRY_STATUS(check_root());
        return fail(ErrorCode::not_found, path + " does not exist");
    }
    Status result = read_range(descriptor, path, range, into);
    ::close(descriptor);
    return result;
}

Status ObjectFolder::list(const std::string& folder, const std::string& after, ObjectPage& into) {
    TRY_STATUS(check_root());
    TRY(const std::string start, path_of(folder));
    TRY(const std::string last, path_of(after));
    return list_below(start, last, into);
}

Status ObjectFolder::list_below(const std::string& start,
                                const std::string& after,
                                ObjectPage& into) const {
    // The prefix may end in the middle of a name.
    const std::string folder = start.substr(0, start.rfind('/') + 1);
    TRY(const std::vector<std::string> names, sorted_entries(folder));
    for (const std::string& name : names) {
        if (!into.next.empty()) break;
        const std::string path = folder + name;
        if (!path.starts_with(start)) continue;
        if (name.ends_with('/')) {
            if (path > after || after.starts_with(path)) TRY_STATUS(list_below(path, after, into));
            continue;
        }
        if (path <= after) continue;
        struct stat status{};
        if (::stat(path.c_str(), &status) != 0) {
            if (errno == ENOENT) continue;
            return folder_error("stat", path);
        }
        into.objects.push_back(
            {path.substr(root_.size() + 1 + prefix_.size()), static_cast<uint64_t>(status.st_size),
             WallTime{(status.st_mtim.tv_sec * 1000) + (status.st_mtim.tv_nsec / 1'000'000)}});
        if (into.objects.size() == kFolderPageObjects) into.next = into.objects.back().key;
    }
    return {};
}

Status ObjectFolder::remove(const std::vector<std::string>& keys) {
    TRY_STATUS(check_root());
    for (const std::string& key : keys) {
        TRY(const std::string path, path_of(key));
        if (::unlink(path.c_str()) != 0 && errno != ENOENT) return folder_error("delete", path);
        for (const std::string& parent : parents_of(path)) {
            if (parent == root_ || parent.ends_with(".ottla") || ::rmdir(parent.c_str()) != 0)
                break;
        }
    }
    return {};
}

}  // namespace ottla::io
