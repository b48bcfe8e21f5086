// SPDX-License-Identifier: Apache-2.0
#include "ottla/allocation_cache.h"

#include <new>
#include <utility>

#include "ottla/check.h"

namespace ottla {
namespace {

constinit thread_local AllocationCache* thread_cache = nullptr;

constexpr size_t kSizeClassStep = 32;

/// Zero bytes wrap around, to a class that is not cached.
constexpr size_t size_class_of(size_t bytes) { return (bytes - 1) / kSizeClassStep; }
constexpr size_t bytes_of_class(size_t size_class) { return (size_class + 1) * kSizeClassStep; }

}  // namespace

AllocationCache::AllocationCache() {
    CHECK(thread_cache == nullptr, "a thread has at most one allocation cache");
    thread_cache = this;
}

AllocationCache::~AllocationCache() {
    CHECK(thread_cache == this, "an allocation cache ends on its own thread");
    thread_cache = nullptr;
    for (FreeList& list : lists_) {
        while (list.head != nullptr) ::operator delete(std::exchange(list.head, list.head->next));
    }
}

bool AllocationCache::is_cached([[maybe_unused]] size_t size_class) {
#ifdef OTTLA_SANITIZED
    return false;  // It would miss an access behind a block's end, or after its release.
#else
    return size_class < kSizeClasses;
#endif
}

void* AllocationCache::allocate(size_t bytes) {
    const size_t size_class = size_class_of(bytes);
    if (!is_cached(size_class)) return ::operator new(bytes);
    if (thread_cache == nullptr || thread_cache->lists_[size_class].head == nullptr)
        return ::operator new(bytes_of_class(size_class));
    FreeList& list = thread_cache->lists_[size_class];
    list.bytes -= bytes_of_class(size_class);
    __builtin_prefetch(list.head->next);
    return std::exchange(list.head, list.head->next);
}

void AllocationCache::release(void* block, size_t bytes) noexcept {
    const size_t size_class = size_class_of(bytes);
    if (!is_cached(size_class) || thread_cache == nullptr) return ::operator delete(block);
    FreeList& list = thread_cache->lists_[size_class];
    const size_t grown = list.bytes + bytes_of_class(size_class);
    // Each size has its own share, so that a burst of one kind of block leaves space for the others.
    if (grown > kMaxCachedBytes / kSizeClasses) return ::operator delete(block);
    list = {.head = new (block) FreeBlock{list.head}, .bytes = grown};
}

size_t AllocationCache::bytes() const {
    size_t total = 0;
    for (const FreeList& list : lists_) total += list.bytes;
    return total;
}

}  // namespace ottla
