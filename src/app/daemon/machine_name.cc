// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/machine_name.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstring>
#include <memory>
#include <set>

namespace ottla::app {

namespace {

/// What Docker and Podman call a container's machine.
bool is_made_up(std::string_view name) {
    constexpr size_t kDigits = 12;
    return name.size() == kDigits && std::ranges::all_of(name, [](char c) {
               return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
           });
}

/// The host of "host:port" or "NAME://host:port".
std::string host_of(std::string_view entry) {
    const size_t scheme = entry.find("://");
    if (scheme != std::string_view::npos) entry.remove_prefix(scheme + 3);
    return std::string(entry.substr(0, entry.rfind(':')));
}

/// Its bytes, whatever the family; empty for other families.
std::string address_bytes(const sockaddr* address) {
    if (address == nullptr) return {};
    const auto text = [](const auto& field) {
        return std::string(reinterpret_cast<const char*>(&field), sizeof field);
    };
    if (address->sa_family == AF_INET) {
        return text(reinterpret_cast<const sockaddr_in*>(address)->sin_addr);
    }
    if (address->sa_family == AF_INET6) {
        return text(reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr);
    }
    return {};
}

/// Under which others reach this machine: no loopback.
std::set<std::string> own_addresses() {
    std::set<std::string> own;
    ifaddrs* found = nullptr;
    if (getifaddrs(&found) != 0) return own;
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(found, &freeifaddrs);
    for (const ifaddrs* one = found; one != nullptr; one = one->ifa_next) {
        if ((one->ifa_flags & IFF_LOOPBACK) == 0) own.insert(address_bytes(one->ifa_addr));
    }
    own.erase("");
    return own;
}

/// Every address of the name is one of this machine.
bool leads_here_alone(const std::string& host) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return false;
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(found, &freeaddrinfo);
    const std::set<std::string> own = own_addresses();
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
        if (!own.contains(address_bytes(one->ai_addr))) return false;
    }
    return found != nullptr;
}

}  // namespace

std::string choose_machine_name(std::string_view host_name,
                                const std::vector<std::string>& controllers,
                                const std::function<bool(const std::string&)>& leads_here) {
    if (!is_made_up(host_name) || controllers.size() != 1) return std::string(host_name);
    std::string host = host_of(controllers.front());
    return !host.empty() && leads_here(host) ? host : std::string(host_name);
}

std::string machine_name(const std::vector<std::string>& controllers) {
    std::array<char, HOST_NAME_MAX + 1> name{};
    if (gethostname(name.data(), name.size() - 1) != 0) return {};
    return choose_machine_name(name.data(), controllers, leads_here_alone);
}

}  // namespace ottla::app
