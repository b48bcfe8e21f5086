// SPDX-License-Identifier: Apache-2.0
// DeadLetters: writes the records that a share group has given up on to its dead-letter topic
// (KIP-1191), with acks=all and at least once.
#pragma once

#include "features/share/state/dead_letter_batch.h"
#include "features/share/state/group_options.h"
#include "ottla/metrics.h"
#include "shard/topic_client.h"

namespace ottla::share {

class DeadLetters {
public:
    explicit DeadLetters(const broker::Services& services);

    /// Writes one batch for the first of `records`, which are in a partition of this shard, and returns
    /// how many it has. With invalid_config the topic takes no dead letters, and with
    /// invalid_record it refuses the first one. Other errors may pass.
    Task<Result<size_t>> write(const ShareKey& source,
                               LeaderEpoch leader_epoch,
                               GroupOptions options,
                               std::span<const DeadRecord> records);

    [[nodiscard]] broker::TopicClient& client() { return client_; }

private:
    Task<Result<metadata::TopicPtr>> find_topic(std::string name);
    Task<Status> create_topic(std::string name);
    /// Whole batches from `from` on; empty if the record is deleted or damaged.
    Task<Result<Originals>> read_originals(PartitionKey source, Offset from);

    const broker::Services& services_;
    broker::TopicClient client_;
};

}  // namespace ottla::share
