// SPDX-License-Identifier: Apache-2.0
#include "app/container/this_container.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "app/common/environment.h"
#include "app/common/text_file.h"
#include "app/container/data_owner.h"
#include "app/container/image.h"
#include "app/daemon/machine_name.h"
#include "base/protocol_map.h"
#include "config/node_facts.h"

namespace ottla::app::container {
namespace {

std::vector<std::string_view> split(std::string_view text, char separator) {
    std::vector<std::string_view> parts;
    for (const auto part : std::views::split(text, separator)) parts.emplace_back(part);
    return parts;
}

/// Engines name such a volume with 64 hexadecimal digits: .../volumes/NAME/_data.
bool is_anonymous_volume(std::string_view source) {
    constexpr size_t kDigits = 64;
    return std::ranges::any_of(split(source, '/'), [source](std::string_view part) {
        return part.size() == kDigits &&
               part.find_first_not_of("0123456789abcdef") == std::string_view::npos &&
               (source.ends_with("/_data") || source.contains("/volumes/"));
    });
}

bool is_unreachable() {
    const std::string kernel = read_text_file("/proc/sys/kernel/osrelease").value_or("");
    const std::string vendor = read_text_file("/sys/class/dmi/id/sys_vendor").value_or("");
    // Docker Desktop, WSL, OrbStack and Rancher Desktop; any virtual machine on a Mac; Podman.
    return kernel.contains("linuxkit") || kernel.contains("microsoft") ||
           kernel.contains("orbstack") || kernel.contains("-virt") || vendor.contains("Apple") ||
           access("/run/.containerenv", F_OK) == 0;
}

std::vector<std::string> list_directory(const std::string& path) {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator at(path, error), end; !error && at != end;
         at.increment(error)) {
        names.push_back(at->path().filename());
    }
    std::ranges::sort(names);
    return names;
}

Host this_host() {
    Host host{.name = machine_name({}),
              .is_unreachable = is_unreachable(),
              .mounts = parse_mounts(read_text_file("/proc/self/mountinfo").value_or("")),
              .read = read_text_file,
              .list = list_directory,
              .can_write = can_write_in};
    std::erase_if(host.mounts, [](const Mount& mount) {
        std::error_code ignored;
        return !std::filesystem::is_directory(mount.path, ignored);
    });
    return host;
}

}  // namespace

bool is_in_image() { return environment_variables().contains("OTTLA_CONTAINER"); }

std::vector<Mount> parse_mounts(std::string_view mountinfo) {
    constexpr size_t kSource = 3;
    constexpr size_t kPath = 4;
    constexpr size_t kOptions = 5;
    std::vector<Mount> mounts;
    for (const std::string_view line : split(mountinfo, '\n')) {
        const std::vector<std::string_view> fields = split(line, ' ');
        if (fields.size() <= kOptions) continue;
        const std::string_view path = fields[kPath];
        if (path.starts_with("/proc") || path.starts_with("/sys") || path.starts_with("/dev")) {
            continue;
        }
        const bool is_scratch = path == "/" || (path == "/tmp" && line.contains(" - tmpfs "));
        mounts.push_back({.path = std::string(path),
                          .is_from_user = !is_scratch && !is_anonymous_volume(fields[kSource]),
                          .is_writable = fields[kOptions].starts_with("rw")});
    }
    return mounts;
}

Result<Configured> enter_image(Sources sources) {
    const Environment environment = sources.environment;
    TRY(ImageConfig image, configure_image(std::move(sources), this_host()));
    const auto user = environment.find("OTTLA_USER");
    TRY(const std::string warning,
        become_data_owner(image.paths, user == environment.end() ? "" : user->second));
    if (!warning.empty()) image.configured.warnings.push_back(warning);
    return std::move(image.configured);
}

Result<std::string> local_broker_address() {
    Sources sources;
    sources.read_file = &read_text_file;
    sources.environment = environment_variables();
    TRY(const ImageConfig image, configure_image(std::move(sources), this_host()));
    const Settings& settings = image.configured.settings;
    TRY(auto listeners, broker::client_listeners(settings));
    // Its advertised address is the one that works inside the container's network.
    const std::string preferred = broker::peer_listeners(settings).broker;
    const auto first = std::ranges::find(listeners, preferred, &broker::ListenerConfig::name);
    if (first != listeners.end()) std::iter_swap(listeners.begin(), first);
    for (const broker::ListenerConfig& one : listeners) {
        if (listener_protocol(settings, one.name) != "PLAINTEXT") continue;
        const bool is_local = one.host.empty() || one.host == "0.0.0.0" || one.host.contains(':');
        return fmt::format("{}:{}", is_local ? "localhost" : one.host, one.port);
    }
    return fail(ErrorCode::invalid_argument, "this container has no PLAINTEXT listener");
}

}  // namespace ottla::app::container
