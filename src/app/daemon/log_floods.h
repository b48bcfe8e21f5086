// SPDX-License-Identifier: Apache-2.0
// LogFloods: keeps what strangers and disks cause a thousand times a second from filling the log. A full
// disk, a client in a loop, a port scan: the first lines are written, then lines of the same shape are
// counted, summed up once a minute with the newest of them, and once more when it is over.
//
// Two lines have the same shape when their first words are the same, leaving out what is in quotes and
// words with a digit or a slash: addresses, partitions, paths. Whoever puts a stranger's text into a
// line quotes it (base/printable.h), so no client makes shapes of its own; their number is bounded all the
// same. Time is the caller's. pure
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ottla/log.h"
#include "ottla/types.h"

namespace ottla::app {

class LogFloods {
public:
    static constexpr Duration kWindow = std::chrono::seconds(10);
    static constexpr Duration kBetweenSums = std::chrono::seconds(60);
    /// Lines of a shape that a window takes: what a refused client learns is less than what went wrong here.
    static constexpr uint64_t kMostInfo = 20;
    static constexpr uint64_t kMostTrouble = 100;
    static constexpr size_t kMostShapes = 256;

    struct Line {
        LogLevel level;
        std::string text;
    };

    /// What to write for this line; nothing while its like are only counted.
    std::optional<std::string> admit(Instant now, LogLevel level, std::string_view line);
    /// Sums that are due, to be asked for about once a window while there `is_any`.
    std::vector<Line> due(Instant now);
    /// All of them: nothing is written any more.
    std::vector<Line> end();
    [[nodiscard]] bool is_any() const { return floods_ != 0; }

private:
    struct Shape {
        Instant since;  ///< when the window began
        uint64_t lines = 0;  ///< ... and what came in it
        bool is_flood = false;
        Instant summed_up;
        uint64_t held = 0;  ///< counted and not told yet
        LogLevel level = LogLevel::info;
        std::string newest;
    };
    Shape& shape_of(Instant now, LogLevel level, std::string_view line);

    std::map<std::string, Shape, std::less<>> shapes_;
    size_t floods_ = 0;
};

}  // namespace ottla::app
