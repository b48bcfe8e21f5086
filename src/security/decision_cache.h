// SPDX-License-Identifier: Apache-2.0
// DecisionCache: the operations that were last found allowed, by who asked about which resource. A fixed number of
// slots, chosen by hash; the whole key is compared, so a collision costs a miss and never gives another's answer.
// Long names are not kept: at most 1.2 MiB, and nothing before the first use. Belongs to one thread. pure
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "security/permission.h"

namespace ottla::security {

class DecisionCache {
public:
    struct Key {
        std::string_view principal;
        std::string_view host;
        ResourceType type;
        std::string_view name;
    };

    /// What `decide()` returned for this key since the last `clear`, or returns now.
    template <class Decide>
    int32_t find_or(const Key& key, Decide decide) {
        if (key.principal.size() + key.host.size() + key.name.size() > kLongestKey) return decide();
        slots_.resize(kSlots);
        const std::hash<std::string_view> hash;
        const size_t mixed = hash(key.principal) + 3 * hash(key.host) + 5 * hash(key.name);
        Slot& slot = slots_[(mixed + static_cast<size_t>(key.type)) % kSlots];
        if (!slot.is_used || slot.type != key.type || slot.name != key.name ||
            slot.principal != key.principal || slot.host != key.host) {
            slot = {std::string(key.principal),
                    std::string(key.host),
                    std::string(key.name),
                    key.type,
                    true,
                    decide()};
        }
        return slot.operations;
    }
    void clear() { slots_.clear(); }

private:
    static constexpr size_t kSlots = 1024;
    static constexpr size_t kLongestKey = 320;
    struct Slot {
        std::string principal;
        std::string host;
        std::string name;
        ResourceType type{};
        bool is_used = false;
        int32_t operations = 0;
    };
    std::vector<Slot> slots_;
};

}  // namespace ottla::security
