// SPDX-License-Identifier: Apache-2.0
// ExternalRegistry: whether Confluent's registry or Karapace still runs on `_schemas`. They elect their writer through the
// group `schema-registry`. While it has members, the leader of the topic takes their records and writes none of its own;
// otherwise it does the reverse. Both follow one value on shard 0, so the two do not write at the same time.
#pragma once

#include <optional>

#include "contracts/group_report.h"
#include "shard/broker_links.h"
#include "shard/shard_router.h"

namespace ottla::registry {

class ExternalRegistry final : public broker::Sharded {
public:
    ExternalRegistry(const broker::Services& services, broker::GroupReporter& groups)
        : Sharded(services.router),
          services_(services),
          groups_(groups),
          links_(services),
          lock_(runtime(), 1) {}

    /// On any shard. While the group's coordinator does not tell, it is what was last known, at first false.
    Task<bool> is_running();
    Task<> close() { return links_.close(); }

private:
    Task<bool> refresh();
    Task<std::optional<bool>> has_members();

    const broker::Services& services_;
    broker::GroupReporter& groups_;
    broker::BrokerLinks links_;
    Budget lock_;
    bool is_running_ = false;
    std::optional<Instant> known_until_;
};

}  // namespace ottla::registry
