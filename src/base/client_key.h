// SPDX-License-Identifier: Apache-2.0
// ClientKey: whose share of a contended resource a request counts against (fair_queue.h). Two names with the same
// hash share one share, which is harmless.
// pure
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace ottla {

struct ClientKey {
    uint64_t principal = 0;
    uint64_t client_id = 0;

    static ClientKey of(std::string_view principal_name, std::string_view client_name) {
        const std::hash<std::string_view> hash;
        return {hash(principal_name), hash(client_name)};
    }
    auto operator<=>(const ClientKey&) const = default;
};

}  // namespace ottla
