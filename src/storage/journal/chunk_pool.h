// SPDX-License-Identifier: Apache-2.0
// ChunkPool: the chunks of one journal (journal_memory.h), within their memory budget.
//
// Invariant: a chunk is evicted only when all its groups are done, and after all older chunks.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <vector>

#include "ottla/file.h"
#include "ottla/runtime.h"
#include "storage/journal/journal_memory.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class ChunkPool {
public:
    class Listener {
    public:
        /// The chunk's memory goes: `instance` forgets what it has in it.
        virtual void chunk_evicted(uint64_t instance, const Chunk& chunk) = 0;

    protected:
        ~Listener() = default;
    };

    ChunkPool(Runtime& runtime,
              FileSystem& files,
              const StorageSettings& settings,
              Listener& listener)
        : runtime_(runtime), files_(files), settings_(settings), listener_(listener) {}

    /// The size of a new chunk for an entry of that size.
    [[nodiscard]] size_t chunk_size_for(size_t entry_bytes) const;
    /// Whether the budget plus `extra_bytes` allows such a chunk. It evicts older chunks for that.
    [[nodiscard]] bool can_add_chunk(size_t entry_bytes, size_t extra_bytes);
    /// The chunk for a group that begins with an entry of that size, and is expected to grow to `expected_bytes`.
    Chunk& chunk_for_group(size_t entry_bytes, size_t expected_bytes);
    /// Frees all memory that is not waiting for the disk.
    void trim();
    [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }

private:
    [[nodiscard]] bool may_evict_front() const;
    void evict_front();
    Chunk& add_chunk(size_t at_least);

    Runtime& runtime_;
    FileSystem& files_;
    const StorageSettings& settings_;
    Listener& listener_;
    std::deque<std::unique_ptr<Chunk>> chunks_;
    std::vector<BlockRef> spare_;
    size_t memory_bytes_ = 0;
};

}  // namespace ottla::storage
