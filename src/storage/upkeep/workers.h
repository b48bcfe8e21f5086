// SPDX-License-Identifier: Apache-2.0
// The entrance of storage/upkeep: what works on closed segments: cleaner, retention, scrubber.
//
// UpkeepWorkers: the workers behind the scenes of one directory of a shard, which starts them and tells them its
// news through Upkeep.
#pragma once

#include "storage/log/upkeep.h"
#include "storage/upkeep/log_cleaner.h"
#include "storage/upkeep/retention_worker.h"
#include "storage/upkeep/scrubber.h"

namespace ottla::storage {

class UpkeepWorkers final : public Upkeep {
public:
    explicit UpkeepWorkers(ShardDirectory& home);
    /// Those of a directory.
    static UpkeepWorkers& of(ShardDirectory& home);

    void start() override;
    void settings_changed() override { cleaner_.settings_changed(); }
    void segment_closed(uint64_t instance, Offset base) override { scrubber_.note(instance, base); }

    [[nodiscard]] LogCleaner& cleaner() { return cleaner_; }
    [[nodiscard]] Scrubber& scrubber() { return scrubber_; }

private:
    Runtime& runtime_;
    RetentionWorker retention_;
    LogCleaner cleaner_;
    Scrubber scrubber_;
};

}  // namespace ottla::storage
