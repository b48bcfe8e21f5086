// SPDX-License-Identifier: Apache-2.0
#include "storage/upkeep/workers.h"

#include "storage/directory/shard_directory.h"

namespace ottla::storage {

UpkeepWorkers::UpkeepWorkers(ShardDirectory& home)
    : runtime_(home.runtime()), retention_(home), cleaner_(home), scrubber_(home) {}

UpkeepWorkers& UpkeepWorkers::of(ShardDirectory& home) {
    return static_cast<UpkeepWorkers&>(home.upkeep());
}

void UpkeepWorkers::start() {
    runtime_.spawn(retention_.run());
    runtime_.spawn(cleaner_.run());
    runtime_.spawn(scrubber_.run());
}

std::unique_ptr<Upkeep> make_upkeep(ShardDirectory& home) {
    return std::make_unique<UpkeepWorkers>(home);
}

}  // namespace ottla::storage
