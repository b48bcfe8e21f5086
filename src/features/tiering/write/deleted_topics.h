// SPDX-License-Identifier: Apache-2.0
// DeletedTopics: deletes the remote segments of topics that no longer exist. The leader of their metadata partition does
// that, so a crash during the deletion leaks nothing.
//
// Invariant: absence is no evidence. Segments go only if the metadata says that their topic has left the trash, or if
// this process has seen the topic disappear.
#pragma once

#include <map>
#include <vector>

#include "features/tiering/write/store_writer.h"
#include "metadata/image.h"

namespace ottla::tiering {

class DeletedTopics {
public:
    DeletedTopics(const TieringContext& context, StoreWriter& writer)
        : context_(context), writer_(writer) {}

    /// Called periodically.
    Task<> check();

private:
    struct Missing {
        Instant since;
        bool is_deleted = false;
        bool is_logged = false;
    };

    Task<std::vector<PartitionKey>> find_missing();
    [[nodiscard]] bool is_responsible(const PartitionKey& key) const;
    void note_unexplained(const PartitionKey& key, Missing& topic);
    Task<Status> remove_segments(PartitionKey key);

    const TieringContext& context_;
    StoreWriter& writer_;
    /// Of the last check.
    metadata::ImagePtr image_;
    std::map<Uuid, Missing> missing_;
};

}  // namespace ottla::tiering
