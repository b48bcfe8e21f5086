// SPDX-License-Identifier: Apache-2.0
// Makes glibc's heap fit the memory limit of the process. The heap has an arena for each busy
// thread, and freed memory serves only its own arena. Left alone, the process therefore grows to
// the sum of the peaks of all threads, even if they never came at the same time.
#pragma once

#include <cstdint>

namespace ottla::io {

/// Applies to the whole process for the rest of its life. With `returns_large_blocks`, every block
/// of 128 KiB or more goes back to the system when it is freed, at the cost of its page faults.
void configure_heap(uint64_t memory_limit, bool returns_large_blocks);

/// For a command that fills and frees some tens of MB again and again. Without it, each round gives
/// its pages back to the system, and the next one faults them in.
void keep_freed_memory();

/// The resident bytes that are not backed by files, or 0 if they cannot be read.
uint64_t anonymous_memory();

/// Returns the free pages of all arenas to the system. It locks one arena at a time.
void trim_heap();

/// Decides when trim_heap is worth the page faults that follow it: above half of the limit, and
/// only after growth, so that a process whose memory is all in use is left alone.
class TrimPolicy {
public:
    explicit TrimPolicy(uint64_t memory_limit) : limit_(memory_limit) {}

    [[nodiscard]] bool is_due(uint64_t resident);
    void on_trimmed(uint64_t resident) { lowest_ = resident; }

private:
    uint64_t limit_;
    /// Since the last trim.
    uint64_t lowest_ = 0;
};

}  // namespace ottla::io
