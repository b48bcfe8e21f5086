// SPDX-License-Identifier: Apache-2.0
// AuditLog: the writer of a node's audit log, on shard 0. It gives every shard a queue, collects their
// events five times a second, seals them into the node's hash chain and hands them to the file or topic.
// While that fails, it stops collecting: the queues fill up and count what they drop, and no request
// waits. Without ottla.audit.file or ottla.audit.topic it does nothing.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "audit/queue.h"
#include "audit/sink.h"
#include "ottla/metrics.h"
#include "ottla/settings.h"
#include "server/frontend.h"

namespace ottla::broker {
class Produce;
}  // namespace ottla::broker

namespace ottla::node {

/// invalid_config for ottla.audit.* settings that cannot be honoured.
Status check_audit_settings(const Settings& settings);

class AuditLog {
public:
    /// Those of shard 0; after the shards are joined and before they run.
    AuditLog(server::Frontend& first, broker::Produce& produce);

    /// `directory`: a log directory that this node has locked. A node that cannot open its audit log
    /// does not start.
    Task<Status> start(std::string directory);
    /// After the last request, before the partitions close.
    Task<> stop();

private:
    Task<> write_loop();
    Task<> collect();
    void add_own_event(std::string_view members);
    void report(const Status& flushed);
    void log_head();

    server::Frontend& first_;
    broker::Produce& produce_;
    const std::string key_;
    std::deque<audit::Queue> queues_;  // by shard, and touched only there
    std::string destination_;          // for messages
    std::unique_ptr<audit::Sink> sink_;
    audit::Link head_;
    Gauge* pending_bytes_ = nullptr;
    uint64_t failures_ = 0;  // in a row
    Instant next_head_in_log_;
    bool stopping_ = false;
    Event stops_;
    Gate inside_;
};

}  // namespace ottla::node
