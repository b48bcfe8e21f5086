// SPDX-License-Identifier: Apache-2.0
// IsrLimits: whether an ISR needs a replica that is on a slow disk (docs/adr/0240). Slowness takes no ISR below
// min.insync.replicas, below two replicas, or from several racks to one. The leader, the controller and the readiness
// check all decide by this class.
// pure
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "metadata/image.h"

namespace ottla::metadata {

class IsrLimits {
public:
    explicit IsrLimits(size_t min_isr) : min_members_(std::max(min_isr, kMinMembers)) {}

    /// Empty if the broker has no rack, or is not registered.
    static std::string_view rack_of(const Broker* broker) {
        return broker != nullptr && broker->rack ? std::string_view(*broker->rack) : "";
    }

    /// Counts a member that stays in the ISR. `rack` must outlive this object.
    void add_member(std::string_view rack) {
        if (members_++ == 0) first_rack_ = rack;
        has_two_racks_ = has_two_racks_ || rack != first_rack_;
    }
    [[nodiscard]] bool lacks_members() const { return members_ < min_members_; }
    /// Whether those members need one more replica, which is in `rack`.
    [[nodiscard]] bool needs(std::string_view rack) const {
        return lacks_members() || (!has_two_racks_ && rack != first_rack_);
    }
    [[nodiscard]] size_t min_members() const { return min_members_; }

private:
    /// Whatever min.insync.replicas allows, a slow disk leaves no record on a single replica.
    static constexpr size_t kMinMembers = 2;

    size_t min_members_;
    size_t members_ = 0;
    std::string_view first_rack_;
    bool has_two_racks_ = false;
};

}  // namespace ottla::metadata
