// SPDX-License-Identifier: Apache-2.0
#include "features/groups/handlers/coordinator_call.h"

#include "base/uuid.h"
#include "config/internal_topic_names.h"
#include "coordinator/java_string.h"

namespace ottla::server {

Result<CoordinatorPlace> coordinator_of(const GroupContext& context, std::string_view group) {
    const metadata::TopicPtr topic = context.image().topic(broker::kGroupTopic);
    if (!topic)
        return fail(ErrorCode::not_coordinator, "topic __consumer_offsets does not exist yet");
    const auto partitions = static_cast<int32_t>(topic->partitions.size());
    const broker::PartitionKey key{topic->id, coordinator::partition_of(group, partitions)};
    return CoordinatorPlace{context.router().owner_of(key), key};
}

coordinator::Asker joining_client(const GroupContext& context) {
    const uint64_t high = context.runtime().random();
    const uint64_t low = context.runtime().random();
    return {std::string(context.client_id()), "/" + context.session.peer.host, context.version(),
            make_uuid(high, low), context.session.identity};
}

Task<Result<coordinator::Answer>> call_coordinator(GroupContext context,
                                                   std::string group,
                                                   broker::MachineCall call) {
    CO_TRY(const CoordinatorPlace place, coordinator_of(context, group));
    const coordinator::Ticket ticket{context.router().next_ticket()};
    auto work = [key = place.key, ticket,
                 held = std::move(call)](broker::GroupCoordinators& there) mutable {
        return there.ask_any(key, ticket, std::move(held));
    };
    auto asking = context.on(place.owner, std::move(work));
    LetGo client(context, place, ticket);
    Result<coordinator::Answer> answer = co_await std::move(asking);
    co_await client.answered();
    if (!answer) answer.error().code = coordinator::coordinator_error(answer.error().code);
    co_return answer;
}

LetGo::LetGo(GroupContext context, CoordinatorPlace place, coordinator::Ticket ticket)
    : context_(context), place_(place), ticket_(ticket), changed_(context.runtime()) {
    context.runtime().spawn(watch());
}

Task<> LetGo::watch() {
    if (context_.session.is_gone) {
        co_await context_.runtime().yield();  // The question goes first.
    } else {
        auto gone = context_.session.gone.wait();
        auto answered = changed_.wait();
        (void)co_await when_any(gone, answered);
    }
    if (!is_answered_) co_await forget();
    is_watching_ = false;
    changed_.notify_all();
}

Task<> LetGo::forget() {
    auto work = [key = place_.key, ticket = ticket_](broker::GroupCoordinators& there) {
        return broker::forget_request(there, key, ticket);
    };
    auto forgetting = context_.on(place_.owner, std::move(work));
    (void)co_await std::move(forgetting);
}

Task<> LetGo::answered() {
    is_answered_ = true;
    changed_.notify_all();
    while (is_watching_) (void)co_await changed_.wait();
}

}  // namespace ottla::server
