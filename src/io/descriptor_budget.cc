// SPDX-License-Identifier: Apache-2.0
#include "io/descriptor_budget.h"

#include <unistd.h>

#include <algorithm>

namespace ottla::io {

void DescriptorBudget::Release::operator()(DescriptorBudget* budget) const noexcept {
    const std::lock_guard lock(budget->mutex_);
    if (--budget->used_ < budget->limit_) budget->refusing_since_ = Clock::time_point::max();
}

DescriptorBudget::Charge DescriptorBudget::try_charge(Clock::duration overdraw_after) {
    const std::lock_guard lock(mutex_);
    if (used_ >= limit_) {
        const Clock::time_point now = Clock::now();
        refusing_since_ = std::min(refusing_since_, now);
        if (now - refusing_since_ < overdraw_after) return nullptr;
    }
    ++used_;
    return {this, Release{shared_from_this()}};
}

void ChargedDescriptor::close() {
    if (charge_) ::close(descriptor_);
    charge_.reset();
}

}  // namespace ottla::io
