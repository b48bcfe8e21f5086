// SPDX-License-Identifier: Apache-2.0
// ControllerOffice: what the controller listener asks of its own process (node/node.h is it). Everything is called
// on the control shard, where that listener is. On other listeners there is none.
#pragma once

#include "peers/controller_channel.h"

namespace ottla::server {

class ControllerOffice : public peers::QuorumView {
public:
    /// What other controllers ask the metadata log itself (raft::RaftDriver::answer).
    virtual Task<Result<Buffer>> answer_quorum(protocol::ApiKey key,
                                               int16_t version,
                                               Buffer body,
                                               std::string listener) = 0;
    /// A connection has ended on which heartbeats of that incarnation came, made at `connected`.
    virtual void heartbeats_lost(BrokerId broker, BrokerEpoch epoch, Instant connected) = 0;

protected:
    ~ControllerOffice() = default;
};

}  // namespace ottla::server
