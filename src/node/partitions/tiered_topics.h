// SPDX-License-Identifier: Apache-2.0
// Tiered topics on a node without a remote store. The local log of such a topic begins after its log start offset. This
// node would take the first local offset for the log start, and the next leader would delete every remote segment. So it
// does not start with such a log, and takes no new replica of such a topic.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "metadata/image.h"
#include "ottla/file.h"
#include "ottla/result.h"
#include "ottla/task.h"

namespace ottla::node {

[[nodiscard]] bool is_tiered(const metadata::MetadataImage& image, std::string_view topic);

/// Why a node with this log does not start.
[[nodiscard]] Error tiered_log_error(const std::string& log_dir, const TopicPartition& name);
/// Why a new replica is refused.
[[nodiscard]] Error tiered_replica_error();

/// Fails if one of the directories has a log of one of the topics. Only lists the directories.
Task<Status> check_no_tiered_logs(FileSystem& files,
                                  std::vector<std::string> log_dirs,
                                  std::set<std::string> tiered_topics);

}  // namespace ottla::node
