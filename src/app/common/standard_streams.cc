// SPDX-License-Identifier: Apache-2.0
#include "app/common/standard_streams.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/printable.h"

namespace ottla::app {

namespace {

std::string why_unwritten(int error) {
    return fmt::format("cannot write to standard output: {}", std::strerror(error));
}

[[noreturn]] void end_without_reader(int error) {
    if (error == EPIPE) std::_Exit(0);
    print_error(fmt::format("ottla: {}\n", why_unwritten(error)));
    std::_Exit(1);
}

/// Names and values are chosen by others, and a terminal would obey their control characters.
std::string printable_lines(std::string_view text) {
    std::string shown;
    while (!text.empty()) {
        const size_t end = std::min(text.find_first_of("\n\t"), text.size());
        shown += printable(text.substr(0, end), SIZE_MAX);
        shown += text.substr(end, 1);
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return shown;
}

bool write_output(std::string_view text) {
    const auto is_plain = [](char c) { return (c >= ' ' && c <= '~') || c == '\n' || c == '\t'; };
    std::string shown;
    // For a long text, the system call costs less than the search.
    constexpr size_t kMaxSearchedBytes = 1024;
    const bool may_need_escapes =
        text.size() > kMaxSearchedBytes || !std::ranges::all_of(text, is_plain);
    if (may_need_escapes && output_is_terminal()) {
        shown = printable_lines(text);
        text = shown;
    }
    return std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
}

}  // namespace

void hold_standard_streams() {
    std::signal(SIGPIPE, SIG_IGN);
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (fcntl(stream, F_GETFD) != -1 || errno != EBADF) continue;
        // The lowest free number is this one. Opened the wrong way round, so that its use still fails.
        if (open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY) != stream)
            std::_Exit(1);
    }
}

void print_later(std::string_view text) {
    if (!write_output(text)) end_without_reader(errno);
}

void print(std::string_view text) {
    print_later(text);
    if (std::fflush(stdout) != 0) end_without_reader(errno);
}

Result<bool> try_print(std::string_view text) {
    if (write_output(text) && std::fflush(stdout) == 0) return true;
    if (errno == EPIPE) return false;
    return fail(ErrorCode::io_error, why_unwritten(errno));
}

void print_error(std::string_view text) {
    const std::string shown = printable_lines(text);
    (void)std::fwrite(shown.data(), 1, shown.size(), stderr);
}

void exit_when_out_of_memory() {
    std::set_new_handler([] {
        (void)std::fputs(
            "ottla: out of memory: raise this command's memory limit, or give it less input\n",
            stderr);
        std::_Exit(1);
    });
}

bool output_is_terminal() { return isatty(STDOUT_FILENO) == 1; }

bool input_is_terminal() { return isatty(STDIN_FILENO) == 1; }

std::string prompt(std::string_view question) {
    print_error(question);
    std::string line;
    for (int c = std::getchar(); c != EOF && c != '\n' && line.size() < kMostOfLine;
         c = std::getchar())
        line += static_cast<char>(c);
    return line;
}

}  // namespace ottla::app
