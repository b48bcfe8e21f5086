// SPDX-License-Identifier: Apache-2.0
#include "app/cli/line_reader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace ottla::app {

LineReader::LineReader(std::string path, bool is_whole)
    : path_(std::move(path)), is_whole_(is_whole) {}

LineReader::~LineReader() {
    if (descriptor_ > STDIN_FILENO) ::close(descriptor_);
}

Status LineReader::open() {
    descriptor_ = path_ == "-" ? STDIN_FILENO : ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor_ >= 0) return {};
    return fail(ErrorCode::io_error,
                fmt::format("cannot read {}: {}", path_, std::strerror(errno)));
}

bool LineReader::has_line() {
    scanned_ = is_whole_ ? buffer_.size() : std::min(buffer_.find('\n', scanned_), buffer_.size());
    return scanned_ < buffer_.size() || is_at_end_;
}

void LineReader::fill() {
    if (scanned_ - start_ > kMaxLineBytes) {
        is_too_long_ = true;
        start_ = scanned_;
    }
    buffer_.erase(0, start_);
    scanned_ -= std::exchange(start_, 0);
    char bytes[65536];
    const ssize_t count = ::read(descriptor_, bytes, sizeof(bytes));
    if (count > 0) {
        buffer_.append(bytes, static_cast<size_t>(count));
    } else if (count == 0 || errno != EINTR) {
        error_ = count == 0 ? 0 : errno;
        is_at_end_ = true;
    }
}

bool LineReader::is_ready() {
    while (!has_line()) {
        pollfd input{descriptor_, POLLIN, 0};
        if (::poll(&input, 1, 0) <= 0) return false;
        fill();
    }
    return true;
}

Result<std::optional<std::string>> LineReader::next() {
    while (!has_line()) fill();
    if (error_ != 0) {
        return fail(ErrorCode::io_error,
                    fmt::format("cannot read {}: {}", path_ == "-" ? "standard input" : path_,
                                std::strerror(error_)));
    }
    const bool is_empty_file = is_whole_ && line_number_ == 0;
    if (start_ == buffer_.size() && !is_too_long_ && !is_empty_file) return std::nullopt;
    ++line_number_;
    std::string line = buffer_.substr(start_, scanned_ - start_);
    start_ = scanned_ = std::min(scanned_ + 1, buffer_.size());
    if (std::exchange(is_too_long_, false) || line.size() > kMaxLineBytes) {
        return fail(ErrorCode::message_too_large, "the record is larger than 100 MiB");
    }
    if (!is_whole_ && line.ends_with('\r')) line.pop_back();
    return line;
}

std::string LineReader::position(int64_t line) const {
    if (is_whole_) return path_ == "-" ? "standard input" : path_;
    return path_ == "-" ? fmt::format("line {}", line) : fmt::format("{}, line {}", path_, line);
}

}  // namespace ottla::app
