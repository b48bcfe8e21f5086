// SPDX-License-Identifier: Apache-2.0
// Reconciliation: the next step of one member from what it reads to what it should read (KIP-848).
//
//   stable ----- target changed ----> unrevoked   it reads what is no longer its own, and keeps its epoch
//     ^  ^                               |
//     |  +--- it stopped reading that ---+---> unreleased   others still read what it should get: it has the
//     +------------------ they stopped ------------+        new epoch and whatever is free
//
// Partitions that it gives up stay its own until a heartbeat says that it reads them no more.
// pure
#pragma once

#include <optional>
#include <set>

#include "features/groups/consumer/consumer_group.h"

namespace ottla::coordinator {

struct Target {
    int32_t epoch = 0;
    Assignment partitions;
};

struct ReconciliationInput {
    const ConsumerGroup& group;
    const Target& target;
    /// The topics that the member subscribes to: of others it keeps nothing, whatever the target says.
    const std::set<Uuid>& subscribed;
    bool subscription_changed = false;
    /// What it says that it reads; nothing when it did not say.
    const std::optional<Assignment>& reads;
};

/// The member afterwards; unchanged when it can only wait. Errors: fenced_member_epoch for a state that a
/// later version left.
Result<ConsumerMember> reconcile(const ConsumerMember& member, const ReconciliationInput& input);

}  // namespace ottla::coordinator
