// SPDX-License-Identifier: Apache-2.0
// The program's operator new and delete: malloc behind per-thread free lists for small sizes, which
// include coroutine frames. A commit completes dozens of requests at once, and glibc's own cache
// keeps only seven blocks of a size (docs/adr/0007).
//
// Every block is plain malloc memory, so any thread may cache or free it. A thread caches at most
// kMaxListBytes of each size, and frees them when it ends. Sanitizers keep their own operators.
#ifndef OTTLA_SANITIZED

#include <array>
#include <cstddef>
#include <cstdlib>
#include <new>
#include <utility>

namespace ottla {

namespace {

constexpr size_t kSizeClasses = 129;
constexpr size_t kMaxListBytes = 32UZ * 1024;

/// glibc's blocks have these sizes, so rounding up to them wastes nothing.
constexpr size_t bytes_of_class(size_t size_class) { return size_class * 16 + 8; }
constexpr size_t class_of_bytes(size_t bytes) { return (bytes + 7) / 16; }
constexpr size_t kMaxCachedBytes = bytes_of_class(kSizeClasses - 1);

struct FreeBlock {
    FreeBlock* next = nullptr;
};

struct FreeList {
    FreeBlock* head = nullptr;
    /// How many more blocks it takes. Zero while the thread has no ListOwner.
    size_t free_slots = 0;
};

// Without a destructor, because other destructors of a thread may still allocate and free.
constinit thread_local std::array<FreeList, kSizeClasses> free_lists{};
constinit thread_local bool had_list_owner = false;

struct ListOwner {
    ListOwner() {
        for (size_t i = 0; i < kSizeClasses; ++i) {
            free_lists[i].free_slots = kMaxListBytes / bytes_of_class(i);
        }
    }
    ListOwner(const ListOwner&) = delete;
    ListOwner& operator=(const ListOwner&) = delete;
    ~ListOwner() {
        for (FreeList& list : free_lists) {
            while (list.head != nullptr) std::free(std::exchange(list.head, list.head->next));
            list.free_slots = 0;
        }
    }
};

[[gnu::noinline]] void* allocate_uncached(size_t bytes) {
    if (!std::exchange(had_list_owner, true)) {
        const thread_local ListOwner owner;
    }
    void* const block = std::malloc(bytes);
    if (block == nullptr) throw std::bad_alloc();
    return block;
}

void* allocate_cached(size_t bytes) {
    if (bytes > kMaxCachedBytes) return allocate_uncached(bytes);
    const size_t size_class = class_of_bytes(bytes);
    FreeList& list = free_lists[size_class];
    if (list.head == nullptr) return allocate_uncached(bytes_of_class(size_class));
    ++list.free_slots;
    __builtin_prefetch(list.head->next);
    return std::exchange(list.head, list.head->next);
}

void free_cached(void* block, size_t bytes) noexcept {
    if (block == nullptr || bytes > kMaxCachedBytes) return std::free(block);
    FreeList& list = free_lists[class_of_bytes(bytes)];
    if (list.free_slots == 0) return std::free(block);
    --list.free_slots;
    list.head = new (block) FreeBlock{list.head};
}

}  // namespace

}  // namespace ottla

void* operator new(size_t bytes) { return ottla::allocate_cached(bytes); }
void operator delete(void* block, size_t bytes) noexcept { ottla::free_cached(block, bytes); }
void operator delete(void* block) noexcept { std::free(block); }

#endif
