// SPDX-License-Identifier: Apache-2.0
#include "features/transactions/transaction_peers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/settings/requests.h"
#include "config/node_facts.h"
#include "config/peer_options.h"
#include "protocol/add_partitions_to_txn.h"
#include "protocol/write_txn_markers.h"
#include "shard/metadata_view.h"

namespace ottla::broker {

using coordinator::AddAsk;
using coordinator::TransactionAnswer;
using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

namespace {

constexpr Duration kWatchInterval = std::chrono::milliseconds(250);

using Transaction = AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
using Marker = WriteTxnMarkersRequest::WritableTxnMarker;

client::ConnectionOptions options_for(const Services& services) {
    return peer_options(services.node.to_brokers, services.node.settings);
}

Transaction to_wire(const AddAsk& ask) {
    Transaction one;
    one.transactional_id = ask.id;
    one.producer_id = ask.producer.id.value();
    one.producer_epoch = ask.producer.epoch.value();
    one.verify_only = ask.verifies;
    for (const auto& [topic, partitions] : ask.partitions) {
        one.topics.push_back({topic, {partitions.begin(), partitions.end()}});
    }
    return one;
}

TransactionAnswer answer_of(const AddPartitionsToTxnResponse& response, const std::string& id) {
    TransactionAnswer answer;
    answer.error = ErrorCode{response.error_code};
    if (answer.error != ErrorCode::none) return answer;
    using Result = AddPartitionsToTxnResponse::AddPartitionsToTxnResult;
    const auto result =
        std::ranges::find(response.results_by_transaction, id, &Result::transactional_id);
    if (result == response.results_by_transaction.end()) {
        return {.error = ErrorCode::not_coordinator};
    }
    for (const auto& topic : result->topic_results) {
        for (const auto& one : topic.results_by_partition) {
            const ErrorCode code{one.partition_error_code};
            if (code == ErrorCode::transaction_abortable) {
                answer.missing[topic.name].insert(one.partition_index);
            } else if (code != ErrorCode::none) {
                answer.error = code;
            }
        }
    }
    // That broker knows the metadata by an older image; it will not be long.
    const bool is_behind = answer.error == ErrorCode::unknown_topic_or_partition ||
                           answer.error == ErrorCode::operation_not_attempted;
    if (is_behind) answer.error = ErrorCode::coordinator_not_available;
    return answer;
}

bool is_same(const Marker& marker, const TransactionMarker& other) {
    return marker.producer_id == other.producer.value() &&
           marker.producer_epoch == other.epoch.value() &&
           marker.transaction_result == other.end.committed;
}

/// A broker answers by producer and partition: a producer ends one transaction at a time.
struct MarkerPlace {
    int64_t producer;
    std::string topic;
    int32_t partition;
    auto operator<=>(const MarkerPlace&) const = default;
};

}  // namespace

/// Questions that travel together: at most one of each transactional id.
struct TransactionPeers::Round {
    std::map<std::string, AddAsk> asks;
    std::optional<Result<AddPartitionsToTxnResponse>> answer;
};

TransactionPeers::TransactionPeers(const Services& services, TransactionMarkers& local_markers)
    : runtime_(services.ports.runtime),
      node_(services.node),
      metadata_(services.metadata),
      local_markers_(local_markers),
      for_markers_(services.ports, options_for(services)),
      for_questions_(services.ports, options_for(services)),
      closing_(services.ports.runtime),
      answered_(services.ports.runtime),
      inside_(services.ports.runtime) {}

TransactionPeers::~TransactionPeers() = default;

template <class Request>
Task<Result<typename Request::Response>> TransactionPeers::call(client::Connections& connections,
                                                                BrokerId broker,
                                                                Request request) {
    const std::string listener = peer_listeners(node_.settings).broker;
    const metadata::Broker* const known = metadata_.image().broker(broker);
    const metadata::ListenerEndpoint* const at =
        known == nullptr ? nullptr : known->endpoint(listener);
    if (at == nullptr) {
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("broker {} has no listener {}", broker.value(), listener));
    }
    const Duration timeout = interval_of(node_.settings.number(setting::kRequestTimeoutMs));
    const std::pair peer(broker, Endpoint{at->host, at->port});
    ++in_flight_[peer];
    if (!std::exchange(is_watching_, true)) runtime_.spawn(abort_calls_to_fenced_brokers());
    const Result<client::Connection*> connection = co_await connections.to(peer.second, kNever);
    Result<typename Request::Response> response;
    if (connection) {
        auto calling = (*connection)->call(std::move(request), runtime_.now() + timeout);
        response = co_await std::move(calling);
    } else {
        response = std::unexpected(connection.error());
    }
    if (--in_flight_[peer] == 0) in_flight_.erase(peer);
    co_return response;
}

/// A paused or cut-off broker closes no connection. Once it is fenced, others lead and coordinate in its place, and a
/// call to it need not wait for request.timeout.ms.
Task<> TransactionPeers::abort_calls_to_fenced_brokers() {
    const Gate::Pass inside = inside_.enter();
    while (!inside_.is_closed() && !in_flight_.empty()) {
        auto closing = closing_.wait();
        (void)co_await with_deadline(runtime_, closing, runtime_.now() + kWatchInterval);
        for (const auto& [peer, calls] : in_flight_) {
            if (metadata_.image().is_alive(peer.first)) continue;
            for_markers_.abort(peer.second);
            for_questions_.abort(peer.second);
        }
    }
    is_watching_ = false;
}

// Markers.

Task<std::vector<ErrorCode>> TransactionPeers::write_markers(std::vector<MarkerItem> items) {
    std::vector<BrokerId> leaders;
    for (const MarkerItem& item : items) {
        const metadata::TopicPtr topic = metadata_.image().topic(item.key.topic_id);
        const metadata::Partition* const partition =
            topic == nullptr ? nullptr : topic->partition(item.key.index);
        leaders.push_back(partition == nullptr ? kNoBroker : partition->leader);
    }
    auto write = [this](BrokerId leader, std::vector<MarkerItem> some) {
        return leader == node_.id ? local_markers_.write(std::move(some))
                                  : order_markers(leader, std::move(some));
    };
    auto writing = write_by_place(runtime_, std::move(items), std::move(leaders), write);
    co_return co_await std::move(writing);
}

Task<std::vector<ErrorCode>> TransactionPeers::order_markers(BrokerId leader,
                                                             std::vector<MarkerItem> items) {
    std::vector<ErrorCode> codes(items.size(), ErrorCode::request_timed_out);
    const Gate::Pass inside = inside_.enter();
    if (!inside) co_return codes;
    WriteTxnMarkersRequest request;
    std::map<MarkerPlace, size_t> places;
    for (size_t i = 0; i < items.size(); ++i) {
        const TransactionMarker& marker = items[i].marker;
        const metadata::TopicPtr topic = metadata_.image().topic(items[i].key.topic_id);
        if (topic == nullptr) continue;
        if (request.markers.empty() || !is_same(request.markers.back(), marker)) {
            Marker& next = request.markers.emplace_back();
            next.producer_id = marker.producer.value();
            next.producer_epoch = marker.epoch.value();
            next.transaction_result = marker.end.committed;
            next.coordinator_epoch = marker.end.coordinator_epoch;
            next.transaction_version = static_cast<int8_t>(marker.version);
        }
        auto& topics = request.markers.back().topics;
        if (topics.empty() || topics.back().name != topic->name) topics.push_back({topic->name, {}});
        const int32_t partition = items[i].key.index.value();
        topics.back().partition_indexes.push_back(partition);
        places[{marker.producer.value(), topic->name, partition}] = i;
    }
    if (places.empty()) co_return codes;
    auto calling = call(for_markers_, leader, std::move(request));
    const Result<WriteTxnMarkersResponse> response = co_await std::move(calling);
    if (!response) co_return codes;
    for (const auto& marker : response->markers) {
        for (const auto& topic : marker.topics) {
            for (const auto& one : topic.partitions) {
                const auto place =
                    places.find({marker.producer_id, topic.name, one.partition_index});
                if (place != places.end()) codes[place->second] = ErrorCode{one.error_code};
            }
        }
    }
    co_return codes;
}

// Questions.

Task<TransactionAnswer> TransactionPeers::ask(BrokerId coordinator, AddAsk ask) {
    const TransactionAnswer unreachable{.error = ErrorCode::not_coordinator};
    const Gate::Pass inside = inside_.enter();
    if (!inside) co_return unreachable;
    Line& line = lines_[coordinator];  // Nobody removes one.
    while (line.gathering && line.gathering->asks.contains(ask.id)) (void)co_await answered_.wait();
    if (inside_.is_closed()) co_return unreachable;
    if (!line.gathering) line.gathering = std::make_shared<Round>();
    const std::shared_ptr<Round> round = line.gathering;
    const std::string id = ask.id;
    round->asks.emplace(id, std::move(ask));
    if (!std::exchange(line.is_asking, true)) runtime_.spawn(ask_rounds(coordinator));
    while (!round->answer) (void)co_await answered_.wait();
    if (!*round->answer) co_return unreachable;
    co_return answer_of(**round->answer, id);
}

Task<> TransactionPeers::ask_rounds(BrokerId coordinator) {
    const Gate::Pass inside = inside_.enter();
    Line& line = lines_[coordinator];
    while (line.gathering) {
        const std::shared_ptr<Round> round = std::exchange(line.gathering, nullptr);
        AddPartitionsToTxnRequest request;
        for (const auto& [id, ask] : round->asks) request.transactions.push_back(to_wire(ask));
        if (inside) {
            auto calling = call(for_questions_, coordinator, std::move(request));
            round->answer = co_await std::move(calling);
        } else {
            round->answer = fail(ErrorCode::cancelled, "this broker is stopping");
        }
        answered_.notify_all();
    }
    line.is_asking = false;
}

Task<> TransactionPeers::close() {
    co_await for_markers_.close();
    co_await for_questions_.close();
    closing_.notify_all();
    co_await inside_.close();
}

}  // namespace ottla::broker
