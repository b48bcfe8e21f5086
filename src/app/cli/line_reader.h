// SPDX-License-Identifier: Apache-2.0
// Reads a file or standard input in lines, with bounded memory. It blocks the calling thread.
#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "ottla/result.h"

namespace ottla::app {

class LineReader {
public:
    /// Kafka's default socket.request.max.bytes.
    static constexpr size_t kMaxLineBytes = size_t{100} * 1024 * 1024;

    /// "-" is standard input. With `is_whole`, the whole file is one line.
    LineReader(std::string path, bool is_whole, size_t max_bytes = kMaxLineBytes);
    LineReader(const LineReader&) = delete;
    LineReader& operator=(const LineReader&) = delete;
    ~LineReader();

    Status open();
    /// Makes `next` remove only the "\n".
    void keep_all_bytes() { keeps_all_bytes_ = true; }
    /// Without its "\n" or "\r\n", and without a byte order mark at the start of the input; nothing at the
    /// end. message_too_large comes as soon as a line passes the limit, and the next call returns the line that follows.
    Result<std::optional<std::string>> next();
    /// Whether `next` would return message_too_large. It waits for the writer as `next` does.
    bool is_too_long();
    void raise_limit(size_t max_bytes) { max_bytes_ = std::max(max_bytes_, max_bytes); }
    /// Whether `next` would return without waiting for the writer. It may read ahead.
    bool is_ready();
    /// "line 7", "events.txt, line 7", or the name of a file that is read whole.
    [[nodiscard]] std::string position(int64_t line) const;
    /// Of the last line, from 1.
    [[nodiscard]] int64_t line_number() const { return line_number_; }

private:
    /// Whether the buffer holds a complete or too long line. Afterwards `scanned_` is at its end.
    bool has_line();
    void fill();

    std::string path_;
    bool is_whole_;
    size_t max_bytes_;
    bool keeps_all_bytes_ = false;
    int descriptor_ = -1;
    std::string buffer_;
    size_t start_ = 0;
    size_t scanned_ = 0;
    bool is_at_end_ = false;
    bool is_skipping_ = false;  ///< the rest of a line that was too long
    int error_ = 0;
    int64_t line_number_ = 0;
};

}  // namespace ottla::app
