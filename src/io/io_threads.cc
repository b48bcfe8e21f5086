// SPDX-License-Identifier: Apache-2.0
#include "io/io_threads.h"

#include <algorithm>

#include "io/vector_registers.h"

namespace ottla::io {

IoHome::~IoHome() {
    while (!finished_.empty()) delete &finished_.pop_front();
}

void IoHome::deliver(IoJob& job) {
    {
        const std::lock_guard lock(mutex_);
        finished_.push_back(job);
        if (std::exchange(on_its_way_, true)) return;
    }
    loop_.deliver(*this);
}

void IoHome::run(Runtime&) {
    LinkList<IoJob> jobs;
    {
        const std::lock_guard lock(mutex_);
        on_its_way_ = false;
        jobs.splice(finished_);
    }
    while (!jobs.empty()) {
        const std::unique_ptr<IoJob> job(&jobs.pop_front());
        job->come_home();
    }
}

IoQueue::IoQueue(std::string name,
                 ThreadKind kind,
                 size_t threads,
                 size_t max_threads,
                 IoQueue* fallback,
                 ThreadPriority first)
    : name_(std::move(name)),
      kind_(kind),
      max_threads_(std::max(threads, max_threads)),
      fallback_(fallback),
      first_priority_(first) {
    for (size_t i = 0; i < threads; ++i) add_thread();
}

bool IoQueue::needs_thread() const {
    // No job computes for so long, so it waits for the device.
    constexpr std::chrono::microseconds kSlowJob{800};
    if (unfinished_ < threads_.size()) return false;
    if (threads_.size() < max_threads_) return true;
    if (threads_.size() >= max_slow_threads_ || running_ < threads_.size()) return false;
    return job_time_ >= kSlowJob || std::chrono::steady_clock::now() - last_start_ >= 4 * kSlowJob;
}

void IoQueue::add_thread() {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_attempt_) return;
    Result<Thread> thread = Thread::start(
        name_, kind_, [this] { work(); },
        threads_.empty() ? first_priority_ : ThreadPriority::extra);
    if (thread) {
        threads_.push_back(*std::move(thread));
    } else {
        next_attempt_ = now + std::chrono::seconds(1);
    }
}

bool IoQueue::ensure_thread() {
    const std::lock_guard lock(mutex_);
    if (threads_.empty()) add_thread();
    return !threads_.empty();
}

IoQueue::~IoQueue() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    not_empty_.notify_all();
    for (Thread& thread : threads_) thread.join();
}

void IoQueue::push(std::unique_ptr<IoJob> job) {
    job->queue_ = this;
    {
        const std::lock_guard lock(mutex_);
        if (needs_thread()) add_thread();
        job->taken_ = threads_.empty();
        if (!job->taken_) {
            ++unfinished_;
            waiting_.push_back(*job.release());
        }
    }
    if (!job) return not_empty_.notify_one();
    if (fallback_ != nullptr) return fallback_->push(std::move(job));
    job->perform();
    IoHome& home = job->home_;
    home.deliver(*job.release());
}

std::unique_ptr<IoJob> IoQueue::take_back(IoJob& job) {
    if (job.queue_ != this) return job.queue_->take_back(job);
    const std::lock_guard lock(mutex_);
    if (job.taken_) return nullptr;
    job.unlink();
    --unfinished_;
    return std::unique_ptr<IoJob>(&job);
}

void IoQueue::work() {
    std::unique_lock lock(mutex_);
    while (true) {
        not_empty_.wait(lock, [this] { return !waiting_.empty() || stopping_; });
        if (waiting_.empty()) return;
        IoJob& job = waiting_.pop_front();
        job.taken_ = true;
        ++running_;
        const auto began = last_start_ = std::chrono::steady_clock::now();
        lock.unlock();
        job.perform();
        // First, so that the job that follows from this one starts no further thread.
        lock.lock();
        job_time_ += (std::chrono::steady_clock::now() - began - job_time_) / 8;
        --running_;
        --unfinished_;
        lock.unlock();
        job.home_.deliver(job);
        clear_vector_registers();
        lock.lock();
    }
}

void IoThreads::add_log_directory(std::string folder, dev_t id) {
    const std::lock_guard lock(mutex_);
    log_directories_[std::move(folder)] = id;
    if (!first_device_) first_device_ = id;
    if (id == first_device_) return;
    const auto [queue, is_new] =
        further_bulk_.try_emplace(id, "ottla-bulk", ThreadKind::bulk, 0, 2, &bulk_);
    if (is_new) queue->second.deepen_to(kMaxBulkThreads);
}

IoQueue& IoThreads::bulk(dev_t id) {
    const std::lock_guard lock(mutex_);
    const auto found = further_bulk_.find(id);
    return found == further_bulk_.end() ? bulk_ : found->second;
}

IoQueue& IoThreads::bulk(std::string_view path) {
    std::optional<dev_t> device;
    {
        const std::lock_guard lock(mutex_);
        // Of nested folders, the innermost comes last.
        for (const auto& [folder, id] : log_directories_) {
            if (path == folder || (path.starts_with(folder) && path[folder.size()] == '/'))
                device = id;
        }
    }
    return device ? bulk(*device) : bulk_;
}

IoDevice& IoThreads::device(dev_t id) {
    const std::lock_guard lock(mutex_);
    return devices_.try_emplace(id, bulk_).first->second;
}

IoQueue& IoThreads::journal(ShardIndex shard) {
    // A group has fewer than 50 writes at a time, so several hung disks leave threads for the others.
    constexpr size_t kMaxThreads = 192;
    const std::lock_guard lock(mutex_);
    auto& queue = journals_[shard];
    if (!queue) {
        queue = std::make_unique<IoQueue>("ottla-journal", ThreadKind::prompt, 0, kMaxThreads,
                                          &bulk_, ThreadPriority::essential);
    }
    return *queue;
}

}  // namespace ottla::io
