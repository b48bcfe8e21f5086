// SPDX-License-Identifier: Apache-2.0
// InternalTopicCreator: creates the repartition and changelog topics of streams groups on behalf of
// the member that sent a heartbeat, so that its ACLs and its mutation quota apply. The heartbeat does
// not wait; a later one reports a failure.
//
// Invariant: a shard has at most one request in flight for a group, and backs off after a failure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "protocol/create_topics.h"
#include "protocol/group_records.h"
#include "server/context.h"

namespace ottla::broker {

class InternalTopicCreator {
public:
    using Topics = std::vector<protocol::StreamsGroupTopologyValue::TopicInfo>;

    explicit InternalTopicCreator(const Services& services)
        : services_(services), running_(services.ports.runtime) {}

    /// Returns why the topics cannot be created, or nothing if no reason is known.
    std::string create(const server::Context& context,
                       const std::string& group,
                       const Topics& topics);
    Task<> close() { return running_.close(); }

private:
    struct Attempt {
        /// kNever while it is in flight.
        Instant retry_at;
        std::string failure;
    };

    Task<> send(std::string group, protocol::CreateTopicsRequest request, controller::Asker caller);

    const Services& services_;
    std::map<std::string, Attempt> attempts_;
    Instant next_cleanup_;
    Gate running_;
};

}  // namespace ottla::broker
