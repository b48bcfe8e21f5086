// SPDX-License-Identifier: Apache-2.0
// What the metadata remembers of deleted topics. Each has an entry: the settings of the topic
// resource "#trash/<topic id>". That is no legal topic name, so no client can read or change it, and
// Kafka and older versions replay it without effect. docs/FORMATS.md lists the keys.
//
// Invariant: the entry of a deletion is complete before its RemoveTopicRecord, and counts only
// while the topic does not exist.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/image.h"
#include "ottla/settings.h"

namespace ottla::metadata {

/// This resource has the default retention of a cluster that was created with the trash.
inline constexpr std::string_view kTrashDefaults = "#trash";
inline constexpr std::string_view kTrashDefaultRetention = "default.retention.ms";
inline constexpr std::string_view kTrashPrefix = "#trash/";

/// The time at which the topic left the trash by itself: its remote objects may go.
inline constexpr std::string_view kTrashExpired = "expired";
/// The time of `topic purge`: its unexplained logs may go too.
inline constexpr std::string_view kTrashPurged = "purged";
/// A quorum recovery may have lost the undelete of this tiered topic, so it does not expire.
inline constexpr std::string_view kTrashHeld = "held";
/// The first leader epoch after an undelete.
inline constexpr std::string_view kTrashRestored = "restored";

inline constexpr int32_t kMaxTrashPartitions = 100'000;
/// An undelete skips this many leader epochs, because a broker that is down may have later records.
inline constexpr int32_t kUndeleteEpochGap = 1000;

struct DeletedTopic {
    std::string name;
    WallTime deleted_at;
    int32_t partitions = 0;
    /// No leader epoch or partition epoch was higher.
    int32_t max_epoch = 0;
};

struct DeletedPartition {
    std::vector<BrokerId> replicas;
    /// The ISR and the ELR, which had every committed record.
    std::vector<BrokerId> complete;
};

/// A view of one entry, valid as long as its image. An absent entry is an empty one.
class TrashEntry {
public:
    TrashEntry(const MetadataImage& image, const Uuid& id);
    static std::vector<Uuid> all_ids(const MetadataImage& image);
    static std::string resource_name(const Uuid& id);
    /// The entry of a topic that is about to be deleted.
    static ConfigValues describe(const MetadataImage& image, const Topic& topic, WallTime now);

    [[nodiscard]] const ConfigValues& values() const { return values_; }
    [[nodiscard]] std::optional<int64_t> number(std::string_view key) const;
    /// Set while the topic is in the trash.
    [[nodiscard]] std::optional<DeletedTopic> deleted() const;
    /// The topic is gone for good, by a recorded decision.
    [[nodiscard]] bool is_discarded() const;

    // Of a topic that is in the trash.
    [[nodiscard]] std::vector<DeletedPartition> partitions() const;
    [[nodiscard]] ConfigValues topic_config() const;
    [[nodiscard]] WallTime expires_at(const Settings& settings) const;

private:
    const ConfigValues& values_;
    bool is_live_;
};

bool is_live_or_in_trash(const MetadataImage& image, const Uuid& id);
int64_t trash_retention_ms(const Settings& settings, const ConfigValues& topic_config);

}  // namespace ottla::metadata
