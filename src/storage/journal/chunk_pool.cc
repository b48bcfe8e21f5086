// SPDX-License-Identifier: Apache-2.0
#include "storage/journal/chunk_pool.h"

#include <algorithm>
#include <utility>

namespace ottla::storage {
namespace {

/// Blocks kept for the next chunk; more go back to the heap.
constexpr size_t kSpareBlocks = 4;
/// A group ends with its chunk. A rest below this fraction of the chunk's average group would cost a commit of its own.
constexpr size_t kMinRestFraction = 3;

/// From a huge page, a write is one piece for the disk instead of one for each block. But a new huge
/// page can stall a virtual machine for milliseconds. So a journal takes them only after a quick
/// series of large groups, and then reuses them until it is idle.
bool is_followed_by_huge_page(const Chunk& last, Instant now) {
    constexpr size_t kLargeGroupBytes = 3 * kJournalBlockBytes;
    constexpr Duration kMaxFillTime = std::chrono::milliseconds(250);
    return last.capacity >= kHugePageBytes ||
           (now - last.begun <= kMaxFillTime && last.used >= last.groups.size() * kLargeGroupBytes);
}

bool takes_next_group(const Chunk& chunk, size_t entry_bytes) {
    const size_t rest = chunk.capacity - chunk.used;
    return rest >= kGroupHeaderBytes + entry_bytes &&
           rest * kMinRestFraction * chunk.groups.size() >= chunk.used;
}

}  // namespace

size_t ChunkPool::chunk_size_for(size_t entry_bytes) const {
    const bool is_busy =
        !chunks_.empty() && is_followed_by_huge_page(*chunks_.back(), runtime_.now());
    size_t usual = settings_.chunk_bytes;
    if (usual == kHugePageBytes && !is_busy) usual /= 2;
    return std::max(usual, round_up_to_block(kGroupHeaderBytes + entry_bytes));
}

bool ChunkPool::can_add_chunk(size_t entry_bytes, size_t extra_bytes) {
    const size_t wanted = chunk_size_for(entry_bytes);
    const size_t budget = settings_.chunk_budget_bytes;
    while (memory_bytes_ + wanted > budget && may_evict_front()) evict_front();
    // An entry that is larger than the budget is taken alone.
    return memory_bytes_ + wanted <= budget + extra_bytes || chunks_.empty();
}

Chunk& ChunkPool::chunk_for_group(size_t entry_bytes, size_t expected_bytes) {
    if (!chunks_.empty() &&
        takes_next_group(*chunks_.back(), std::max(entry_bytes, expected_bytes)))
        return *chunks_.back();
    return add_chunk(chunk_size_for(entry_bytes));
}

void ChunkPool::trim() {
    while (may_evict_front()) evict_front();
    spare_ = {};
}

bool ChunkPool::may_evict_front() const { return !chunks_.empty() && chunks_.front()->is_done(); }

void ChunkPool::evict_front() {
    Chunk& chunk = *chunks_.front();
    CHECK(!chunk.groups.empty() && chunk.capacity <= memory_bytes_, "a chunk is counted and used");
    for (const auto& group : chunk.groups) {
        for (const GroupMark& mark : group->marks) listener_.chunk_evicted(mark.instance, chunk);
    }
    memory_bytes_ -= chunk.capacity;
    const bool reusable = chunk.capacity <= settings_.chunk_bytes && !chunk.block->is_shared();
    if (reusable && spare_.size() < kSpareBlocks) spare_.push_back(std::move(chunk.block));
    chunks_.pop_front();
}

Chunk& ChunkPool::add_chunk(size_t at_least) {
    auto chunk = std::make_unique<Chunk>();
    std::erase_if(spare_, [&](const BlockRef& block) {
        return block->capacity() < at_least && at_least <= settings_.chunk_bytes;
    });
    if (!spare_.empty() && spare_.back()->capacity() >= at_least) {
        chunk->block = std::move(spare_.back());
        spare_.pop_back();
    } else {
        chunk->block = files_.write_block(at_least);
    }
    chunk->capacity = chunk->block->capacity();
    chunk->begun = runtime_.now();
    memory_bytes_ += chunk->capacity;
    chunks_.push_back(std::move(chunk));
    return *chunks_.back();
}

}  // namespace ottla::storage
