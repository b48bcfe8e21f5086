// SPDX-License-Identifier: Apache-2.0
// TopicCreator: creates topics that a client named and nobody had created, and the internal topics, with
// the broker's defaults (config/internal_topics.h). Failures are logged.
//
// Invariant: a shard has at most one request for a name in flight.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ottla/sync.h"
#include "shard/services.h"

namespace ottla::broker {

class TopicCreator {
public:
    /// `background`: closed when the shard stops.
    TopicCreator(const Services& services, Gate& background);

    /// Does not wait for the topic. `cause` completes the log line that reports the creation.
    void create(const std::string& topic, std::string cause);
    /// Returns when none of these topics is being created. A creation that takes more than a few seconds is
    /// not waited for.
    Task<Status> wait_for(std::vector<std::string> topics);
    /// The broker is stopping: creations that wait for more brokers end.
    void cancel() { is_cancelled_ = true; }

private:
    Task<> run(std::string topic, std::string cause);

    Runtime& runtime_;
    const NodeFacts& node_;
    Logger& log_;
    const MetadataView& metadata_;
    ControllerClient& controller_;
    Gate& background_;
    /// With the time when each began.
    std::map<std::string, Instant> in_flight_;
    Event finished_{runtime_};
    bool is_cancelled_ = false;
};

}  // namespace ottla::broker
