// SPDX-License-Identifier: Apache-2.0
// What `ottla topic` and `kafka-topics` ask of a broker. Errors name the topic and carry what the broker said.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/cli/cli.h"
#include "coordinator/topic_pattern.h"
#include "protocol/create_topics.h"
#include "protocol/metadata.h"

namespace ottla::app {

/// The topics of the cluster, all or those named.
Task<Result<protocol::MetadataResponse>> ask_metadata(Session session,
                                                      std::vector<std::string> names);

/// With `creates`, it waits a few seconds for a topic that the brokers create automatically.
Task<Result<client::Topic>> find_topic(Session session, std::string name, bool creates);
/// A usage error if the topic has no such partition.
Status check_partition(const client::Topic& topic, int32_t partition);
/// Returns when the topic's leaders have read all requests sent so far, also those with acks=0.
Task<Status> flush_requests(Session session, client::Topic topic);

/// A regular expression for whole topic names. As in Kafka's tools, a comma separates alternatives.
class TopicFilter {
public:
    static Result<TopicFilter> parse(std::string text);
    [[nodiscard]] bool matches(std::string_view topic) const { return pattern_.matches(topic); }

private:
    explicit TopicFilter(coordinator::TopicPattern pattern) : pattern_(std::move(pattern)) {}
    coordinator::TopicPattern pattern_;
};

struct TopicToCreate {
    protocol::CreateTopicsRequest::CreatableTopic topic;
    bool if_not_exists = false;
    bool validate_only = false;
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
                            ReplicaAssignment of_new = {},
                            bool validate_only = false);

struct DeletedTopics {
    std::vector<std::string> names;
    Status status;  ///< the first error, of a name that is still there
};
/// At a terminal it asks before it deletes an internal topic, unless `is_confirmed`. Afterwards it says
/// on standard error what was lost with one.
Task<DeletedTopics> delete_topics(Session session,
                                  std::vector<std::string> names,
                                  bool is_confirmed = false);

}  // namespace ottla::app
