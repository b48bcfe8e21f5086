// SPDX-License-Identifier: Apache-2.0
#include "features/share/coordinator/share_coordinators.h"

#include "base/interval.h"
#include "base/settings/share_delivery.h"
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "coordinator/errors.h"
#include "coordinator/java_string.h"
#include "features/share/state/share_states.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::share {

using coordinator::Ticket;
using coordinator::Turn;

ShareCoordinators::ShareCoordinators(const broker::Services& services)
    : Coordinators(services, broker::kShareStateTopic), services_(services) {}

std::unique_ptr<coordinator::Machine> ShareCoordinators::make_machine() {
    return std::make_unique<ShareStates>(
        services_.node.settings.number(setting::kShareCoordinatorSnapshotUpdateRecordsPerSnapshot));
}

Duration ShareCoordinators::commit_timeout() const {
    return interval_of(services_.node.settings.number(setting::kShareCoordinatorWriteTimeoutMs));
}

int64_t ShareCoordinators::codec_id() const {
    constexpr std::string_view kCodec = "share.coordinator.state.topic.compression.codec";
    return services_.node.settings.number(NumberKey(kCodec));
}

std::optional<ShareCoordinators::Location> ShareCoordinators::locate(const ShareKey& key) const {
    const metadata::TopicPtr topic = services_.metadata.image().topic(broker::kShareStateTopic);
    if (!topic) return std::nullopt;
    const PartitionIndex index = coordinator::partition_of(
        coordinator_key(key), static_cast<int32_t>(topic->partitions.size()));
    const metadata::Partition* const partition = topic->partition(index);
    return Location{{topic->id, index}, partition == nullptr ? kNoBroker : partition->leader};
}

Task<Result<StoredState>> ShareCoordinators::serve(StateRequest request) {
    const std::optional<Location> location = locate(request.key);
    if (!location)
        co_return fail(ErrorCode::not_coordinator, "topic __share_group_state does not exist yet");
    auto work = [&](ShareCoordinators& there) {
        return there.serve_here(location->partition, request);
    };
    auto result = co_await on(router().owner_of(location->partition), work);
    if (result) co_return *std::move(result);
    co_return fail(coordinator::coordinator_error(result.error().code), result.error().detail);
}

Task<Result<Result<StoredState>>> ShareCoordinators::serve_here(PartitionKey partition,
                                                                const StateRequest& request) {
    auto decide = [this, &request](ShareStates& states, Ticket ticket, Turn step) {
        states.serve(ticket, request, services_.metadata.image(), step);
    };
    return ask_machine<ShareStates, Result<StoredState>>(partition, Ticket{router().next_ticket()},
                                                         decide);
}

Task<> ShareCoordinators::prune_periodically(One& one) {
    const Gate::Pass inside = one.helpers.enter();
    const Duration interval =
        interval_of(services_.node.settings.number(setting::kOttlaShareStatePruneIntervalMs));
    while (!one.helpers.is_closed()) {
        auto resigned = one.resigned.wait();
        (void)co_await with_deadline(runtime(), resigned, runtime().now() + interval);
        // After a failure, the next round continues the work.
        if (one.state.is_serving()) (void)co_await prune(one);
    }
}

Task<Status> ShareCoordinators::prune(One& one) {
    auto maintain = [this, &one](Ticket ticket, Turn step) {
        static_cast<ShareStates&>(*one.machine).maintain(ticket, services_.metadata.image(), step);
    };
    ShareStates::Maintained result;
    while (!result.is_done) {
        co_await runtime().yield();
        auto maintaining =
            one.state.ask<ShareStates::Maintained>(Ticket{router().next_ticket()}, maintain);
        CO_TRY(result, co_await std::move(maintaining));
    }
    replication::Partition* const partition = services_.partitions.find(one.key);
    if (partition == nullptr || result.first_needed <= one.log.log_start()) co_return Status();
    CO_TRY_STATUS(co_await partition->delete_records(result.first_needed,
                                                     runtime().now() + commit_timeout()));
    co_return Status();
}

}  // namespace ottla::share
