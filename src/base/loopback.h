// SPDX-License-Identifier: Apache-2.0
// Whether a host name or address means "this machine". pure
#pragma once

#include <string_view>

namespace ottla {

inline bool is_loopback_host(std::string_view host) {
    return host == "localhost" || host == "::1" || host.starts_with("127.");
}

}  // namespace ottla
