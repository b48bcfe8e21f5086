// SPDX-License-Identifier: Apache-2.0
// Backoff: the pauses between the attempts of something that fails. Their limit doubles from `first` to `max`. Each pause
// is random in the upper half of its limit, so that callers who failed together do not retry together.
//
// `random` is a draw of Runtime::random, which keeps a simulation deterministic.
// pure
#pragma once

#include <algorithm>
#include <cstdint>

#include "ottla/check.h"
#include "ottla/types.h"

namespace ottla {

class Backoff {
public:
    Backoff(Duration first, Duration max) : first_(first), max_(max) {
        CHECK(Duration() < first && first <= max, "a backoff grows from a positive pause");
    }

    Duration next(uint64_t random) { return after(pauses_++, random); }
    void reset() { pauses_ = 0; }

    /// For a caller that counts the earlier pauses itself.
    [[nodiscard]] Duration after(uint64_t pauses, uint64_t random) const {
        Duration limit = first_;
        for (; pauses > 0 && limit < max_; --pauses) limit += std::min(limit, max_ - limit);
        const auto spread = static_cast<uint64_t>(limit.count() / 2) + 1;
        return limit - Duration(static_cast<Duration::rep>(random % spread));
    }

private:
    Duration first_;
    Duration max_;
    uint64_t pauses_ = 0;
};

}  // namespace ottla
