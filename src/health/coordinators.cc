// SPDX-License-Identifier: Apache-2.0
#include "health/coordinators.h"

#include <fmt/format.h>

#include <utility>

#include "base/printable.h"
#include "health/node.h"

namespace ottla::health {

Condition judge_coordinator(const FailedCoordinator& failed) {
    constexpr size_t kMaxReasonBytes = 300;
    const std::string name =
        fmt::format("{}-{}", failed.partition.topic, failed.partition.partition.value());
    const std::string remedy =
        failed.is_malformed_record
            ? fmt::format("to give up that record, add {}:{} to ottla.coordinator.skip.records",
                          name, failed.offset.value())
            : "let another replica lead the partition, and check the disk";
    return {"coordinator", std::to_underlying(Verdict::broken),
            fmt::format("the coordinator of {} cannot load at offset {}, so its groups or "
                        "transactions are unavailable ({})",
                        name, failed.offset.value(), printable(failed.reason, kMaxReasonBytes)),
            remedy + "; see \"A coordinator cannot load\" in RECOVERY.md"};
}

}  // namespace ottla::health
