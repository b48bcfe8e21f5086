// SPDX-License-Identifier: Apache-2.0
// FoundMetadata: looks at a metadata log that was found, whoever wrote it, and refuses it by name
// before anything in the directory changes: a finalized level or feature that this version does not
// have, a record of a type or version that it cannot read. It also keeps what a node must know
// about itself before it goes on: the directories and settings of brokers, and which topics there
// were. Other bodies are not decoded here: that is what replay does, and errors there mean
// damage, not another version. Errors: unsupported_version, and corrupt for batches that are none.
// pure
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "ottla/result.h"
#include "protocol/metadata_records.h"
#include "records/batch.h"

namespace ottla::controller {

class FoundMetadata {
public:
    /// Of the snapshot that the log begins with.
    Status found_records(std::span<const protocol::MetadataRecord> records);
    /// Each batch behind it, in order.
    Status found_batch(const BatchView& batch);
    /// After the last batch. `bootstrap` counts if the log says no levels: it is what the first
    /// leader will write.
    Status accept(std::span<const protocol::MetadataRecord> bootstrap);
    /// The leader lacks these records, so it cannot explain the logs that they assigned.
    void truncated(std::span<const protocol::MetadataRecord> records);

    /// As this broker registered them last; empty if it never did.
    [[nodiscard]] std::vector<Uuid> log_dirs_of(BrokerId broker) const;
    /// Dynamic settings: of one broker, or with an empty name of all.
    [[nodiscard]] metadata::ConfigValues settings_of(const std::string& broker) const;
    /// Of the snapshot and all that were created since. One that the image lacks was deleted.
    [[nodiscard]] const std::set<Uuid>& topics() const { return topics_; }
    /// The names of existing topics with remote.storage.enable=true.
    [[nodiscard]] const std::set<std::string>& tiered_topics() const { return tiered_topics_; }
    /// Whether an ACL ever allowed some principal CLUSTER_ACTION.
    [[nodiscard]] bool has_acl_for_nodes() const { return has_acl_for_nodes_; }

private:
    Status found(const protocol::MetadataRecord& record);

    void keep(const protocol::MetadataRecord& record);
    void keep_tiering(const protocol::MetadataRecord& record);

    metadata::FeatureLevels levels_;
    std::map<BrokerId, std::vector<Uuid>> log_dirs_;
    std::map<std::string, metadata::ConfigValues> settings_;
    std::set<Uuid> topics_;
    std::map<Uuid, std::string> topic_names_;
    std::set<std::string> tiered_topics_;
    bool has_acl_for_nodes_ = false;
    /// Somebody registered or made a topic.
    bool used_ = false;
};

}  // namespace ottla::controller
