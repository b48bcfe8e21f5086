// SPDX-License-Identifier: Apache-2.0
// Notices that one cause can produce by the thousand. Those that differ only in their numbers have
// the same cause; the first few are printed, and the rest is counted. Memory and output are bounded.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace ottla::app {

class RepeatedNotices {
public:
    RepeatedNotices() = default;
    RepeatedNotices(const RepeatedNotices&) = delete;
    RepeatedNotices& operator=(const RepeatedNotices&) = delete;
    ~RepeatedNotices() { flush(); }

    /// Prints "where: why", or counts it.
    void add(std::string_view where, std::string_view why);
    /// Prints the count and the last notice of each cause that was cut short.
    void flush();

private:
    struct Cause {
        int64_t count = 0;
        std::string last;
    };
    std::map<std::string, Cause> causes_;
};

}  // namespace ottla::app
