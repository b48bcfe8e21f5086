// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/tiered_topics.h"

#include <fmt/format.h>

#include "base/settings/topic.h"
#include "ottla/settings.h"
#include "storage/segment/file_names.h"

namespace ottla::node {

bool is_tiered(const metadata::MetadataImage& image, std::string_view topic) {
    const auto& overrides = image.config(metadata::ResourceType::topic, topic);
    return topic_override(overrides, topic_setting::kRemoteStorageEnable) == "true";
}

Error tiered_log_error(const std::string& log_dir, const TopicPartition& name) {
    return {ErrorCode::invalid_config,
            fmt::format("{0}/{1}-{2} belongs to topic {1}, which uses tiered storage "
                        "(remote.storage.enable=true), but this node has no remote store. Serving "
                        "the log would delete its "
                        "remote segments. The log is unchanged: set ottla.remote.storage as on the "
                        "other brokers",
                        log_dir, name.topic, name.partition.value())};
}

Error tiered_replica_error() {
    return {ErrorCode::invalid_config,
            "its topic uses tiered storage (remote.storage.enable=true), but this node has "
            "no remote store; set ottla.remote.storage, or reassign the replica"};
}

Task<Status> check_no_tiered_logs(FileSystem& files,
                                  std::vector<std::string> log_dirs,
                                  std::set<std::string> tiered_topics) {
    if (tiered_topics.empty()) co_return Status();
    for (const std::string& log_dir : log_dirs) {
        const auto entries = co_await files.list(log_dir);
        if (!entries) continue;  // Its replay deals with a failed disk.
        for (const DirectoryEntry& entry : *entries) {
            const auto folder = storage::parse_log_directory(entry.name);
            if (!folder || folder->kind != storage::LogDirectoryKind::log) continue;
            if (!tiered_topics.contains(folder->log.topic)) continue;
            co_return std::unexpected(tiered_log_error(log_dir, folder->log));
        }
    }
    co_return Status();
}

}  // namespace ottla::node
