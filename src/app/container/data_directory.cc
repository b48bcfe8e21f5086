// SPDX-License-Identifier: Apache-2.0
// Each of Kafka's images has its own default for log.dirs, and the variables alone do not tell
// apache/kafka from cp-kafka. So existing data decides, then a mounted volume, then the dialect.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "app/container/draft.h"

namespace ottla::app::container {
namespace {

using Paths = std::vector<std::string>;

constexpr std::string_view kWurstmeisterVolume = "/kafka";

bool is_within(std::string_view path, std::string_view folder) {
    if (!path.starts_with(folder)) return false;
    return path.size() == folder.size() || folder.ends_with('/') || path[folder.size()] == '/';
}

/// Null if no mount that is known contains the path.
const Mount* mount_of(const Host& host, std::string_view path) {
    const Mount* innermost = nullptr;
    for (const Mount& mount : host.mounts) {
        if (!is_within(path, mount.path)) continue;
        if (innermost == nullptr || mount.path.size() >= innermost->path.size()) innermost = &mount;
    }
    return innermost;
}

bool is_on_user_mount(const Host& host, std::string_view path) {
    const Mount* const mount = mount_of(host, path);
    return mount != nullptr && mount->is_from_user;
}

/// A file that cannot be read counts too: the start then fails instead of writing elsewhere.
bool has_data(const Host& host, const std::string& path) {
    return std::ranges::count(host.list(path), "meta.properties") != 0;
}

/// The default directories of all images, with `first` before the others.
Paths default_directories(const Host& host, const std::string& first) {
    Paths paths{first};
    for (const std::string_view path :
         {kApacheDirectory, kApacheSingleNodeDirectory, kConfluentDirectory, kBitnamiDirectory}) {
        if (path != first) paths.emplace_back(path);
    }
    // For a volume at /var/lib/kafka, whose folder `data` the image's own volume hides.
    paths.emplace_back("/var/lib/kafka/kafka-logs");
    // The wurstmeister image appends the host name, which changes with every container.
    const std::string volume(kWurstmeisterVolume);
    paths.push_back(volume + "/kafka-logs");
    for (const std::string& name : host.list(volume)) {
        if (name.starts_with("kafka-logs-")) paths.push_back(fmt::format("{}/{}", volume, name));
    }
    return paths;
}

std::string choose_directory(Draft& draft, const std::string& fallback) {
    const Host& host = draft.host;
    Paths used;
    // Version 0.1.0 of this image wrote to /tmp whatever was mounted, so that data is the newest.
    for (const std::string& path : default_directories(host, std::string(kApacheDirectory))) {
        if (has_data(host, path)) used.push_back(path);
    }
    if (!used.empty() && (used.size() > 1 || used.front() == kApacheDirectory)) {
        std::string warning = fmt::format(
            "using the existing data in {}; set KAFKA_LOG_DIRS to confirm it or to choose another "
            "directory",
            used.front());
        if (used.size() > 1) {
            warning += fmt::format(". The data in {} is not served",
                                   fmt::join(used.begin() + 1, used.end(), " and "));
        }
        draft.warnings.push_back(std::move(warning));
    }
    if (!used.empty()) return used.front();
    for (const std::string& path : default_directories(host, fallback)) {
        if (is_on_user_mount(host, path) && mount_of(host, path)->path != "/tmp") return path;
    }
    // A volume for all of /tmp is for the data only if there is no other one.
    if (is_on_user_mount(host, kApacheDirectory)) {
        return is_within(fallback, "/tmp") ? fallback : std::string(kApacheDirectory);
    }
    return host.can_write(fallback) ? fallback : std::string(kConfluentDirectory);
}

Status check_not_from_zookeeper_mode(const Host& host, const std::string& path) {
    const auto meta = parse_properties(host.read(path + "/meta.properties").value_or(""));
    if (!meta || meta->empty()) return {};
    const std::string version = trimmed_property(*meta, "version");
    if (version != "0" && !(version.empty() && find_property(*meta, "broker.id") != nullptr)) {
        return {};
    }
    return fail(ErrorCode::invalid_config,
                fmt::format("{} was written by a broker in ZooKeeper mode (meta.properties has "
                            "version=0), whose topics are known only to ZooKeeper. Nothing was "
                            "changed. Migrate it to KRaft with Apache Kafka 3.9, or use an empty "
                            "volume",
                            path));
}

bool looks_like_data_volume(const Mount& mount, const Paths& defaults) {
    if (mount.path == "/tmp") return false;
    const std::string_view name = std::string_view(mount.path).substr(mount.path.rfind('/') + 1);
    const auto is_inside = [&mount](const auto& path) { return is_within(path, mount.path); };
    return name.contains("data") || name.ends_with("-logs") || name == "kafka" ||
           std::ranges::any_of(defaults, is_inside);
}

/// Whatever its name: a mount without files brings no configuration, so it waits for data.
bool is_empty_volume(const Host& host, const Mount& mount) {
    const auto is_own = [](const std::string& name) { return name == "lost+found"; };
    return !is_within(mount.path, "/etc") && std::ranges::all_of(host.list(mount.path), is_own);
}

void warn_of_unused_volumes(Draft& draft, const Paths& directories) {
    const Host& host = draft.host;
    const Paths defaults = default_directories(host, std::string(kConfluentDirectory));
    Paths not_kept = directories;
    std::erase_if(not_kept, [&host](const auto& path) { return is_on_user_mount(host, path); });
    if (!not_kept.empty() && not_kept != directories) {
        draft.warnings.push_back(fmt::format(
            "{} is not on a volume, unlike the other data: without it, the next container cannot "
            "start",
            fmt::join(not_kept, ",")));
    }
    for (const Mount& mount : host.mounts) {
        const auto is_on_it = [&](const auto& path) { return mount_of(host, path) == &mount; };
        const auto is_below = [&](const auto& path) { return is_within(path, mount.path); };
        if (!mount.is_from_user || !mount.is_writable) continue;
        const bool is_for_data = looks_like_data_volume(mount, defaults) ||
                                 (!not_kept.empty() && is_empty_volume(host, mount));
        if (!is_for_data || std::ranges::any_of(directories, is_on_it)) continue;
        draft.warnings.push_back(fmt::format(
            "the volume mounted at {} is not used: the data is in {}{}{}. To use the volume, point "
            "KAFKA_LOG_DIRS to {} directory on it",
            mount.path, fmt::join(directories, ","),
            std::ranges::any_of(not_kept, is_below) ? ", which the image declares as its own volume"
                                                    : "",
            not_kept.empty() ? "" : ", and will be lost when this container is removed",
            std::ranges::any_of(directories, is_below) ? "another" : "a"));
    }
}

}  // namespace

Result<Paths> choose_data_directories(Draft& draft, const std::string& fallback) {
    Entries& entries = draft.entries;
    if (split_list(entries.text("log.dirs")).empty()) entries.erase("log.dirs");
    if (!entries.has("log.dirs") && !entries.has("log.dir")) {
        entries.set("log.dirs", choose_directory(draft, fallback));
    }
    Paths directories = split_list(entries.text(entries.has("log.dirs") ? "log.dirs" : "log.dir"));
    const std::string metadata = entries.text("metadata.log.dir");
    if (!metadata.empty() && std::ranges::count(directories, metadata) == 0) {
        directories.push_back(metadata);
    }
    for (const std::string& path : directories) {
        TRY_STATUS(check_not_from_zookeeper_mode(draft.host, path));
    }
    warn_of_unused_volumes(draft, directories);
    return directories;
}

}  // namespace ottla::app::container
