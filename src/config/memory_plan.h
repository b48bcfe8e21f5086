// SPDX-License-Identifier: Apache-2.0
// MemoryPlan: one budget for the memory that grows with load, divided among its users and the shards.
//
//   hot tail   journal chunks, until flushed and as long as there is room   a quarter
//   requests   frames being served                                          a quarter
//   clients    frames that arrive, answers that nobody reads yet            a quarter
//   indexes    of closed segments, until others need the room               1/32
//   producers  sequences of idempotent producers                            1/8
//   read cache for consumers that read from the disk                        1/16
//   remote     downloads and their indexes, with tiered storage             1/8
//   HTTP       bodies of requests and responses, for each such listener     1/8
//   the rest   receive blocks, the cleaner's map while it cleans
// A compressed batch is checked in as much memory as a shard's part of the requests, a few KiB of it can
// claim any. What one read of a connection takes is counted only afterwards, so it is small where memory is.
//
// The budget is `ottla.memory.bytes`, taken at its word, or half of what the machine and the control
// group allow: the other half is the program, what it knows about partitions, and the kernel's share
// (a group pays for the page cache and the sockets of its processes too). Of a large machine no more
// is taken than is of use. What a single request needs is never refused: a frame or batch larger than a
// share is served alone. A node lowers this plan until all parts fit together: memory_fit.h. pure
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace ottla::broker {

struct MemoryPlan {
    size_t hot_tail_bytes = 0;
    /// Each log directory has a hot tail. Together they take at most this.
    size_t max_tail_bytes = 0;
    size_t read_ahead_bytes = 0;
    size_t remote_bytes = 0;
    size_t http_bytes = 0;
    /// For the journal and for large reads.
    bool uses_huge_pages = false;
    int64_t request_bytes = 0;
    size_t client_bytes = 0;
    /// What a large machine adds to that, half for requests and half for responses. Slow links hold
    /// memory for long, so this part has no maximum.
    size_t slow_client_bytes = 0;
    size_t cleaner_map_bytes = 0;
    size_t index_cache_bytes = 0;
    size_t producer_state_bytes = 0;
    /// For groups, and as much for transactional ids. Beside the budget.
    size_t coordinator_state_bytes = 0;
    /// For the schema registry's state, of the whole process. Beside the budget.
    size_t schema_bytes = 0;
    /// For the unfinished records of queues. Beside the budget.
    size_t queue_bytes = 0;
    /// What the records of one compressed batch may grow to while they are checked.
    size_t decompressed_bytes = 0;
    /// The same for a topic with a larger max.message.bytes, and for a batch that is stored already,
    /// which a larger node may have accepted. Beside the budget.
    size_t max_decompressed_bytes = 0;
    /// At most, for one read of a connection; and the block that first parts of frames land in.
    size_t receive_bytes = 0;
    /// The budget is under 512 MiB.
    bool is_low = false;
    /// Large blocks go back to the system when they are done with. The heap, which is quicker, keeps what it cannot
    /// put together again: half of a group of 64 MiB, once a crowd of clients had been there.
    bool returns_large_blocks = false;
    /// Journal files: their blocks in the page cache are the kernel's while they are made.
    uint64_t journal_file_bytes = 0;
    /// By log directory, where its files take memory, as on a tmpfs. Beside the budget.
    std::map<std::string, uint64_t> journal_memory_bytes;
    /// Of the journals, while a start replays them and nobody uses the rest. Of the whole process.
    size_t replay_bytes = 0;
};

/// For one shard of `shards`. `asked`: ottla.memory.bytes, 0 for a share of `allowed`; neither
/// known: as on a large machine.
MemoryPlan plan_memory(int64_t asked, uint64_t allowed, uint32_t shards);

}  // namespace ottla::broker
