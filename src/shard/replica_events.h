// SPDX-License-Identifier: Apache-2.0
// ReplicaEvents: what the node and the log store report to the replication of one shard, besides the
// role changes that partitions report themselves (replication::ReplicaLink). features/followers
// implements it.
#pragma once

#include <string>

#include "ottla/types.h"

namespace ottla::metadata {
struct MetadataImage;
}  // namespace ottla::metadata

namespace ottla::broker {

class ReplicaEvents {
public:
    /// Roles are about to change to those of this image.
    virtual void prepare_roles(const metadata::MetadataImage& image) = 0;
    /// This directory's journal has begun, so what is fetched can become durable. A replica that
    /// followed earlier would join the ISR and hold up producers until a long recovery is over.
    virtual void begin_following(const std::string& log_dir) = 0;
    /// This shard refuses writes there, or takes them again.
    virtual void set_directory_full(const std::string& log_dir, bool is_full) = 0;
    /// Its log cannot be opened.
    virtual void log_unusable(const TopicPartition& name) = 0;
    /// The segment file at `path` has a damaged batch, or cannot be read at all.
    virtual void segment_damaged(const std::string& path, bool is_unreadable) = 0;
    /// See replication::Isolation::set_quorum_heard.
    virtual void set_quorum_heard(bool is_heard, Duration limit) = 0;

protected:
    ~ReplicaEvents() = default;
};

}  // namespace ottla::broker
