// SPDX-License-Identifier: Apache-2.0
// Counts the work of pure code exactly, whatever the load of the machine: a child process runs it one instruction at a time.
#pragma once

#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <optional>

namespace ottla::test {

/// At most `limit`; a step takes some microseconds. The caller sees no effect of `work`.
/// Nothing where a process cannot be traced, or where single steps would break the loops of atomic operations.
std::optional<size_t> count_instructions(const auto& work, size_t limit) {
#ifdef __x86_64__
    const pid_t child = fork();
    if (child == 0) {
        if (ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) == 0 && raise(SIGSTOP) == 0) work();
        _exit(0);
    }
    int status = 0;
    const auto has_stopped = [&] {
        return waitpid(child, &status, 0) == child && WIFSTOPPED(status);
    };
    if (child < 0 || !has_stopped()) return std::nullopt;
    for (size_t count = 0; count < limit; ++count) {
        if (ptrace(PTRACE_SINGLESTEP, child, nullptr, nullptr) != 0) break;
        if (!has_stopped()) return count;
    }
    kill(child, SIGKILL);
    waitpid(child, &status, 0);
    return limit;
#else
    static_cast<void>(work);
    static_cast<void>(limit);
    return std::nullopt;
#endif
}

}  // namespace ottla::test
