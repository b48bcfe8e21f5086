// SPDX-License-Identifier: Apache-2.0
#include "io/thread.h"

#include <fmt/format.h>

#include <csignal>
#include <memory>
#include <system_error>

#include "io/posix_error.h"
#include "io/vector_registers.h"

namespace ottla::io {

namespace {

constexpr size_t kMaxThreadName = 15;

struct ThreadStart {
    std::string name;
    ThreadKind kind;
    std::function<void()> body;
    ThreadPriority priority;
};

void* run_thread(void* argument) {
    const std::unique_ptr<ThreadStart> start(static_cast<ThreadStart*>(argument));
    ::pthread_setname_np(::pthread_self(), start->name.c_str());
    schedule_as(start->kind);
    clear_vector_registers();
    start->body();
    ThreadBudget::of_process().release(start->priority);
    return nullptr;
}

}  // namespace

Result<Thread> Thread::start(const std::string& name,
                             ThreadKind kind,
                             std::function<void()> body,
                             ThreadPriority priority) {
    if (!ThreadBudget::of_process().acquire(priority)) {
        return fail(
            ErrorCode::would_block,
            fmt::format(
                "cannot start thread {}: the limit on tasks is reached (pids.max, ulimit -u)",
                name));
    }
    auto* const start =
        new ThreadStart{name.substr(0, kMaxThreadName), kind, std::move(body), priority};
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t handle{};
    const int error = ::pthread_create(&handle, nullptr, run_thread, start);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (error == 0) return Thread(handle);
    delete start;
    ThreadBudget::of_process().release(priority);
    return fail(ErrorCode::would_block, fmt::format("cannot start thread {}: {}", name,
                                                    std::generic_category().message(error)));
}

void Thread::join() {
    if (handle_) ::pthread_join(*std::exchange(handle_, std::nullopt), nullptr);
}

void Thread::detach() {
    if (handle_) ::pthread_detach(*std::exchange(handle_, std::nullopt));
}

Thread start_thread(const std::string& name, ThreadKind kind, std::function<void()> body) {
    Result<Thread> thread = Thread::start(name, kind, std::move(body), ThreadPriority::essential);
    if (thread) return *std::move(thread);
    exit_at_startup(
        thread.error().detail +
        "; raise the limit on tasks (pids.max, TasksMax, ulimit -u) or lower ottla.shards");
}

}  // namespace ottla::io
