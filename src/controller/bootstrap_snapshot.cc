// SPDX-License-Identifier: Apache-2.0
#include "controller/bootstrap_snapshot.h"

#include <utility>

#include "metadata/delta.h"
#include "metadata/features.h"

namespace ottla::controller {

using protocol::MetadataRecord;

BootstrapSnapshot::BootstrapSnapshot(Records records) : records_(std::move(records)) {
    std::erase_if(records_, [](const MetadataRecord& record) {
        const auto* const level = std::get_if<protocol::FeatureLevelRecord>(&record);
        const metadata::Feature* const feature =
            level == nullptr ? nullptr : metadata::find_feature(level->name);
        return feature != nullptr && feature->serves == 0;
    });
}

std::span<const MetadataRecord> BootstrapSnapshot::replay_before(const Records& batch) {
    if (records_.empty() || batch.empty() || std::exchange(has_seen_batch_, true)) return {};
    was_never_logged_ = !std::holds_alternative<protocol::BeginTransactionRecord>(batch.front()) &&
                        !std::holds_alternative<protocol::FeatureLevelRecord>(batch.front());
    if (!was_never_logged_) return {};
    return records_;
}

BootstrapSnapshot::Records BootstrapSnapshot::unlogged(const metadata::MetadataImage& image) const {
    if (!was_never_logged_) return {};
    Records records = metadata::records_of(image);
    std::erase_if(records, [](const MetadataRecord& record) {
        return !std::holds_alternative<protocol::FeatureLevelRecord>(record) &&
               !std::holds_alternative<protocol::UserScramCredentialRecord>(record);
    });
    return records;
}

}  // namespace ottla::controller
