// SPDX-License-Identifier: Apache-2.0
#include "io/thread_budget.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "io/control_group.h"

namespace ottla::io {

ThreadBudget& ThreadBudget::of_process() {
    static ThreadBudget budget;
    return budget;
}

void ThreadBudget::set_limit(size_t more, size_t essential) {
    const std::lock_guard lock(mutex_);
    usage_.max_threads = usage_.threads + std::min(more, essential + kMaxThreads);
    max_essential_ = essential_ + essential;
}

bool ThreadBudget::acquire(ThreadPriority priority) {
    const std::lock_guard lock(mutex_);
    size_t reserved = max_essential_ - std::min(essential_, max_essential_);
    if (priority == ThreadPriority::extra) reserved += kServiceReserve;
    // Only the kernel refuses an essential thread: other processes may have ended since the start.
    if (priority == ThreadPriority::essential) {
        ++essential_;
    } else if (usage_.threads + reserved >= usage_.max_threads) {
        ++usage_.refused;
        return false;
    }
    ++usage_.threads;
    return true;
}

void ThreadBudget::release(ThreadPriority priority) {
    const std::lock_guard lock(mutex_);
    --usage_.threads;
    if (priority == ThreadPriority::essential) --essential_;
}

ThreadBudget::Usage ThreadBudget::usage() const {
    const std::lock_guard lock(mutex_);
    return usage_;
}

size_t startable_threads(const std::string& membership, const std::string& mount) {
    size_t startable = SIZE_MAX;
    const auto obey = [&startable](size_t max, size_t used) {
        startable = std::min(startable, max - std::min(used, max));
    };
    rlimit limit{};
    if (::getuid() != 0 && ::getrlimit(RLIMIT_NPROC, &limit) == 0) {
        // A directory has two links, and one for each subdirectory.
        struct stat tasks{};
        obey(limit.rlim_cur,
             ::stat("/proc/self/task", &tasks) == 0 && tasks.st_nlink > 2 ? tasks.st_nlink - 2 : 1);
    }
    for (const std::string& directory : control_group_directories(membership, mount, "pids")) {
        size_t max = 0;
        size_t used = 0;
        std::ifstream(directory + "/pids.current") >> used;
        if (std::ifstream(directory + "/pids.max") >> max) obey(max, used);
    }
    return startable;
}

}  // namespace ottla::io
