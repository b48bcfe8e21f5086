// SPDX-License-Identifier: Apache-2.0
// ottla client list: who loads the cluster, busiest first. It needs no admin listener: each broker
// reports its clients over the Kafka protocol, under the caller's ACLs.
#pragma once

#include "app/common/arguments.h"

namespace ottla::app {

int client_command(Arguments arguments);

}  // namespace ottla::app
