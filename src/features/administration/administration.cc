// SPDX-License-Identifier: Apache-2.0
#include "features/administration/administration.h"

#include "features/administration/apis.h"

namespace ottla::broker {

Administration::Administration(const Services& services,
                               server::Frontend& frontend,
                               const ReplicaStatus& replicas,
                               ConsoleCallServer& console)
    : Feature(services),
      metadata_(services.metadata),
      partitions_(services.partitions),
      store_(services.store),
      log_moves_(services.log_moves),
      replicas_(replicas),
      console_(console) {
    frontend.add_apis(*this, server::administration_apis());
    frontend.add_apis(*this, server::controller_apis());
}

}  // namespace ottla::broker
