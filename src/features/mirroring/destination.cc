// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/destination.h"

#include <fmt/format.h>

#include "base/time_slice.h"
#include "base/uuid.h"
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "coordinator/java_string.h"
#include "metadata/extensions.h"
#include "shard/controller_client.h"
#include "shard/topic_creator.h"
#include "web/forwarded_calls.h"

namespace ottla::mirroring {

BrokerId syncing_broker(const MetadataImage& image) {
    for (const auto& [id, broker] : image.brokers) {
        if (!broker->fenced && !broker->in_controlled_shutdown) return id;
    }
    return kNoBroker;
}

std::string entry_name(const PartitionKey& key) {
    return fmt::format("{}/{}", to_string(key.topic_id), key.index.value());
}

Task<Result<std::map<std::string, Error>>> Destination::change(const Definition& mirror,
                                                               Operation operation,
                                                               Items items) {
    const MirrorChange wanted{mirror.name, mirror.text(key::kId), operation, std::move(items)};
    CO_TRY(const auto response, co_await services_.controller.send(wanted.to_request()));
    if (response.responses.size() != wanted.items.size() + 1)
        co_return fail(ErrorCode::malformed,
                       "the controller's response does not match the request");
    std::map<std::string, Error> errors;
    for (const auto& one : response.responses) {
        if (one.error_code == 0) continue;
        Error error{ErrorCode{one.error_code}, one.error_message.value_or("")};
        if (&one == response.responses.data()) co_return std::unexpected(std::move(error));
        errors.emplace(one.resource_name, std::move(error));
    }
    co_return errors;
}

Task<Result<Buffer>> Destination::call(broker::BrokerLinks& links,
                                       BrokerId broker,
                                       std::string_view name,
                                       Buffer params,
                                       Duration timeout) {
    broker::ConsoleCall request;
    request.name = name;
    request.params = std::move(params);
    if (broker != services_.node.id)
        co_return co_await web::forward_call(links, broker, std::move(request), now() + timeout);
    const broker::ConsoleResult result = co_await self_.serve_forwarded(std::move(request));
    if (result.code != 0) co_return fail(ErrorCode{result.code}, std::string(result.body.text()));
    co_return result.body;
}

int8_t Destination::request_version() const {
    return metadata::first_node_below(image(), kCompleteGroupsLevel) == kNoBroker ? 1 : 0;
}

Task<Survey> Destination::survey(std::string mirror, Duration timeout) {
    const Instant began = now();
    const Buffer request =
        encode_message(SurveyRequest{std::move(mirror), image().end}, began, request_version());
    std::vector<Task<Result<Buffer>>> calls;
    for (const metadata::Broker* const broker : image().live_brokers())
        calls.push_back(call(surveys_, broker->id, kSurveyCall, request, timeout));
    const auto responses = co_await when_all(runtime(), std::move(calls));
    Survey survey;
    TimeSlice slice(runtime());
    for (const Result<Buffer>& response : responses) {
        auto statuses =
            decode_message<std::vector<PartitionStatus>>(response.value_or(Buffer()), began);
        if (!statuses) continue;
        for (PartitionStatus& status : *statuses) {
            PartitionStatus& known = survey[status.key];
            if (known.epoch <= status.epoch) known = std::move(status);
            if (slice.is_over()) co_await slice.yield();
        }
    }
    co_return survey;
}

Task<Status> Destination::check_configured(std::string mirror) {
    std::vector<Task<Result<Buffer>>> calls;
    for (const metadata::Broker* const broker : image().live_brokers())
        calls.push_back(call(surveys_, broker->id, kConfiguredCall,
                             Buffer::copy_of(std::string_view(mirror)), std::chrono::seconds(3)));
    const auto responses = co_await when_all(runtime(), std::move(calls));
    for (const Result<Buffer>& response : responses) CO_TRY_STATUS(response);
    co_return Status();
}

Task<Result<std::vector<CommitResult>>> Destination::call_coordinator(BrokerId coordinator,
                                                                      std::string_view name,
                                                                      CommitRequest request,
                                                                      Duration timeout) {
    if (name == kCommitCall && syncing_broker(image()) != services_.node.id)
        co_return fail(ErrorCode::not_coordinator, "another broker has taken over the mirror");
    if (coordinator == kNoBroker)
        co_return fail(ErrorCode::coordinator_not_available,
                       "its coordinator here is not available");
    request.metadata_end = image().end;
    request.sequence = ++sequence_;
    const size_t count = request.groups.size();
    Buffer params = encode_message(std::move(request), now(), request_version());
    CO_TRY(const Buffer response,
           co_await call(commits_, coordinator, name, std::move(params), timeout));
    CO_TRY(auto results, decode_message<std::vector<CommitResult>>(response, now()));
    if (results.size() != count)
        co_return fail(ErrorCode::malformed,
                       "the coordinator's response does not match the request");
    co_return results;
}

Task<std::map<std::string, CommitResult>> Destination::commit(
    std::string mirror, std::vector<broker::MirroredGroup> groups) {
    return call_coordinators(kCommitCall, std::move(mirror), std::move(groups),
                             std::chrono::seconds(15));
}

Task<std::map<std::string, CommitResult>> Destination::read_offsets(
    std::string mirror, std::vector<broker::MirroredGroup> groups, Duration timeout) {
    if (image().topic(broker::kGroupTopic))
        co_return co_await call_coordinators(kReadOffsetsCall, std::move(mirror), std::move(groups),
                                             timeout);
    std::map<std::string, CommitResult> none;
    for (const broker::MirroredGroup& group : groups) none.try_emplace(group.id);
    co_return none;
}

Task<std::map<std::string, CommitResult>> Destination::raise_offsets(
    std::string mirror, std::vector<broker::MirroredGroup> groups) {
    return call_coordinators(kRaiseOffsetsCall, std::move(mirror), std::move(groups),
                             std::chrono::seconds(5));
}

Task<std::map<std::string, CommitResult>> Destination::call_coordinators(
    std::string_view name,
    std::string mirror,
    std::vector<broker::MirroredGroup> groups,
    Duration timeout) {
    constexpr size_t kGroupsPerRequest = 200;
    const std::vector<std::string> needed{std::string(broker::kGroupTopic)};
    if (!groups.empty() && !image().topic(needed.front())) {
        services_.topic_creator.create(needed.front(), "for the offsets of mirror " + mirror);
        (void)co_await services_.topic_creator.wait_for(needed);
    }
    const metadata::TopicPtr topic = image().topic(needed.front());
    std::map<BrokerId, std::vector<CommitRequest>> requests;
    for (broker::MirroredGroup& group : groups) {
        const metadata::Partition* const partition =
            topic ? topic->partition(coordinator::partition_of(
                        group.id, static_cast<int32_t>(topic->partitions.size())))
                  : nullptr;
        auto& own = requests[partition != nullptr ? partition->leader : kNoBroker];
        if (own.empty() || own.back().groups.size() == kGroupsPerRequest) own.push_back({mirror});
        own.back().groups.push_back(std::move(group));
    }
    std::vector<Task<std::map<std::string, CommitResult>>> calls;
    calls.reserve(requests.size());
    for (auto& [coordinator, own] : requests)
        calls.push_back(call_in_order(coordinator, name, std::move(own), timeout));
    auto responses = co_await when_all(runtime(), std::move(calls));
    std::map<std::string, CommitResult> results;
    for (auto& some : responses) results.merge(some);
    co_return results;
}

Task<std::map<std::string, CommitResult>> Destination::call_in_order(
    BrokerId coordinator,
    std::string_view name,
    std::vector<CommitRequest> requests,
    Duration timeout) {
    std::map<std::string, CommitResult> results;
    Result<std::vector<CommitResult>> sent = std::vector<CommitResult>();
    for (const CommitRequest& request : requests) {
        if (sent) sent = co_await call_coordinator(coordinator, name, request, timeout);
        for (size_t i = 0; i < request.groups.size(); ++i)
            results[request.groups[i].id] =
                sent ? std::move((*sent)[i])
                     : CommitResult{
                           .error = "the request to its coordinator failed: " + sent.error().detail,
                           .is_unsupported = sent.error().code == ErrorCode::unsupported_version};
    }
    co_return results;
}

void Destination::abort_fenced() {
    surveys_.abort_fenced();
    commits_.abort_fenced();
}

Task<> Destination::close() {
    co_await surveys_.close();
    co_await commits_.close();
}

}  // namespace ottla::mirroring
