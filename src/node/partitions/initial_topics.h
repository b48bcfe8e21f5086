// SPDX-License-Identifier: Apache-2.0
// InitialTopics: creates the topics of ottla.create.topics that do not exist, at every start. The
// first attempt ends before the broker serves clients, so no client can create one of them with
// other settings. Topics that need more brokers than have registered are retried in the background.
#pragma once

#include <string_view>
#include <vector>

#include "base/background.h"
#include "protocol/create_topics.h"
#include "shard/services.h"

namespace ottla::node {

using InitialTopic = protocol::CreateTopicsRequest::CreatableTopic;

/// Entries of the form NAME[:PARTITIONS[:REPLICAS[:CLEANUP_POLICY]]], separated by ';'. A missing
/// or empty number is -1, the broker's default. invalid_config quotes the entry.
Result<std::vector<InitialTopic>> parse_initial_topics(std::string_view text);

class InitialTopics {
public:
    InitialTopics(const broker::Services& services, std::vector<InitialTopic> topics);

    /// Returns after the first attempt. Failures are logged.
    Task<> start();
    Task<> stop() { return background_.close(); }

private:
    Task<> create_pending(bool is_first);
    Task<> retry();

    Runtime& runtime_;
    Logger& log_;
    const broker::MetadataView& metadata_;
    broker::ControllerClient& controller_;
    std::vector<InitialTopic> pending_;
    Background background_{runtime_};
};

}  // namespace ottla::node
