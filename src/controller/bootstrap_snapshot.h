// SPDX-License-Identifier: Apache-2.0
// BootstrapSnapshot: the metadata records in the snapshot at offset 0, where `kafka-storage format` of Kafka 4.4 puts
// feature levels and SCRAM users (KIP-1170). They are a proposal and not committed state: the first active controller
// writes them to the log, and they reach an image only from there. Features that this version does not serve are
// left out: nothing has used them yet, and no second node would join a cluster that has them.
//
// Version 0.1.0 took them for committed and logged none of them. Its logs are recognised by their first metadata batch,
// which is no bootstrap. There the records are replayed before that batch, and the active controller logs their current
// values, so that the other nodes get them too. pure
#pragma once

#include <span>
#include <vector>

#include "metadata/image.h"
#include "protocol/metadata_records.h"

namespace ottla::controller {

class BootstrapSnapshot {
public:
    using Records = std::vector<protocol::MetadataRecord>;

    BootstrapSnapshot() = default;
    explicit BootstrapSnapshot(Records records);

    /// For the first controller of an empty log; empty if the snapshot proposes nothing.
    [[nodiscard]] const Records& proposal() const { return records_; }
    /// Call with every committed metadata batch, in order. Returns what has to be replayed before it.
    [[nodiscard]] std::span<const protocol::MetadataRecord> replay_before(const Records& batch);
    /// What a new active controller has to log because the log lacks it.
    [[nodiscard]] Records unlogged(const metadata::MetadataImage& image) const;

private:
    Records records_;
    bool has_seen_batch_ = false;
    bool was_never_logged_ = false;
};

}  // namespace ottla::controller
