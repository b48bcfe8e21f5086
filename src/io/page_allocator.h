// SPDX-License-Identifier: Apache-2.0
// PageAllocator: gives each large allocation a mapping of its own (base/page_memory.h). Small ones come from the heap,
// and so does one whose mapping the system refuses. Belongs to one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <set>

namespace ottla::io {

class PageAllocator final : public std::pmr::memory_resource {
private:
    void* do_allocate(size_t bytes, size_t alignment) override;
    void do_deallocate(void* memory, size_t bytes, size_t alignment) override;
    [[nodiscard]] bool do_is_equal(const memory_resource& other) const noexcept override {
        return this == &other;
    }

    /// Addresses. Their order has no effect.
    std::set<uintptr_t> mapped_;
};

}  // namespace ottla::io
