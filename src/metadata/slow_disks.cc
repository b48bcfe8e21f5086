// SPDX-License-Identifier: Apache-2.0
#include "metadata/slow_disks.h"

#include <algorithm>
#include <string>

#include "base/numbers.h"
#include "base/uuid.h"
#include "metadata/directory_ids.h"
#include "metadata/extensions.h"
#include "ottla/settings.h"

namespace ottla::metadata {

SlowDisks::SlowDisks(const MetadataImage& image) {
    const ConfigValues& marks = image.config(ResourceType::topic, kSlowDisksResource);
    if (marks.empty() || first_node_below(image, kSlowDisksLevel) != kNoBroker) return;
    for (const auto& [key, value] : marks) {
        const auto directory = parse_uuid(key);
        const std::vector<std::string> fields = split_list(value);
        if (!directory || fields.size() != 2) continue;
        const Broker* const broker =
            image.broker(BrokerId{whole_number<int32_t>(fields[0]).value_or(-1)});
        if (broker == nullptr || whole_number<int64_t>(fields[1]) != broker->epoch.value())
            continue;
        disks_.push_back({broker->id, *directory, broker->log_dirs == std::vector{*directory}});
    }
}

bool SlowDisks::has_any_of(BrokerId broker) const {
    return std::ranges::count(disks_, broker, &Disk::broker) > 0;
}

bool SlowDisks::has(BrokerId broker, const Uuid& directory) const {
    const bool is_unknown = directory == kUnassignedDirectory || directory == kMigratingDirectory;
    return std::ranges::any_of(disks_, [&](const Disk& disk) {
        return disk.broker == broker &&
               (disk.directory == directory || (disk.is_only && is_unknown));
    });
}

}  // namespace ottla::metadata
