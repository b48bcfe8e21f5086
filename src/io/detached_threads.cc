// SPDX-License-Identifier: Apache-2.0
#include "io/detached_threads.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

namespace ottla::io {

struct DetachedThreads::Job {
    std::function<Status()> function;
    std::shared_ptr<Doorbell::Button> button;
    Status result;
    std::atomic<bool> is_done{false};
    std::atomic<bool> is_started{false};
};

struct DetachedThreads::State {
    void work(size_t kept_threads) {
        std::unique_lock lock(mutex);
        while (!queued.empty() || threads <= kept_threads) {
            has_work.wait(lock, [this] { return is_closed || !queued.empty(); });
            if (queued.empty()) break;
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
        --threads;
    }

    std::mutex mutex;
    std::condition_variable has_work;
    std::deque<std::shared_ptr<Job>> queued;
    size_t threads = 0;
    size_t running = 0;
    std::atomic<size_t> finished{0};
    bool is_closed = false;
};

DetachedThreads::DetachedThreads(Options options)
    : options_(std::move(options)), state_(std::make_shared<State>()) {}

DetachedThreads::~DetachedThreads() {
    const std::lock_guard lock(state_->mutex);
    state_->is_closed = true;
    state_->has_work.notify_all();
}

Status DetachedThreads::push(std::shared_ptr<Job> job) {
    const std::lock_guard lock(state_->mutex);
    if (state_->running + state_->queued.size() >= state_->threads &&
        state_->threads < options_.max_threads) {
        auto thread = Thread::start(
            options_.name, options_.kind,
            [state = state_, kept = options_.kept_threads] { state->work(kept); },
            state_->threads == 0 ? options_.first_priority : options_.later_priority);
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

Status DetachedThreads::post(std::function<Status()> function) {
    return push(std::make_shared<Job>(std::move(function)));
}

}  // namespace ottla::io
