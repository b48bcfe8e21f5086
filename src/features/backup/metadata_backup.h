// SPDX-License-Identifier: Apache-2.0
// MetadataBackup: writes the cluster's metadata to the remote store when it has changed, and then deletes the backups of
// the topics that have left the trash.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "remote/backup/backup_store.h"
#include "shard/services.h"

namespace ottla::backup {

class MetadataBackup {
public:
    MetadataBackup(const broker::Services& services, remote::BackupStore& store)
        : services_(services), store_(store) {}

    Task<Status> update(uint32_t generation);
    /// Between two updates. It grows with the metadata, since each update encodes all of it.
    [[nodiscard]] Duration pause() const;
    /// Another broker writes the backup now.
    void forget() { saved_ = {}; }

private:
    Task<Status> remove_older(std::string newest_key, metadata::ImagePtr image);
    Task<Status> remove_topics(std::set<std::string> folders);

    struct Saved {
        uint32_t generation = 0;
        uint64_t hash = 0;
        Offset end = kNoOffset;
        size_t bytes = 0;
        /// Sorted, with those in the trash.
        std::vector<Uuid> topics;
    };

    const broker::Services services_;
    remote::BackupStore& store_;
    Saved saved_;
};

}  // namespace ottla::backup
