// SPDX-License-Identifier: Apache-2.0
// DeletedTopics: deletes the remote segments of topics that no longer exist. The leader of their metadata partition does
// that, so a crash during the deletion leaks nothing.
//
// Invariant: a topic that this node's metadata does not show *yet* is never taken for deleted. Either an earlier image had
// it, or it is still missing after a delay, in metadata that is as new as the active controller's.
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
    };

    Task<std::vector<PartitionKey>> find_missing();
    [[nodiscard]] bool is_responsible(const PartitionKey& key) const;
    Task<Status> catch_up_with_controller();
    Task<Status> remove_segments(PartitionKey key);

    const TieringContext& context_;
    StoreWriter& writer_;
    /// Of the last check.
    metadata::ImagePtr image_;
    std::map<Uuid, Missing> missing_;
};

}  // namespace ottla::tiering
