// SPDX-License-Identifier: Apache-2.0
#include "app/container/data_owner.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <tuple>

#include "base/numbers.h"

namespace ottla::app::container {
namespace {

namespace fs = std::filesystem;

struct Owner {
    uid_t user = 1000;
    gid_t group = 1000;
};

std::optional<struct stat> status_of(const fs::path& path) {
    struct stat status{};
    return stat(path.c_str(), &status) == 0 ? std::optional(status) : std::nullopt;
}

fs::path nearest_existing(fs::path path) {
    while (!status_of(path) && path.has_relative_path()) path = path.parent_path();
    return path.empty() ? "." : path;
}

bool can_access(const fs::path& path, int mode) {
    return faccessat(AT_FDCWD, path.c_str(), mode, AT_EACCESS) == 0;
}

/// Runs `check` with the permissions of `owner`. Nothing if this process may not change its user.
template <class Check>
std::optional<bool> check_as(Owner owner, Check check) {
    const gid_t own_group = getegid();
    if (setegid(owner.group) != 0) return std::nullopt;
    std::optional<bool> result;
    if (seteuid(owner.user) == 0) result = check();
    CHECK(seteuid(0) == 0 && setegid(own_group) == 0, "the real user is root");
    return result;
}

Result<Owner> choose_owner(const std::string& directory, const std::string& user) {
    if (user == "root") return Owner{0, 0};
    if (!user.empty()) {
        const size_t colon = user.find(':');
        const auto id = whole_number<uid_t>(std::string_view(user).substr(0, colon));
        const auto group =
            colon == std::string::npos ? id : whole_number<gid_t>(user.substr(colon + 1));
        if (id && group) return Owner{*id, *group};
        return fail(ErrorCode::invalid_config,
                    fmt::format("OTTLA_USER={}: must be UID, UID:GID or root", user));
    }
    const auto found = status_of(nearest_existing(fs::path(directory) / "meta.properties"));
    return found && found->st_uid != 0 ? Owner{found->st_uid, found->st_gid} : Owner{};
}

/// Failures are not reported: what counts is whether the user can write afterwards.
void give_directory(const fs::path& directory, Owner owner) {
    const auto give = [owner](const fs::path& path) {
        struct stat status{};
        if (lstat(path.c_str(), &status) != 0 || status.st_uid == owner.user) return true;
        return lchown(path.c_str(), owner.user, owner.group) == 0;
    };
    std::error_code error;
    fs::create_directories(directory, error);
    const fs::path real = fs::canonical(directory, error);
    const auto volume = status_of(real);
    const auto root = status_of("/");
    if (error || !volume || !root) return;
    // From the mount point down: a private folder there would hide the directory.
    fs::path path;
    for (const fs::path& part : real) {
        path /= part;
        const int mode = path == real ? R_OK | W_OK | X_OK : R_OK | X_OK;
        const bool is_on_volume = volume->st_dev != root->st_dev &&
                                  status_of(path).value_or(*root).st_dev == volume->st_dev;
        if (path != real && !is_on_volume) continue;
        if (check_as(owner, [&] { return can_access(path, mode); }) != true) give(path);
    }
    // Only a log directory is changed recursively, never a folder that was named by mistake.
    if (!status_of(real / "meta.properties")) return;
    for (fs::recursive_directory_iterator at(real, error), end; !error && at != end;
         at.increment(error)) {
        give(at->path());
    }
}

/// Why the broker could not work as `owner`; empty if it can.
std::string obstacle(const UsedPaths& paths, Owner owner) {
    if (!check_as(owner, [] { return true; })) return "this container may not change its user";
    std::vector<std::pair<fs::path, int>> needs;
    for (const std::string& file : paths.inputs) {
        const auto status = status_of(file);
        if (status && !S_ISDIR(status->st_mode)) needs.emplace_back(file, R_OK);
    }
    const fs::path audit = paths.audit_file;
    const auto is_parent = [&audit](const fs::path& path) { return audit.parent_path() == path; };
    if (!audit.empty() && std::ranges::none_of(paths.log_directories, is_parent)) {
        needs.insert(needs.end(), {{audit, W_OK}, {audit.parent_path(), W_OK}});
    }
    for (const auto& need : needs) {
        const auto is_met = [&need] { return can_access(need.first, need.second); };
        if (is_met() && check_as(owner, is_met) != true) {
            return fmt::format("user {} has no access to {}", owner.user, need.first.string());
        }
    }
    for (const std::string& directory : paths.log_directories) {
        give_directory(directory, owner);
        const auto can_use = [&directory] {
            const fs::path meta = fs::path(directory) / "meta.properties";
            return can_write_in(directory) && (!status_of(meta) || can_access(meta, W_OK));
        };
        if (check_as(owner, can_use) != true) {
            return fmt::format("{} cannot be given to user {}", directory, owner.user);
        }
    }
    return {};
}

Status check_writable(const std::string& directory) {
    if (can_write_in(directory)) return {};
    const std::string why = std::generic_category().message(errno);
    const fs::path existing = nearest_existing(directory);
    const auto status = status_of(existing);
    return fail(
        ErrorCode::invalid_config,
        fmt::format("log directory {}: user {} cannot write to {}, which belongs to user "
                    "{}: {}. Mount a writable volume there, and either give it to this "
                    "user, run the container as its owner, or start it as root with "
                    "Docker's default capabilities",
                    directory, geteuid(), existing.string(), status ? status->st_uid : 0, why));
}

}  // namespace

bool can_write_in(const std::string& directory) {
    return can_access(nearest_existing(directory), W_OK | X_OK);
}

Result<std::string> become_data_owner(const UsedPaths& paths, const std::string& user) {
    const std::vector<std::string>& directories = paths.log_directories;
    std::string warning;
    if (geteuid() == 0 && !directories.empty()) {
        TRY(const Owner owner, choose_owner(directories.front(), user));
        // Groups that the container was given on purpose stay, but not root's own.
        std::vector<gid_t> groups(static_cast<size_t>(std::max(getgroups(0, nullptr), 0)));
        if (getgroups(static_cast<int>(groups.size()), groups.data()) < 0) groups.clear();
        std::erase(groups, 0);
        // It fails only where the user cannot be changed either.
        if (owner.user != 0) std::ignore = setgroups(groups.size(), groups.data());
        const std::string why = owner.user == 0 ? "" : obstacle(paths, owner);
        if (!why.empty()) {
            warning = fmt::format("running as root, because {}", why);
        } else if (owner.user != 0) {
            CHECK(setgid(owner.group) == 0 && setuid(owner.user) == 0, "the user can be changed");
        }
    }
    for (const std::string& directory : directories) TRY_STATUS(check_writable(directory));
    return warning;
}

}  // namespace ottla::app::container
