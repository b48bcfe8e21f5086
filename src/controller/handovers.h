// SPDX-License-Identifier: Apache-2.0
// Handovers: how a leader that has not failed gives up a partition without losing what it has acknowledged by itself
// (docs/adr/0280). change_partition requests one for every planned move, and the leader's heartbeats drive it:
//
//   announce   the response lists the partition. From then on acks=1 waits for the high watermark
//              (replication/handover_holds.h)
//   elect      a heartbeat reports that the successor has everything that was acknowledged before
//   time out   an optional move is dropped. A mandatory one goes on, and counts as a failure
//
// A stopping broker hands over its place in each ISR in the same way. That waits only if a slow replica must take it.
// A leader that sends no heartbeats is fenced as any other, which ends its handovers.
//
// Invariant: a leader that serves is replaced only by a replica that it has reported for the current announcement, unless
// the handover has timed out or the leader does not take part in handovers.
// pure
#pragma once

#include <chrono>

#include "controller/decision.h"
#include "controller/elections.h"
#include "protocol/broker_heartbeat.h"

namespace ottla::controller {

/// A slow replica needs several writes to learn of its new leader and to catch up.
inline constexpr Duration kMaxWaitForSlowReplicas = std::chrono::seconds(12);

/// Takes every handover of the heartbeat's broker one step further, and lists the announced ones in the response.
/// A broker that wants to shut down has one for each ISR that it is in. `view` has sessions.
void advance_handovers(const ElectionView& view,
                       const HandoverTable& table,
                       const protocol::BrokerHeartbeatRequest& request,
                       Decision<protocol::BrokerHeartbeatResponse>& decision);

}  // namespace ottla::controller
