// SPDX-License-Identifier: Apache-2.0
// AllocationCache: while it exists, its thread reuses the small blocks that requests hold until their commit: coroutine
// frames, and containers with a CachedAllocator (docs/adr/0002). Under a sanitizer it keeps nothing and rounds no size up.
//
// Invariants: a thread has at most one, and it holds at most kMaxCachedBytes. A block is ordinary heap memory, so it may
// outlive the cache or end on another thread.
// pure
#pragma once

#include <array>
#include <cstddef>
#include <vector>

namespace ottla {

class AllocationCache {
public:
    static constexpr size_t kMaxCachedBytes = 2UZ * 1024 * 1024;

    AllocationCache();
    AllocationCache(const AllocationCache&) = delete;
    AllocationCache& operator=(const AllocationCache&) = delete;
    ~AllocationCache();

    /// These use the calling thread's cache, if it has one. A block is released with the size that was requested.
    static void* allocate(size_t bytes);
    static void release(void* block, size_t bytes) noexcept;

    [[nodiscard]] size_t bytes() const;

private:
    static constexpr size_t kSizeClasses = 64;

    struct FreeBlock {
        FreeBlock* next = nullptr;
    };
    struct FreeList {
        FreeBlock* head = nullptr;
        size_t bytes = 0;
    };

    static bool is_cached(size_t size_class);

    std::array<FreeList, kSizeClasses> lists_{};
};

/// The base of promise types.
struct CachedFrame {
    // NOLINTNEXTLINE(misc-new-delete-overloads): the sized operator below matches it.
    static void* operator new(size_t bytes) { return AllocationCache::allocate(bytes); }
    static void operator delete(void* frame, size_t bytes) noexcept {
        AllocationCache::release(frame, bytes);
    }
};

template <class T>
struct CachedAllocator {
    using value_type = T;  // NOLINT(readability-identifier-naming): the standard's name.

    CachedAllocator() = default;
    template <class Other>
    explicit(false) CachedAllocator(const CachedAllocator<Other>& /*other*/) {}

    // NOLINTBEGIN(bugprone-sizeof-expression): a deque also allocates pointers.
    T* allocate(size_t count) {
        static_assert(alignof(T) <= alignof(std::max_align_t));
        return static_cast<T*>(AllocationCache::allocate(count * sizeof(T)));
    }
    void deallocate(T* block, size_t count) noexcept {
        AllocationCache::release(static_cast<void*>(block), count * sizeof(T));
    }
    // NOLINTEND(bugprone-sizeof-expression)
    bool operator==(const CachedAllocator& /*other*/) const = default;
};

template <class T>
using CachedVector = std::vector<T, CachedAllocator<T>>;

}  // namespace ottla
