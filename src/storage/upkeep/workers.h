// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/upkeep: what works on closed segments: cleaner, retention, scrubber.
//
// UpkeepWorkers: the workers behind the scenes of one directory of a shard, which starts them.
#pragma once

#include "storage/log/log_instance.h"
#include "storage/upkeep/log_cleaner.h"
#include "storage/upkeep/retention_worker.h"
#include "storage/upkeep/scrubber.h"

namespace ottla::storage {

class UpkeepWorkers {
public:
    UpkeepWorkers(LogHost& host, CleanerPool& pool, uint64_t cleaners)
        : runtime_(host.context().runtime()),
          retention_(host),
          cleaner_(host, pool, cleaners),
          scrubber_(host) {}

    /// They run until the directory closes or fails.
    void start() {
        runtime_.spawn(retention_.run());
        runtime_.spawn(cleaner_.run());
        runtime_.spawn(scrubber_.run());
    }

    [[nodiscard]] LogCleaner& cleaner() { return cleaner_; }
    [[nodiscard]] Scrubber& scrubber() { return scrubber_; }

private:
    Runtime& runtime_;
    RetentionWorker retention_;
    LogCleaner cleaner_;
    Scrubber scrubber_;
};

}  // namespace ottla::storage
