// SPDX-License-Identifier: Apache-2.0
// Checks of where a request comes from, for routes that browsers use.
//
// With DNS rebinding, a foreign page reaches this server under the attacker's own host name, so only known names
// and IP addresses are served. A cross-site request names its page in Origin or Sec-Fetch-Site, which scripts cannot
// forge. pure
#pragma once

#include <span>
#include <string>

#include "http/message.h"

namespace ottla::http {

/// The Host header in lower case, without its port and brackets.
std::string host_name(const Request& request);

/// Whether Host is an IP address, localhost or one of `names`. `*.example.com` matches the subdomains.
bool is_known_host(const Request& request, std::span<const std::string> names);

/// False if a page of another origin sent the request. Behind a proxy that rewrites Host, the page's origin has one of
/// `public_names` instead.
bool is_same_origin(const Request& request, std::span<const std::string> public_names);

/// Whether the client is on this machine: it connected from a loopback address to a loopback name, and no proxy
/// says that it forwards the request.
bool is_from_loopback(const Request& request);

}  // namespace ottla::http
