// SPDX-License-Identifier: Apache-2.0
// InterimSnapshots: the producer snapshots that one checkpoint writes in the middle of segments, for logs with
// more producers than a catalogue takes. After a crash only the records behind such a snapshot are read, not
// the whole active segment. A log keeps its newest two, because the newest may be torn, or above the high watermark.
//
// Invariant: a snapshot is written only after a durable catalogue lists it and its records are durable. One
// that a restart does not know of would survive a truncation.
#pragma once

#include <cstdint>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "storage/disk/log_registry.h"
#include "storage/flush/log_files.h"

namespace ottla::storage {

class InterimSnapshots {
public:
    /// Right before the log's catalogue entry is made. True if a snapshot was due, and was taken.
    bool plan(LogState& log);
    /// Once that catalogue is durable.
    Task<Status> write(const LogRegistry<LogFiles>& logs);

private:
    struct Planned {
        uint64_t instance = 0;
        uint64_t segment_size = 0;
        Buffer bytes;
    };
    static Task<Status> write_one(LogFiles& log, Planned planned);

    std::vector<Planned> planned_;
    size_t bytes_ = 0;
};

}  // namespace ottla::storage
