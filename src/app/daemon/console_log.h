// SPDX-License-Identifier: Apache-2.0
// The Logger of the program: standard error (log_queue.h), one line each, from any shard. Here every line
// is made printable (base/printable.h) and floods of them are bounded (log_floods.h).
#pragma once

#include <memory>

#include "ottla/log.h"
#include "ottla/settings.h"

namespace ottla::app {

class ServerLog : public Logger {
public:
    /// An info line that is written at every level, because scripts wait for it.
    virtual void announce(std::string_view line) = 0;
    /// The same for the last line, which follows the counts of repeated lines.
    virtual void conclude(std::string_view line) = 0;
    /// Waits until the lines so far are written. False: standard error is stuck.
    virtual bool flush() = 0;
};

/// With the level and format of `ottla.log.level` and `ottla.log.format`.
std::unique_ptr<ServerLog> make_console_log(const Settings& settings);

}  // namespace ottla::app
