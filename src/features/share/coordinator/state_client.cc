// SPDX-License-Identifier: Apache-2.0
#include "features/share/coordinator/state_client.h"

#include "base/backoff.h"
#include "config/internal_topic_names.h"
#include "config/node_facts.h"
#include "features/share/coordinator/share_coordinators.h"
#include "protocol/delete_share_group_state.h"
#include "protocol/initialize_share_group_state.h"
#include "protocol/read_share_group_state.h"
#include "protocol/read_share_group_state_summary.h"
#include "protocol/write_share_group_state.h"
#include "shard/metadata_view.h"
#include "shard/topic_creator.h"

namespace ottla::share {

namespace {

constexpr Duration kCallTimeout = std::chrono::seconds(15);
constexpr Duration kRequestTimeout = std::chrono::seconds(10);
/// Partitions and state batches in one request.
constexpr size_t kMaxRoundSize = 2000;

struct RemoteCall {
    const StateRequest* request = nullptr;
    std::optional<Result<StoredState>> result;
};
using RemoteCalls = std::map<PartitionKey, RemoteCall>;

template <class Request>
Buffer encode_calls(const RemoteCalls& calls, int16_t version) {
    Request request;
    request.group_id = calls.begin()->second.request->key.group;
    for (const auto& [key, call] : calls) {
        if (request.topics.empty() || request.topics.back().topic_id != key.topic_id) {
            request.topics.emplace_back().topic_id = key.topic_id;
        }
        auto& one = request.topics.back().partitions.emplace_back();
        one.partition = key.index.value();
        copy_state(call.request->state, one);
    }
    protocol::Writer out{protocol::encoded_size(version, request)};
    protocol::encode(out, version, request);
    return out.finish().flatten();
}

template <class Response>
Status decode_results(const Buffer& body, int16_t version, RemoteCalls& calls) {
    Response response;
    protocol::Reader in(body);
    TRY_STATUS(protocol::decode(in, version, response));
    for (const auto& topic : response.results) {
        for (const auto& one : topic.partitions) {
            const auto call = calls.find({topic.topic_id, PartitionIndex{one.partition}});
            if (call == calls.end()) continue;
            if (one.error_code == 0) {
                call->second.result.emplace(state_from(one));
            } else {
                call->second.result.emplace(
                    fail(ErrorCode{one.error_code}, one.error_message.value_or("")));
            }
        }
    }
    return {};
}

struct WireFormat {
    protocol::ApiKey api;
    Buffer (*encode)(const RemoteCalls&, int16_t);
    Status (*decode)(const Buffer&, int16_t, RemoteCalls&);
};

template <class Request>
constexpr WireFormat kFormatOf{Request::kApiKey, encode_calls<Request>,
                               decode_results<typename Request::Response>};

/// By StateOperation.
constexpr WireFormat kFormats[] = {
    kFormatOf<protocol::InitializeShareGroupStateRequest>,
    kFormatOf<protocol::ReadShareGroupStateRequest>,
    kFormatOf<protocol::WriteShareGroupStateRequest>,
    kFormatOf<protocol::DeleteShareGroupStateRequest>,
    kFormatOf<protocol::ReadShareGroupStateSummaryRequest>,
};

std::vector<StateRequest> requests_for(StateOperation operation,
                                       const std::string& group,
                                       const std::vector<PartitionKey>& partitions) {
    std::vector<StateRequest> requests;
    requests.reserve(partitions.size());
    for (const PartitionKey& key : partitions) requests.push_back({operation, {group, key}, {}});
    return requests;
}

}  // namespace

/// The calls that share a request. The first one sends it.
struct StateClient::Round {
    explicit Round(Runtime& runtime) : done(runtime) {}
    RemoteCalls calls;
    size_t size = 0;
    bool was_sent = false;
    Status sent;
    Event done;
};

StateClient::StateClient(const broker::Services& services, ShareCoordinators& local)
    : Feature(services),
      services_(services),
      local_(local),
      links_(services),
      changed_(runtime()),
      inside_(runtime()) {}

void StateClient::on_metadata(const metadata::MetadataImage& /*image*/) {
    links_.abort_fenced();
    changed_.notify_all();
}

Task<> StateClient::resign() {
    is_stopping_ = true;
    changed_.notify_all();
    return links_.close();
}

bool StateClient::is_retriable(ErrorCode code, const PartitionKey& key) const {
    if (code == ErrorCode::unknown_topic_or_partition) {
        // The coordinator's metadata may be older than ours.
        const metadata::TopicPtr topic = services_.metadata.image().topic(key.topic_id);
        return topic && topic->partition(key.index) != nullptr;
    }
    return code == ErrorCode::not_coordinator || code == ErrorCode::coordinator_not_available ||
           code == ErrorCode::coordinator_load_in_progress;
}

Task<Result<StoredState>> StateClient::call(StateRequest request, Instant deadline) {
    const Gate::Pass inside = inside_.enter();
    std::string last_error;
    for (Backoff backoff(runtime(), kPeerBackoff); !is_stopping_;) {
        if (const auto location = local_.locate(request.key)) {
            auto calling = location->leader == services_.node.id
                               ? local_.serve(request)
                               : call_remote(location->leader, request);
            Result<StoredState> result = co_await std::move(calling);
            if (result || !is_retriable(result.error().code, request.key.partition))
                co_return result;
            last_error = result.error().detail;
        } else {
            last_error = "topic __share_group_state is being created";
            services_.topic_creator.create(std::string(broker::kShareStateTopic),
                                           "for a share group");
        }
        if (is_stopping_) break;
        if (runtime().now() >= deadline)
            co_return fail(ErrorCode::coordinator_not_available, last_error);
        co_await backoff.sleep_unless(changed_);
    }
    co_return fail(ErrorCode::coordinator_not_available, "the broker is stopping");
}

Task<Result<StoredState>> StateClient::call_remote(BrokerId coordinator,
                                                   const StateRequest& request) {
    const RoundKey key{coordinator, request.operation, request.key.group};
    std::shared_ptr<Round>& open = gathering_[key];
    const bool is_first =
        !open || open->size >= kMaxRoundSize || open->calls.contains(request.key.partition);
    if (is_first) open = std::make_shared<Round>(runtime());
    const std::shared_ptr<Round> round = open;
    RemoteCall& mine = round->calls[request.key.partition];
    mine.request = &request;
    round->size += 1 + request.state.ranges.size();
    if (is_first) {
        co_await runtime().yield();
        gathering_.erase(key);
        round->sent = co_await send(coordinator, *round);
        round->done.notify_all();
    } else {
        (void)co_await round->done.wait();
    }
    if (mine.result) co_return *std::move(mine.result);
    // The request may still arrive, after a repetition and the first acknowledgements, and undo those.
    // So it is left to the group coordinator, whose next attempt fences it with a higher state epoch.
    if (round->was_sent && request.operation == StateOperation::initialize) {
        co_return fail(ErrorCode::request_timed_out, "the share coordinator has not responded");
    }
    co_return fail(ErrorCode::coordinator_not_available,
                   round->sent ? "the coordinator's response lacks the partition"
                               : round->sent.error().detail);
}

Task<Status> StateClient::send(BrokerId coordinator, Round& round) {
    const WireFormat& format =
        kFormats[std::to_underlying(round.calls.begin()->second.request->operation)];
    const Instant deadline = runtime().now() + kRequestTimeout;
    CO_TRY(client::Connection* const connection, co_await links_.to(coordinator, deadline));
    CO_TRY(const int16_t version, connection->version_of(format.api));
    round.was_sent = true;
    auto calling = connection->call_encoded(format.api, version,
                                            format.encode(round.calls, version), deadline);
    CO_TRY(const Buffer body, co_await std::move(calling));
    co_return format.decode(body, version, round.calls);
}

Task<StateClient::Results> StateClient::call_all(std::vector<StateRequest> requests) {
    Results results;
    std::vector<Task<Result<StoredState>>> calls;
    for (StateRequest& request : requests) {
        results.push_back({.partition = request.key.partition});
        calls.push_back(call(std::move(request), runtime().now() + kCallTimeout));
    }
    const auto states = co_await when_all(runtime(), std::move(calls));
    for (size_t i = 0; i < states.size(); ++i) {
        broker::ShareStateResult& result = results[i];
        if (states[i]) {
            result.state_epoch = states[i]->state_epoch;
            result.leader_epoch = states[i]->leader_epoch;
            result.start_offset = states[i]->start;
            result.delivery_complete_count = states[i]->complete_count;
            result.log_epoch = states[i]->log_epoch;
        } else {
            result.error = states[i].error().code;
            result.message = states[i].error().detail;
        }
    }
    co_return results;
}

Task<StateClient::Results> StateClient::initialize(std::string group,
                                                   std::vector<broker::ShareStateInit> partitions) {
    std::vector<StateRequest> requests;
    requests.reserve(partitions.size());
    for (const auto& [key, state_epoch, start] : partitions) {
        requests.push_back({StateOperation::initialize,
                            {group, key},
                            {.state_epoch = state_epoch, .start = start}});
    }
    return call_all(std::move(requests));
}

Task<StateClient::Results> StateClient::remove(std::string group,
                                               std::vector<PartitionKey> partitions) {
    return call_all(requests_for(StateOperation::remove, group, partitions));
}

Task<StateClient::Results> StateClient::read_summary(std::string group,
                                                     std::vector<PartitionKey> partitions) {
    return call_all(requests_for(StateOperation::read_summary, group, partitions));
}

}  // namespace ottla::share
