// SPDX-License-Identifier: Apache-2.0
// ThreadBudget: every Thread is charged here from its start to its end. Like the kernel's limits on tasks, the
// budget belongs to the process.
//
// Invariant: other threads never take the places that are reserved for essential ones.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

namespace ottla::io {

enum class ThreadPriority : uint8_t {
    essential,  ///< A shard, or the first thread of a pool that commits or the control shard need.
    service,    ///< The first thread of another pool.
    extra,      ///< It makes a pool faster.
};

class ThreadBudget {
public:
    /// Of a process that the kernel does not limit, besides the essential ones.
    static constexpr size_t kMaxThreads = 1024;
    /// Extra threads leave so many places to services, and to the kernel's io_uring workers.
    static constexpr size_t kServiceReserve = 8;

    struct Usage {
        size_t threads = 0;
        size_t max_threads = kMaxThreads;
        uint64_t refused = 0;
    };

    static ThreadBudget& of_process();

    /// From now on `more` further threads may run, of which `essential` are reserved.
    void set_limit(size_t more, size_t essential);
    [[nodiscard]] bool acquire(ThreadPriority priority);
    void release(ThreadPriority priority);
    [[nodiscard]] Usage usage() const;

private:
    mutable std::mutex mutex_;
    Usage usage_;
    size_t essential_ = 0;
    size_t max_essential_ = 0;
};

/// How many more threads RLIMIT_NPROC and the pids.max of the control groups allow now.
size_t startable_threads(const std::string& membership = "/proc/self/cgroup",
                         const std::string& mount = "/sys/fs/cgroup");

/// An event loop and a journal for each data shard (the control shard's loop stands in for the main thread);
/// a worker, a control worker, bulk I/O, the metadata log and DNS.
constexpr size_t essential_threads(size_t shards) { return 2 * shards + 5; }

}  // namespace ottla::io
