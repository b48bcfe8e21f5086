// SPDX-License-Identifier: Apache-2.0
#include "app/sandbox/folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "io/entropy.h"
#include "io/posix_error.h"

namespace ottla::app::sandbox {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kPrefix = "ottla-sandbox-";
constexpr size_t kDigits = 16;
constexpr mode_t kMode = S_ISVTX | S_IRWXU;
constexpr int kMaxAttempts = 10;

bool is_sandbox_name(std::string_view name) {
    return name.starts_with(kPrefix) && name.size() == kPrefix.size() + kDigits &&
           name.find_first_not_of("0123456789abcdef", kPrefix.size()) == std::string_view::npos;
}

/// Returns a descriptor that holds the lock, or -1 with errno.
int lock_folder(const fs::path& folder) {
    const int descriptor = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (descriptor < 0) return -1;
    // The previous holder may have removed the folder.
    if (::flock(descriptor, LOCK_EX | LOCK_NB) == 0 && ::access(folder.c_str(), F_OK) == 0)
        return descriptor;
    const int error = errno;
    ::close(descriptor);
    errno = error;
    return -1;
}

}  // namespace

Result<std::string> create_folder() {
    const char* const variable = std::getenv("TMPDIR");
    const std::string given = variable != nullptr && *variable != '\0' ? variable : "/tmp";
    std::error_code error;
    const fs::path parent = fs::canonical(given, error);
    if (parent.native().contains(',')) {
        return fail(
            ErrorCode::invalid_config,
            fmt::format("TMPDIR is {}, but log.dirs cannot name a path with a comma", given));
    }
    io::Entropy entropy;
    // Until the folder is locked, another sandbox may take it for abandoned.
    for (int attempt = 1; !error; ++attempt) {
        const fs::path folder = parent / fmt::format("{}{:0{}x}", kPrefix, entropy.next(), kDigits);
        const bool is_created = ::mkdir(folder.c_str(), kMode) == 0;
        if (is_created && lock_folder(folder) >= 0) return folder.string();
        if (!is_created || attempt == kMaxAttempts) error.assign(errno, std::generic_category());
        if (is_created) ::rmdir(folder.c_str());
    }
    return std::unexpected(io::file_error("create a folder in TMPDIR,", given, error.value()));
}

void remove_folder(const std::string& folder) {
    // A node that is being killed may still finish a call that creates or renames a file.
    std::error_code error;
    for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
        fs::remove_all(folder, error);
        if (!error) return;
    }
}

void remove_abandoned_folders(const std::string& own) {
    std::error_code error;
    for (fs::directory_iterator entry(fs::path(own).parent_path(), error), end;
         !error && entry != end; entry.increment(error)) {
        const fs::path& folder = entry->path();
        struct stat status{};
        if (!is_sandbox_name(folder.filename().native()) || ::lstat(folder.c_str(), &status) != 0)
            continue;
        if (status.st_uid != ::geteuid() || (status.st_mode & (S_ISVTX | ACCESSPERMS)) != kMode)
            continue;
        if (const int lock = lock_folder(folder); lock >= 0) {
            remove_folder(folder);
            ::close(lock);
        }
    }
}

}  // namespace ottla::app::sandbox
