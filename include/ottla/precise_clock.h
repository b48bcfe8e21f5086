// SPDX-License-Identifier: Apache-2.0
// PreciseClock: a monotonic clock that advances while code runs, which Runtime::now does not. It measures work
// for the request quota. A Runtime on a real thread is also a PreciseClock; a simulated one is not, because
// simulated work takes no time.
#pragma once

#include "ottla/runtime.h"

namespace ottla {

class PreciseClock {
public:
    [[nodiscard]] virtual Instant precise_now() const = 0;

protected:
    ~PreciseClock() = default;
};

inline Instant precise_now(const Runtime& runtime) {
    const auto* clock = dynamic_cast<const PreciseClock*>(&runtime);
    return clock != nullptr ? clock->precise_now() : runtime.now();
}

}  // namespace ottla
