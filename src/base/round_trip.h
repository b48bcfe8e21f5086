// SPDX-License-Identifier: Apache-2.0
// RoundTrip: an estimate of the network round trip to one peer, and of how long it takes to replace a connection to it.
// Failure detection adds both to its timeouts (docs/adr/0103).
//
// The estimate follows an increase after two samples and a decrease gradually. A single slow response is ignored: it
// is more likely the peer's disk than the network.
// pure
#pragma once

#include <algorithm>
#include <utility>

#include "ottla/types.h"

namespace ottla {

/// What it takes from a lost connection to the first response on a new one.
struct HandshakeCost {
    /// Without TLS and SASL: TCP, ApiVersions and the request itself.
    int round_trips = 3;
    /// For the cryptography on both sides.
    Duration computation{};
};

class RoundTrip {
public:
    static constexpr Duration kMax = std::chrono::milliseconds(500);

    void add_sample(Duration sample) {
        sample = std::clamp(sample, Duration{}, kMax);
        const Duration confirmed = std::min(sample, std::exchange(previous_, sample));
        estimate_ = std::max(confirmed, estimate_ - estimate_ / kDecay);
    }
    [[nodiscard]] Duration estimate() const { return estimate_; }
    [[nodiscard]] Duration reconnect_time(const HandshakeCost& cost) const {
        return cost.round_trips * estimate_ + cost.computation;
    }

private:
    static constexpr int kDecay = 4;

    Duration previous_{};
    Duration estimate_{};
};

}  // namespace ottla
