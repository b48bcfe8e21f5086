// SPDX-License-Identifier: Apache-2.0
#include "io/block_pool.h"

#include <sys/mman.h>

#include <cstdint>
#include <utility>

#include "ottla/file.h"

namespace ottla::io {

Block* BlockPool::create_block() {
    if (!shape_.is_huge) return Block::create(shape_.block_bytes, shape_.alignment, this);
    void* const mapped = ::mmap(nullptr, 2 * kHugePageBytes, PROT_READ | PROT_WRITE,
                                MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (mapped == MAP_FAILED) return nullptr;
    auto* const begin = static_cast<std::byte*>(mapped);
    const size_t lead = -reinterpret_cast<uintptr_t>(mapped) % kHugePageBytes;
    if (lead != 0) ::munmap(begin, lead);
    ::munmap(begin + lead + kHugePageBytes, kHugePageBytes - lead);
    ::madvise(begin + lead, kHugePageBytes, MADV_HUGEPAGE);
    return Block::borrow({begin + lead, shape_.block_bytes}, *this);
}

void BlockPool::destroy_block(Block* block) const noexcept {
    if (shape_.is_huge) ::munmap(block->data(), kHugePageBytes);
    Block::destroy(block);
}

BlockRef BlockPool::take() {
    users_.fetch_add(1, std::memory_order_relaxed);
    if (kept_ == nullptr) kept_ = returned_.exchange(nullptr, std::memory_order_acquire);
    if (kept_ == nullptr) {
        if (Block* const block = create_block()) return BlockRef::adopt(block);
        users_.fetch_sub(1, std::memory_order_relaxed);
        return make_block(shape_.block_bytes, kDirectAlignment);
    }
    free_.fetch_sub(1, std::memory_order_relaxed);
    Block* block = std::exchange(kept_, kept_->next_in_pool);
    block->revive();
    return BlockRef::adopt(block);
}

void BlockPool::take_back(Block* block) noexcept {
    if (free_.fetch_add(1, std::memory_order_relaxed) >= shape_.kept) {
        free_.fetch_sub(1, std::memory_order_relaxed);
        destroy_block(block);
    } else {
        Block* top = returned_.load(std::memory_order_relaxed);
        do {
            block->next_in_pool = top;
        } while (!returned_.compare_exchange_weak(top, block, std::memory_order_release,
                                                  std::memory_order_relaxed));
    }
    drop();
}

void BlockPool::drop() noexcept {
    if (users_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
}

BlockPool::~BlockPool() {
    for (Block* list : {kept_, returned_.load(std::memory_order_acquire)}) {
        while (list != nullptr) destroy_block(std::exchange(list, list->next_in_pool));
    }
}

}  // namespace ottla::io
