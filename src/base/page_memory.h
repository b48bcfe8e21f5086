// SPDX-License-Identifier: Apache-2.0
// PageMemory: memory that goes back to the system when it is freed. The heap keeps what a thread has freed for that
// thread, so a budget that shards use in turns would be resident once for each shard. A Runtime on a real thread
// implements it, and a simulated one does not.
#pragma once

#include <memory_resource>

#include "ottla/runtime.h"

namespace ottla {

class PageMemory {
public:
    virtual std::pmr::memory_resource& pages() = 0;

protected:
    ~PageMemory() = default;
};

/// The heap in the simulator.
inline std::pmr::memory_resource& page_memory(Runtime& runtime) {
    auto* const real = dynamic_cast<PageMemory*>(&runtime);
    return real != nullptr ? real->pages() : *std::pmr::new_delete_resource();
}

}  // namespace ottla
