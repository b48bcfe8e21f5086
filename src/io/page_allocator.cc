// SPDX-License-Identifier: Apache-2.0
#include "io/page_allocator.h"

#include <sys/mman.h>

#include <bit>

#include "io/page_cache.h"

namespace ottla::io {

void* PageAllocator::do_allocate(size_t bytes, size_t alignment) {
    constexpr size_t kMinMappedPages = 2;
    if (bytes >= kMinMappedPages * page_size() && alignment <= alignof(std::max_align_t)) {
        void* const memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                                    MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
        if (memory != MAP_FAILED) {
            mapped_.insert(std::bit_cast<uintptr_t>(memory));
            return memory;
        }
    }
    return std::pmr::new_delete_resource()->allocate(bytes, alignment);
}

void PageAllocator::do_deallocate(void* memory, size_t bytes, size_t alignment) {
    if (mapped_.erase(std::bit_cast<uintptr_t>(memory)) != 0) {
        ::munmap(memory, bytes);
    } else {
        std::pmr::new_delete_resource()->deallocate(memory, bytes, alignment);
    }
}

}  // namespace ottla::io
