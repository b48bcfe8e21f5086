// SPDX-License-Identifier: Apache-2.0
#include "app/cli/line_reader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/java_text.h"

namespace ottla::app {

LineReader::LineReader(std::string path, bool is_whole, size_t max_bytes)
    : path_(std::move(path)), is_whole_(is_whole), max_bytes_(max_bytes) {}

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
    if (is_skipping_) {
        const size_t end = buffer_.find('\n', start_);
        is_skipping_ = end == std::string::npos;
        start_ = scanned_ = is_skipping_ ? buffer_.size() : end + 1;
    }
    scanned_ = is_whole_ ? buffer_.size() : std::min(buffer_.find('\n', scanned_), buffer_.size());
    return scanned_ < buffer_.size() || is_at_end_ || scanned_ - start_ > max_bytes_;
}

void LineReader::fill() {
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

bool LineReader::is_too_long() {
    while (!has_line()) fill();
    return scanned_ - start_ > max_bytes_;
}

Result<std::optional<std::string>> LineReader::next() {
    while (!has_line()) fill();
    if (error_ != 0) {
        return fail(ErrorCode::io_error,
                    fmt::format("cannot read {}: {}", path_ == "-" ? "standard input" : path_,
                                std::strerror(error_)));
    }
    const bool is_empty_file = is_whole_ && line_number_ == 0;
    if (start_ == buffer_.size() && !is_empty_file) return std::nullopt;
    ++line_number_;
    const bool is_too_long = scanned_ - start_ > max_bytes_;
    std::string line = is_too_long ? "" : buffer_.substr(start_, scanned_ - start_);
    is_skipping_ = is_too_long && scanned_ == buffer_.size();
    is_at_end_ = is_at_end_ || is_whole_;
    start_ = scanned_ = std::min(scanned_ + 1, buffer_.size());
    if (constexpr size_t kMaxKeptBytes = size_t{4} << 20U; start_ > kMaxKeptBytes) {
        buffer_.substr(start_).swap(buffer_);  // Frees the memory of a long line.
        start_ = scanned_ = 0;
    }
    if (is_too_long) {
        return fail(ErrorCode::message_too_large,
                    fmt::format("larger than {} MiB, which is the limit", max_bytes_ >> 20U));
    }
    if (is_whole_ || keeps_all_bytes_) return line;
    if (line.ends_with('\r')) line.pop_back();
    if (line_number_ == 1) line.erase(0, line.size() - without_byte_order_mark(line).size());
    return line;
}

std::string LineReader::position(int64_t line) const {
    if (is_whole_) return path_ == "-" ? "standard input" : path_;
    return path_ == "-" ? fmt::format("line {}", line) : fmt::format("{}, line {}", path_, line);
}

}  // namespace ottla::app
