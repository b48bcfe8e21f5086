// SPDX-License-Identifier: Apache-2.0
#include "ottla/frame_cache.h"

#include <new>
#include <utility>

#include "ottla/check.h"

namespace ottla {
namespace {

constinit thread_local FrameCache* thread_frame_cache = nullptr;

constexpr size_t kFrameSizeStep = 32;

constexpr size_t frame_size_class(size_t bytes) { return (bytes - 1) / kFrameSizeStep; }
constexpr size_t frame_class_bytes(size_t size_class) { return (size_class + 1) * kFrameSizeStep; }

}  // namespace

FrameCache::FrameCache() {
    CHECK(thread_frame_cache == nullptr, "a thread has at most one frame cache");
    thread_frame_cache = this;
}

FrameCache::~FrameCache() {
    CHECK(thread_frame_cache == this, "a frame cache ends on its own thread");
    thread_frame_cache = nullptr;
    for (FreeList& list : lists_) {
        while (list.head != nullptr) ::operator delete(std::exchange(list.head, list.head->next));
    }
}

void* FrameCache::allocate(size_t bytes) {
    const size_t size_class = frame_size_class(bytes);
    if (size_class >= kSizeClasses) return ::operator new(bytes);
    if (thread_frame_cache == nullptr || thread_frame_cache->lists_[size_class].head == nullptr)
        return ::operator new(frame_class_bytes(size_class));
    FreeList& list = thread_frame_cache->lists_[size_class];
    list.bytes -= frame_class_bytes(size_class);
    __builtin_prefetch(list.head->next);
    return std::exchange(list.head, list.head->next);
}

void FrameCache::release(void* frame, size_t bytes) noexcept {
    const size_t size_class = frame_size_class(bytes);
    if (size_class >= kSizeClasses || thread_frame_cache == nullptr)
        return ::operator delete(frame);
    FreeList& list = thread_frame_cache->lists_[size_class];
    const size_t grown = list.bytes + frame_class_bytes(size_class);
    // Each size has its own share, so that a burst of one kind of coroutine leaves space for the others.
    if (grown > kMaxCachedBytes / kSizeClasses) return ::operator delete(frame);
    list = {.head = new (frame) FreeFrame{list.head}, .bytes = grown};
}

size_t FrameCache::bytes() const {
    size_t total = 0;
    for (const FreeList& list : lists_) total += list.bytes;
    return total;
}

}  // namespace ottla
