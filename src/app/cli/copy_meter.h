// SPDX-License-Identifier: Apache-2.0
// CopyMeter: describes the progress of reassignments. It gives the time left only while bytes are
// arriving, by how fast the rest has shrunk lately, so it allows for what producers add. pure
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string>

#include "ottla/types.h"

namespace ottla::app {

struct CopyProgress {
    int64_t total_bytes = 0;
    int64_t copied_bytes = 0;
    /// The brokers that the copying needs, and that do not respond or lack the replica's directory.
    std::set<int32_t> waiting_for;
};

class CopyMeter {
public:
    /// "1.0 GiB of 4.0 GiB copied, 10.0 MiB/s, about 5 min left"
    std::string describe(const CopyProgress& progress, Instant now);

private:
    struct Sample {
        Instant time;
        int64_t copied = 0;
        int64_t left = 0;
    };

    /// Oldest first; at most one is older than the window of the rate.
    std::deque<Sample> samples_;
    Instant last_growth_;
};

}  // namespace ottla::app
