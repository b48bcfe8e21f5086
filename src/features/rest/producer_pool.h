// SPDX-License-Identifier: Apache-2.0
// ProducerPool: the idempotent producers of a shard. Each id costs memory in every partition that it writes to, so requests
// reuse them, and there are only as many as concurrent requests. A new id may need the controller, which no request waits
// long for.
#pragma once

#include <optional>
#include <vector>

#include "base/background.h"
#include "client/sequencer.h"
#include "features/rest/leaders.h"

namespace ottla::rest {

class ProducerPool {
public:
    ProducerPool(server::Frontend& frontend, Leaders& leaders, Background& background)
        : frontend_(frontend),
          leaders_(leaders),
          background_(background),
          refilled_(frontend.runtime()) {}

    /// The producer has no id if none is available in time. `user` may write to a topic.
    Task<client::Sequencer> take(broker::ConsoleCall user);
    void release(client::Sequencer producer);

private:
    Task<> refill(broker::ConsoleCall user);

    server::Frontend& frontend_;
    Leaders& leaders_;
    Background& background_;
    std::vector<client::Sequencer> idle_;
    size_t waiting_ = 0;
    /// Set while `refill` runs: until when it is worth waiting for.
    std::optional<Instant> refill_deadline_;
    Event refilled_;
};

}  // namespace ottla::rest
