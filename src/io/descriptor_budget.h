// SPDX-License-Identifier: Apache-2.0
// DescriptorBudget: how many descriptors of one kind a process may have open. A ChargedDescriptor is made
// only from a charge, and the charge ends when the descriptor is closed. Any thread may use them.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>

namespace ottla::io {

class DescriptorBudget : public std::enable_shared_from_this<DescriptorBudget> {
public:
    using Clock = std::chrono::steady_clock;
    struct Release {
        void operator()(DescriptorBudget* budget) const noexcept;
        std::shared_ptr<DescriptorBudget> keep_alive;
    };
    using Charge = std::unique_ptr<DescriptorBudget, Release>;

    explicit DescriptorBudget(size_t limit) : limit_(limit) {}

    /// Null at the limit, unless the budget has been refusing for `overdraw_after` without a break. Its
    /// holders may be waiting for the caller then.
    Charge try_charge(Clock::duration overdraw_after = Clock::duration::max());

private:
    const size_t limit_;
    std::mutex mutex_;
    size_t used_ = 0;
    Clock::time_point refusing_since_ = Clock::time_point::max();
};

class ChargedDescriptor {
public:
    ChargedDescriptor(int descriptor, DescriptorBudget::Charge charge)
        : descriptor_(descriptor), charge_(std::move(charge)) {}
    ChargedDescriptor(ChargedDescriptor&&) noexcept = default;
    ~ChargedDescriptor() { close(); }

    [[nodiscard]] int get() const { return descriptor_; }
    void close();

private:
    int descriptor_;
    DescriptorBudget::Charge charge_;
};

}  // namespace ottla::io
