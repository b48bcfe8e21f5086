// SPDX-License-Identifier: Apache-2.0
// AuditTopic: the audit log as records in partition 0 of a topic, a line each, keyed by the node's id.
// They are appended here if this node leads the partition, else sent to its leader as this node;
// acks=all, at least once.
//
// Lines are saved in a local outbox file before they are sent. Its first line is the last one known to
// be delivered, the rest are pending. So the chain goes on after a restart without reading the topic,
// and no sequence number is ever sent with two different contents.
#pragma once

#include <string>

#include "audit/sink.h"
#include "client/connections.h"
#include "features/produce/produce.h"
#include "shard/services.h"

namespace ottla::node {

class AuditTopic final : public audit::Sink {
public:
    AuditTopic(const broker::Services& services,
               broker::Produce& produce,
               std::string topic,
               std::string outbox);

    Task<Result<audit::Resumed>> open() override;
    Task<Status> flush() override;
    Task<Status> close() override;

private:
    Task<Status> save_outbox();
    Task<Status> deliver_pending();
    Result<Buffer> make_batch(std::string_view lines);
    Task<Status> append(Buffer batch);
    Task<Status> append_here(broker::PartitionKey key, Buffer batch);
    Task<Status> append_at(BrokerId leader, Buffer batch);

    Runtime& runtime_;
    FileSystem& files_;
    const broker::NodeFacts& node_;
    Codecs& codecs_;
    broker::ShardRouter& router_;
    const broker::MetadataView& metadata_;
    broker::TopicCreator& topic_creator_;
    broker::Produce& produce_;
    const std::string topic_;
    const std::string outbox_;
    client::Connections connections_;
    std::string last_delivered_ = "\n";
    size_t saved_bytes_ = 0;  // of the pending ones
};

}  // namespace ottla::node
