// SPDX-License-Identifier: Apache-2.0
// Threads for calls that block: file operations and large sends.
//
//   IoJob      one blocking call: performed on an I/O thread, brought home to the shard that asked
//   IoQueue    jobs in order and the threads that take them
//   IoHome     a shard's inbox of finished jobs: one message however many finished
//   IoDevice   the queues of one file system: flushes, and reads of everything but journals
//   IoThreads  the queues of a process: bulk (names, syncs), sends (large writes to sockets), the metadata log, those of
//              each device, and for each shard those that commit its journal groups. All are started as they are
//              needed. Bulk, flushes and reads have two threads, and more on a device that keeps those waiting
//
// The log directories of the first device use the process's bulk queue, and every further device has its own, so the
// names and syncs of a slow disk never hold the threads that another needs.
//
// A journal's threads do nothing else, because 512 MiB of writes beside it would triple the latency
// of a group (DESIGN 4). Reads have their own, because many consumers that read everything would keep
// flushes waiting, and with them the writers once the journal's memory is full. What is in a queue can be
// cancelled, what a thread has taken cannot. On destruction the queues run empty first.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/commit_priority.h"
#include "io/runtime_loop.h"
#include "io/scheduling.h"
#include "io/thread.h"
#include "ottla/buffer.h"
#include "ottla/file.h"

namespace ottla::io {

class IoHome;
class IoQueue;

class IoJob : public Link {
public:
    explicit IoJob(IoHome& home) : home_(home) {}
    virtual ~IoJob() = default;
    virtual void perform() = 0;  ///< On an I/O thread.
    virtual void come_home() = 0;  ///< On the shard, once; the job is deleted after it.

private:
    friend class IoQueue;
    IoHome& home_;
    IoQueue* queue_ = nullptr;
    bool taken_ = false;
};

class IoHome final : public Message {
public:
    explicit IoHome(RuntimeLoop& loop) : loop_(loop) {}
    ~IoHome();  ///< What finished after the shard's last turn has nobody to tell.
    /// From any thread.
    void deliver(IoJob& job);
    void run(Runtime& here) override;
    [[nodiscard]] RuntimeLoop& loop() const { return loop_; }

private:
    RuntimeLoop& loop_;
    std::mutex mutex_;
    LinkList<IoJob> finished_;
    bool on_its_way_ = false;
};

class IoQueue {
public:
    /// Starts `threads` at once, and more, up to `max_threads`, whenever a job finds none idle.
    /// Under a limit on tasks it works with those that it gets. While it has none, jobs go to `fallback`, or
    /// without one are performed by the thread that pushes them.
    IoQueue(std::string name,
            ThreadKind kind,
            size_t threads,
            size_t max_threads = 0,
            IoQueue* fallback = nullptr,
            ThreadPriority first = ThreadPriority::service);
    ~IoQueue();
    /// Beyond `max_threads` it starts up to `threads` in all, but only while its jobs are slow.
    void deepen_to(size_t threads) { max_slow_threads_ = threads; }
    /// Starts the first thread if there is none. For jobs that must not run on a shard.
    [[nodiscard]] bool ensure_thread();
    /// The queue owns the job until it comes home.
    void push(std::unique_ptr<IoJob> job);
    /// Takes a job back that no thread has taken; null if one has.
    std::unique_ptr<IoJob> take_back(IoJob& job);

private:
    [[nodiscard]] bool needs_thread() const;
    void add_thread();
    void work();

    const std::string name_;
    const ThreadKind kind_;
    const size_t max_threads_;
    IoQueue* const fallback_;
    const ThreadPriority first_priority_;
    /// No thread is requested before then, because one was refused.
    std::chrono::steady_clock::time_point next_attempt_;
    size_t max_slow_threads_ = 0;
    /// A moving average.
    std::chrono::steady_clock::duration job_time_{};
    std::chrono::steady_clock::time_point last_start_;
    size_t running_ = 0;
    size_t unfinished_ = 0;  // jobs
    std::mutex mutex_;
    std::condition_variable not_empty_;
    LinkList<IoJob> waiting_;
    bool stopping_ = false;
    std::vector<Thread> threads_;
};

/// What waits for one device, or for the commits on it, holds up no other device.
struct IoDevice {
    explicit IoDevice(IoQueue& fallback)
        : flushes("ottla-flushes", ThreadKind::bulk, 0, 2, &fallback),
          reads("ottla-reads", ThreadKind::bulk, 0, 2, &fallback) {
        flushes.deepen_to(8);
        reads.deepen_to(16);
    }

    CommitPriority priority;
    IoQueue flushes;
    IoQueue reads;
};

class IoThreads {
public:
    IoThreads()
        : bulk_("ottla-bulk", ThreadKind::bulk, 0, 2, nullptr, ThreadPriority::essential),
          sends_("ottla-sends", ThreadKind::bulk, 0, 2),
          metadata_("ottla-metadata", ThreadKind::prompt, 0, 1, &bulk_, ThreadPriority::essential) {
        bulk_.deepen_to(kMaxBulkThreads);
    }
    IoQueue& bulk() { return bulk_; }
    /// For the files with this st_dev.
    IoQueue& bulk(dev_t id);
    /// For a path, which need not exist. It makes no system call.
    IoQueue& bulk(std::string_view path);
    /// From now on, `folder` and the paths below it count as those of this device.
    void add_log_directory(std::string folder, dev_t id);
    IoQueue& sends() { return sends_; }
    IoQueue& metadata() { return metadata_; }
    /// For the journals of `shard` and the segment writes of their groups.
    IoQueue& journal(ShardIndex shard);
    /// Of the files with this st_dev.
    IoDevice& device(dev_t id);

private:
    static constexpr size_t kMaxBulkThreads = 32;

    IoQueue bulk_;
    IoQueue sends_;
    IoQueue metadata_;
    std::mutex mutex_;
    std::map<std::string, dev_t> log_directories_;
    std::map<dev_t, IoQueue> further_bulk_;
    std::optional<dev_t> first_device_;
    std::map<dev_t, IoDevice> devices_;
    std::map<ShardIndex, std::unique_ptr<IoQueue>> journals_;
};

}  // namespace ottla::io
