// SPDX-License-Identifier: Apache-2.0
#include "io/process_usage.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <fstream>

#include "io/thread_budget.h"

namespace ottla::io {

namespace {

uint64_t count_open_descriptors() {
    constexpr const char* kDescriptorFolder = "/proc/self/fd";
    // Since Linux 6.2 the size of the folder is the count, which saves listing thousands of entries.
    struct stat status{};
    if (::stat(kDescriptorFolder, &status) == 0 && status.st_size > 0) {
        return static_cast<uint64_t>(status.st_size);
    }
    DIR* const folder = ::opendir(kDescriptorFolder);
    if (folder == nullptr) return 0;
    uint64_t count = 0;
    while (const dirent* entry = ::readdir(folder)) count += entry->d_name[0] == '.' ? 0 : 1;
    ::closedir(folder);
    return count == 0 ? 0 : count - 1;  // Without the descriptor of the listing.
}

}  // namespace

ProcessUsage read_process_usage() {
    const ThreadBudget::Usage budget = ThreadBudget::of_process().usage();
    ProcessUsage usage{.open_descriptors = count_open_descriptors(),
                       .threads = budget.threads,
                       .max_threads = budget.max_threads,
                       .refused_threads = budget.refused};
    timespec cpu{};
    if (::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu) == 0) {
        usage.cpu = std::chrono::seconds(cpu.tv_sec) + std::chrono::nanoseconds(cpu.tv_nsec);
    }
    if (rusage used{}; ::getrusage(RUSAGE_SELF, &used) == 0) {
        constexpr uint64_t kRusageBlockBytes = 512;
        usage.disk_read_bytes = static_cast<uint64_t>(used.ru_inblock) * kRusageBlockBytes;
        usage.disk_written_bytes = static_cast<uint64_t>(used.ru_oublock) * kRusageBlockBytes;
    }
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) usage.max_descriptors = limit.rlim_cur;
    std::ifstream("/proc/self/statm") >> usage.virtual_bytes >> usage.resident_bytes;
    const auto page_bytes = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
    usage.virtual_bytes *= page_bytes;
    usage.resident_bytes *= page_bytes;
    return usage;
}

}  // namespace ottla::io
