// SPDX-License-Identifier: Apache-2.0
// What `ottla topic` and `kafka-topics` ask of a broker. Errors name the topic and carry what the broker said.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/cli/cli.h"
#include "protocol/create_topics.h"
#include "protocol/metadata.h"

namespace ottla::app {

/// The topics of the cluster, all or those named.
Task<Result<protocol::MetadataResponse>> ask_metadata(Session session,
                                                      std::vector<std::string> names);

struct TopicToCreate {
    protocol::CreateTopicsRequest::CreatableTopic topic;
    bool if_not_exists = false;
};
/// --partitions, --replication-factor, --config key=value and --if-not-exists.
Result<TopicToCreate> take_topic_to_create(Arguments& arguments, std::string name);

using CreatedTopic = protocol::CreateTopicsResponse::CreatableTopicResult;
/// Nothing when it was there already and may be.
Task<Result<std::optional<CreatedTopic>>> create_topic(Session session, TopicToCreate wanted);

/// The brokers of consecutive partitions.
using ReplicaAssignment = std::vector<std::vector<int32_t>>;

/// To that many in all; a topic never gets fewer. `of_new`: empty lets the controller place them.
Task<Status> add_partitions(Session session,
                            std::vector<std::string> names,
                            int32_t count,
                            ReplicaAssignment of_new = {});

struct DeletedTopics {
    std::vector<std::string> names;
    Status status;  ///< the first error, of a name that is still there
};
Task<DeletedTopics> delete_topics(Session session, std::vector<std::string> names);

}  // namespace ottla::app
