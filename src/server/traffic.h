// SPDX-License-Identifier: Apache-2.0
// Traffic: what one shard's connections count for /metrics: how long each API takes, how many bytes it brings and
// takes away, and who is connected. A request's time is that of its handler, with what it waits for (records of a
// long poll, members of a group); neither its place in the queue nor the client's reading is in it.
#pragma once

#include <vector>

#include "ottla/metrics.h"
#include "server/api_table.h"

namespace ottla::server {

class Traffic {
public:
    /// Once for a shard and each of the two tables: clients' and controllers' connections are told apart.
    Traffic(Metrics& metrics, const ApiTable& apis, bool is_controller_listener);
    Traffic(const Traffic&) = delete;
    Traffic& operator=(const Traffic&) = delete;

    void answered(const ApiHandler& api, Duration took, size_t asked_bytes, size_t answered_bytes);
    /// A connection that moves between shards is neither opened nor closed.
    void connected(bool has_moved) {
        connections_->add(1);
        if (!has_moved) opened_->add();
    }
    void disconnected(bool is_moving) {
        connections_->add(-1);
        if (!is_moving) closed_->add();
    }

private:
    struct Row {
        Histogram* times;
        Counter* received;
        Counter* sent;
    };
    std::vector<Row> by_key_;  // `times` is null for what is not answered here
    Gauge* connections_;
    Counter* opened_;
    Counter* closed_;
};

}  // namespace ottla::server
