// SPDX-License-Identifier: Apache-2.0
// The times of the backup's loops, which all follow from ottla.backup.interval.ms.
#pragma once

#include <algorithm>
#include <chrono>

#include "ottla/settings.h"
#include "remote/backup/findings.h"

namespace ottla::backup {

struct Intervals {
    using Milliseconds = std::chrono::milliseconds;
    using Seconds = std::chrono::seconds;

    explicit Intervals(const Settings& settings)
        : round(remote::backup_interval_ms(settings)),
          idle(remote::confirmation_interval_ms(settings)) {}

    Milliseconds round;
    /// An idle cluster writes a point this often, to show that it can.
    Milliseconds idle;
    Milliseconds tick = std::min<Milliseconds>(round, Seconds(1));
    /// Of a broker that waits for a report or a point.
    Milliseconds poll = std::clamp<Milliseconds>(round / 6, tick, Seconds(30));
    /// Of a broker that is awake, but waits for no point.
    Milliseconds refresh = std::min<Milliseconds>(round, Seconds(30));
    /// How long the brokers stay awake (wake_signal.h).
    Milliseconds awake = std::clamp<Milliseconds>(3 * round, Seconds(10), Seconds(90));
    /// How long each broker waits for those before it to write a point.
    Milliseconds takeover = std::clamp<Milliseconds>(2 * round, Seconds(5), Seconds(60));
    Milliseconds roll_call = std::clamp<Milliseconds>(round, Seconds(1), Seconds(5));
    Milliseconds audit = std::clamp<Milliseconds>(round, Seconds(1), Seconds(30));
    Milliseconds collection = std::clamp<Milliseconds>(4 * round, Seconds(1), Seconds(120));
};

}  // namespace ottla::backup
