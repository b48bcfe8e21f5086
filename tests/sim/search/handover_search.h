// SPDX-License-Identifier: Apache-2.0
// The exhaustive search of a planned change of leader (invariant 17). Broker 1 leads one partition with three replicas. The
// controller, the ReplicaSet and the HandoverHolds decide with their real code. Modelled here are only their surroundings:
//
//   actions    a requested election, a reassignment that removes the leader, a full disk, a shutdown; at most two
//   records    at most two. One that is appended without a hold is promised: acknowledged with acks=1, or taken with acks=0
//   followers  copy a record at any time, until another broker is elected
//   metadata   the leader applies the controller's image at any time, or never
//   heartbeats a request is decided, and its response arrives, at any later time
//   faults     at most two: the leader gives up on a heartbeat, which can still arrive; time passes beyond a deadline; another
//              controller takes over, also one that knows no handovers, while the response of the old one is on its way
//
// In every state, the next leader has every promised record unless a mandatory handover has timed out. A leader without
// a handover acknowledges again after one heartbeat and the current metadata.
#pragma once

#include "ottla/test_faults.h"

namespace ottla::search {

/// Prints the shortest run that breaks an invariant, if there is one.
bool handovers_hold(TestFaults bugs);

}  // namespace ottla::search
