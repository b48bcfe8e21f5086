// SPDX-License-Identifier: Apache-2.0
// FrameCache: while it exists, its thread reuses the frames of finished coroutines (docs/adr/0002).
//
// Invariants: a thread has at most one, and it holds at most kMaxCachedBytes. A frame is ordinary heap memory, so it may
// outlive the cache or end on another thread.
// pure
#pragma once

#include <array>
#include <cstddef>

namespace ottla {

class FrameCache {
public:
    static constexpr size_t kMaxCachedBytes = 1024UZ * 1024;

    FrameCache();
    FrameCache(const FrameCache&) = delete;
    FrameCache& operator=(const FrameCache&) = delete;
    ~FrameCache();

    /// These use the calling thread's cache, if it has one.
    static void* allocate(size_t bytes);
    static void release(void* frame, size_t bytes) noexcept;

    [[nodiscard]] size_t bytes() const;

private:
    static constexpr size_t kSizeClasses = 32;

    struct FreeFrame {
        FreeFrame* next = nullptr;
    };
    struct FreeList {
        FreeFrame* head = nullptr;
        size_t bytes = 0;
    };

    std::array<FreeList, kSizeClasses> lists_{};
};

/// The base of promise types.
struct CachedFrame {
    // NOLINTNEXTLINE(misc-new-delete-overloads): the sized operator below matches it.
    static void* operator new(size_t bytes) { return FrameCache::allocate(bytes); }
    static void operator delete(void* frame, size_t bytes) noexcept {
        FrameCache::release(frame, bytes);
    }
};

}  // namespace ottla
