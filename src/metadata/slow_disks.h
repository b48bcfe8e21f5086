// SPDX-License-Identifier: Apache-2.0
// SlowDisks: the log directories that the active controller has marked as slow (docs/adr/0240). The marks are the
// values of one hidden topic resource, so every node acts on them at the same offset of the metadata log.
//
// A mark counts only for the broker epoch in which it was made, and only while every node knows marks: an older
// controller would never remove one, and an older leader would wait for the replica all the same.
// pure
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "metadata/image.h"

namespace ottla::metadata {

/// Each key is a directory id, and its value is BROKER_ID,BROKER_EPOCH.
inline constexpr std::string_view kSlowDisksResource = "#slow-disks";
/// Of ottla.version.
inline constexpr int16_t kSlowDisksLevel = 4;

class SlowDisks {
public:
    struct Disk {
        BrokerId broker = kNoBroker;
        Uuid directory;
        /// It is the broker's only directory, so it also has the replicas that are assigned to none.
        bool is_only = false;
        bool operator==(const Disk&) const = default;
    };

    SlowDisks() = default;
    explicit SlowDisks(std::vector<Disk> disks) : disks_(std::move(disks)) {}
    explicit SlowDisks(const MetadataImage& image);
    bool operator==(const SlowDisks&) const = default;

    [[nodiscard]] bool empty() const { return disks_.empty(); }
    [[nodiscard]] std::span<const Disk> all() const { return disks_; }
    [[nodiscard]] bool has_any_of(BrokerId broker) const;
    [[nodiscard]] bool has(BrokerId broker, const Uuid& directory) const;
    [[nodiscard]] bool has_replica(const Partition& partition, BrokerId broker) const {
        return !empty() && has(broker, partition.directory_of(broker));
    }

private:
    std::vector<Disk> disks_;
};

}  // namespace ottla::metadata
