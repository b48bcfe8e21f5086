// SPDX-License-Identifier: Apache-2.0
// The internal topics that kafka-streams-groups deletes with a group or with its offsets.
#pragma once

#include <string>
#include <vector>

#include "app/cli/cli.h"

namespace ottla::app {

struct InternalTopicChoice {
    bool is_all = false;
    std::vector<std::string> names;

    /// From --delete-all-internal-topics and --delete-internal-topic.
    static Result<InternalTopicChoice> take(Arguments& arguments);

    /// The chosen topics that exist. Any member can declare any topic as internal, so only those
    /// count that are also named as Kafka Streams names the group's own.
    [[nodiscard]] Task<Result<std::vector<std::string>>> resolve(Session session,
                                                                 std::string group) const;
};

Task<Status> delete_internal_topics(Session session, std::vector<std::string> topics);

}  // namespace ottla::app
