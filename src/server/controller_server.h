// SPDX-License-Identifier: Apache-2.0
// ControllerServer: the controller listeners of a node and their connections. It belongs to the control shard,
// and shares no thread, memory budget or connection slot with the broker's clients. Stop it before it is
// destroyed.
#pragma once

#include <string>
#include <vector>

#include "server/server.h"

namespace ottla::server {

class ControllerServer final : private broker::SettingsWatcher {
public:
    /// `control`: the front end of the control shard, before the shards run.
    ControllerServer(Frontend& control, ControllerOffice& controller);

    /// Accepts at once, because other nodes may need this node's vote before it serves any client.
    Task<Result<std::vector<BoundListener>>> serve(std::vector<broker::ListenerConfig> listeners);
    Task<Status> stop();
    /// Those whose OAUTHBEARER logins wait for the issuer's keys.
    [[nodiscard]] std::vector<std::string> listeners_without_keys() const;

private:
    void settings_changed(const Settings& settings) override { quota_.configure(settings); }

    ConnectionQuota quota_;
    broker::ConnectionMemory memory_;
    ShardServer server_;
};

}  // namespace ottla::server
