// SPDX-License-Identifier: Apache-2.0
#include "features/administration/administration.h"

#include "features/administration/apis.h"
#include "server/api_row.h"

namespace ottla::server {

namespace {

// Every client sends these, so they are apart from the rows of apis.cc, which is not optimized.
constexpr ApiHandler kDiscoveryApis[] = {
    // Alone: behind a produce that waits for a dead follower its answer would be out of date when it is sent.
    row<handle_metadata>(
        0,
        13,
        Flow::alone,
        kHandlerChecks<security::Operation::describe, security::ResourceType::topic>),
    row<handle_find_coordinator>(
        0,
        6,
        Flow::pipelined,
        kHandlerChecks<security::Operation::describe, security::ResourceType::any>),
};

}  // namespace

}  // namespace ottla::server

namespace ottla::broker {

Administration::Administration(const Services& services,
                               server::Frontend& frontend,
                               const ReplicaStatus& replicas,
                               ConsoleCallServer& console,
                               HealthReporter& health,
                               const NodeView& node)
    : Feature(services),
      services_(services),
      metadata_(services.metadata),
      partitions_(services.partitions),
      store_(services.store),
      log_moves_(services.log_moves),
      replicas_(replicas),
      console_(console),
      health_(health),
      node_(node) {
    frontend.add_apis(*this, server::kDiscoveryApis);
    frontend.add_apis(*this, server::administration_apis());
    frontend.add_apis(*this, server::controller_apis());
}

}  // namespace ottla::broker
