// SPDX-License-Identifier: Apache-2.0
#include "http/origin.h"

#include <algorithm>

#include "base/ip_address.h"
#include "base/java_text.h"

namespace ottla::http {

namespace {

std::string without_port(std::string_view authority) {
    if (!authority.starts_with('[')) return ascii_lower(take_until(authority, ':'));
    authority.remove_prefix(1);
    return ascii_lower(take_until(authority, ']'));
}

bool is_listed(std::string_view host, std::span<const std::string> names) {
    for (const std::string& listed : names) {
        const std::string name = ascii_lower(listed);
        if (name.starts_with("*.") ? host.ends_with(name.substr(1)) : host == name) return true;
    }
    return false;
}

bool is_loopback_address(std::string_view text) {
    const std::optional<IpAddress> address = parse_ip_address(text);
    if (!address) return false;
    return address->size == 4 ? address->bytes[0] == std::byte{127}
                              : address == parse_ip_address("::1");
}

}  // namespace

std::string host_name(const Request& request) {
    return without_port(request.header("host").value_or(""));
}

bool is_known_host(const Request& request, std::span<const std::string> names) {
    const std::string host = host_name(request);
    if (host.empty()) return false;
    return host == "localhost" || parse_ip_address(host) || is_listed(host, names);
}

bool is_same_origin(const Request& request, std::span<const std::string> public_names) {
    const auto site = request.header("sec-fetch-site");
    if (site && *site != "same-origin" && *site != "none") return false;
    const auto origin = request.header("origin");
    if (!origin) return true;
    const size_t scheme_end = origin->find("://");
    if (scheme_end == std::string_view::npos) return false;
    const std::string_view authority = origin->substr(scheme_end + 3);
    if (ascii_lower(authority) == ascii_lower(request.header("host").value_or(""))) return true;
    // Another port of the requested host is another origin, even if the host is listed.
    const std::string name = without_port(authority);
    return name != host_name(request) && is_listed(name, public_names);
}

bool is_from_loopback(const Request& request) {
    const auto is_of_proxy = [](const auto& header) {
        const std::string& name = header.first;
        return name.starts_with("x-forwarded-") || name == "forwarded" || name == "x-real-ip" ||
               name == "via";
    };
    const std::string host = host_name(request);
    return is_loopback_address(request.peer.address) &&
           (host == "localhost" || is_loopback_address(host)) &&
           std::ranges::none_of(request.headers, is_of_proxy);
}

}  // namespace ottla::http
