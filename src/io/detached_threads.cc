// SPDX-License-Identifier: Apache-2.0
#include "io/detached_threads.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "io/thread.h"

namespace ottla::io {

struct DetachedThreads::Job {
    std::function<Status()> function;
    std::shared_ptr<Doorbell::Button> button;
    Status result;
    std::atomic<bool> is_done{false};
    std::atomic<bool> is_started{false};
};

struct DetachedThreads::State {
    void work() {
        std::unique_lock lock(mutex);
        while (true) {
            has_work.wait(lock, [this] { return is_closed || !queued.empty(); });
            if (queued.empty()) return;
            const std::shared_ptr<Job> job = std::move(queued.front());
            queued.pop_front();
            ++running;
            job->is_started = true;
            lock.unlock();
            job->result = std::exchange(job->function, nullptr)();
            lock.lock();
            --running;
            ++finished;
            job->is_done = true;
            if (job->button) job->button->ring();
        }
    }

    std::mutex mutex;
    std::condition_variable has_work;
    std::deque<std::shared_ptr<Job>> queued;
    size_t threads = 0;
    size_t running = 0;
    std::atomic<size_t> finished{0};
    bool is_closed = false;
};

DetachedThreads::DetachedThreads(std::string name, size_t max_threads)
    : name_(std::move(name)), max_threads_(max_threads), state_(std::make_shared<State>()) {}

DetachedThreads::~DetachedThreads() {
    const std::lock_guard lock(state_->mutex);
    state_->is_closed = true;
    state_->has_work.notify_all();
}

Status DetachedThreads::push(std::shared_ptr<Job> job) {
    const std::lock_guard lock(state_->mutex);
    if (state_->running + state_->queued.size() >= state_->threads &&
        state_->threads < max_threads_) {
        auto thread = Thread::start(name_, ThreadKind::bulk, [state = state_] { state->work(); });
        if (thread) {
            thread->detach();
            ++state_->threads;
        } else if (state_->threads == 0) {
            return fail(ErrorCode::io_error, thread.error().detail);
        }
    }
    state_->queued.push_back(std::move(job));
    state_->has_work.notify_one();
    return {};
}

Task<Status> DetachedThreads::run(Doorbell& bell,
                                  std::function<Status()> function,
                                  Instant deadline) {
    CO_TRY_STATUS(bell.check_open());
    const auto job = std::make_shared<Job>(std::move(function), bell.button());
    CO_TRY_STATUS(push(job));
    Status waited;
    const Duration timeout = deadline - bell.runtime().now();
    size_t finished = state_->finished;
    for (bool was_queued = true; waited && !job->is_done;) {
        const Instant now = bell.runtime().now();
        if (now >= deadline && was_queued && finished != state_->finished) {
            finished = state_->finished;
            was_queued = !job->is_started;
            deadline = now + timeout;
        }
        waited = co_await bell.wait(deadline);
    }
    if (waited) co_return job->result;
    const std::lock_guard lock(state_->mutex);
    std::erase(state_->queued, job);
    co_return waited;
}

void DetachedThreads::post(std::function<Status()> function) {
    (void)push(std::make_shared<Job>(std::move(function)));
}

}  // namespace ottla::io
