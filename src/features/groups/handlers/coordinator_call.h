// SPDX-License-Identifier: Apache-2.0
// How a handler asks the coordinator of a group: find its partition, go to the shard that owns it, ask
// the machine, and let go when the client does.
#pragma once

#include <string>

#include "features/groups/group_coordinators.h"
#include "features/groups/group_requests.h"
#include "features/groups/handlers/apis.h"

namespace ottla::server {

struct CoordinatorPlace {
    ShardIndex owner;
    broker::PartitionKey key;
};

/// not_coordinator while there is no `__consumer_offsets`: clients ask FindCoordinator, which makes it.
Result<CoordinatorPlace> coordinator_of(const GroupContext& context, std::string_view group);
/// What a group remembers of this client. Draws a fresh id.
coordinator::Asker joining_client(const GroupContext& context);

/// Ends a parked request when its client is gone; lives in the frame that waits for the answer. What
/// watches refers to it and is a root of its own, so it touches nothing here when it is destroyed.
class LetGo {
public:
    LetGo(GroupContext context, CoordinatorPlace place, coordinator::Ticket ticket);
    /// The answer is here; returns when nothing refers to this object any more.
    Task<> answered();

private:
    Task<> watch();
    Task<> forget();

    GroupContext context_;
    CoordinatorPlace place_;
    coordinator::Ticket ticket_;
    bool is_answered_ = false;
    bool is_watching_ = true;
    Event changed_;
};

Task<Result<coordinator::Answer>> call_coordinator(GroupContext context,
                                                   std::string group,
                                                   broker::MachineCall call);

/// `decide(Groups&, Ticket, Turn)` at the coordinator of `group`.
template <class Response, class Decide>
Task<Result<Response>> ask_group(GroupContext context, std::string group, Decide decide) {
    return broker::response_as<Response>(
        call_coordinator(context, std::move(group),
                         broker::machine_call<coordinator::HostedGroups>(std::move(decide))));
}

}  // namespace ottla::server
