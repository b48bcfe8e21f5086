// SPDX-License-Identifier: Apache-2.0
// StateBudget: limits the memory of the coordinators of one internal topic on one shard. Their state is durable and
// cannot be evicted, so requests that would add to it are refused. Loading a log is never refused.
//
// Measuring walks all state, so it is done only now and then. In between, what was admitted is added up.
// Invariant: a request is refused only by a measurement, never by that sum.
// pure
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "ottla/types.h"

namespace ottla::coordinator {

/// A node of a std::map or std::set without its value, with the allocator's header.
inline constexpr size_t kMapNodeBytes = 48;

template <class Value>
size_t map_entry_bytes(const std::string& key) {
    return kMapNodeBytes + sizeof(std::string) + key.size() + sizeof(Value);
}

class StateBudget {
public:
    /// New groups stop at three quarters of the limit, so that the members of existing ones can still restart.
    enum class Growth : uint8_t { new_group, other };

    StateBudget(size_t limit,
                std::move_only_function<size_t()> measure,
                std::move_only_function<void()> on_reject)
        : limit_(limit),
          growth_limit_(limit),
          measure_(std::move(measure)),
          on_reject_(std::move(on_reject)) {}

    /// `bytes`: about what the request adds.
    [[nodiscard]] bool admit(size_t bytes, Growth growth, Instant now);
    /// If the loaded state is beyond the limit, existing groups may still grow a little, so that their members can restart.
    void note_load() { has_loaded_ = true; }

private:
    const size_t limit_;
    /// Of Growth::other.
    size_t growth_limit_;
    bool has_loaded_ = false;
    std::move_only_function<size_t()> measure_;
    std::move_only_function<void()> on_reject_;
    size_t measured_ = 0;
    size_t admitted_ = 0;
    Instant next_measurement_;
};

}  // namespace ottla::coordinator
