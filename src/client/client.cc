// SPDX-License-Identifier: Apache-2.0
#include "client/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "base/backoff.h"
#include "client/race.h"
#include "ottla/settings.h"
#include "protocol/find_coordinator.h"

namespace ottla::client {

namespace {

/// For an address that is not the last one to try.
constexpr Duration kConnectPatience = std::chrono::seconds(3);
/// How long a connect runs alone before the next address is tried too, which is often connected already.
constexpr Duration kHeadStart = std::chrono::milliseconds(100);
/// The same before any broker is known, when the order of the bootstrap servers matters.
constexpr Duration kBootstrapHeadStart = std::chrono::seconds(1);
/// How long a broker may be silent before the client asks another one.
constexpr Duration kSilence = std::chrono::milliseconds(500);
constexpr int kMaxBrokersAsked = 4;

/// The answer of every version in the shape of the newest.
protocol::FindCoordinatorResponse::Coordinator first_of(
    const protocol::FindCoordinatorResponse& answer) {
    if (!answer.coordinators.empty()) return answer.coordinators.front();
    return {.key = "",
            .node_id = answer.node_id,
            .host = answer.host,
            .port = answer.port,
            .error_code = answer.error_code,
            .error_message = answer.error_message};
}

std::string_view request_key_kind(Coordinated what) {
    return what == Coordinated::group ? "group" : "transactional id";
}

/// For a request that may be repeated. A connection whose peer has vanished looks open, so a late response makes
/// `turn` advance, and the request also goes to the next broker.
template <class Request>
Task<Result<typename Request::Response>> ask_any(Client& client,
                                                 size_t& turn,
                                                 Request request,
                                                 Instant deadline) {
    Runtime& runtime = client.runtime();
    Race<typename Request::Response> race(runtime);
    CO_TRY(Connection* const first, co_await client.any(deadline));
    race.start(first->call(request, deadline));
    std::vector<const Connection*> asked{first};
    Duration delay = kSilence;
    for (int count = 1; count < kMaxBrokersAsked; ++count, delay *= 2) {
        const bool is_decided = co_await race.wait(runtime.now() + delay);
        if (is_decided || runtime.now() + kSilence >= deadline) break;
        ++turn;
        const auto next = co_await client.any(deadline);
        if (!next || race.winner() || std::ranges::find(asked, *next) != asked.end()) continue;
        asked.push_back(*next);
        race.start((*next)->call(request, deadline));
    }
    (void)co_await race.wait(kNever);
    co_return race.take();
}

/// Connects to a leader or coordinator. One that does not respond may have lost that role, so `locate` is asked
/// meanwhile who has it now, and `id` follows.
template <class Locate>
Task<Result<Connection*>> connect_to_current(Client& client,
                                             BrokerId& id,
                                             Locate& locate,
                                             Instant deadline) {
    Runtime& runtime = client.runtime();
    std::optional<Race<Connection*>> race;
    race.emplace(runtime).start(client.broker(id, deadline));
    while (true) {
        const bool is_decided = co_await race->wait(runtime.now() + kSilence);
        if (is_decided) break;
        // A request that times out ends its connection, which others use too.
        if (runtime.now() + kSilence >= deadline) continue;
        const Result<BrokerId> current = co_await locate();
        if (!current || *current == id) continue;
        id = *current;
        race.emplace(runtime).start(client.broker(id, deadline));
    }
    if (!race->winner()) co_return race->take();
    co_return co_await client.broker(id, deadline);  // The winner's pointer may be outdated by now.
}

Task<Result<BrokerId>> leader_of(Client& client,
                                 std::string name,
                                 int32_t partition,
                                 Instant deadline) {
    CO_TRY(const Topic found, co_await client.topic(name, false, deadline));
    const auto leader = found.leaders.find(partition);
    if (leader == found.leaders.end()) {
        co_return fail(ErrorCode::unknown_topic_or_partition,
                       fmt::format("topic {} has no partition {}", name, partition));
    }
    if (leader->second == kNoBroker) {
        client.forget(name);
        co_return fail(ErrorCode::leader_not_available,
                       fmt::format("{}-{} has no leader", name, partition));
    }
    co_return leader->second;
}

/// Adds the coordinator's address to `brokers`.
Task<Result<BrokerId>> coordinator_of(Client& client,
                                      size_t& turn,
                                      std::map<BrokerId, Endpoint>& brokers,
                                      Coordinated what,
                                      std::string key,
                                      Instant deadline) {
    ++turn;  // Nobody says whether the answer before was right: not the same broker twice.
    protocol::FindCoordinatorRequest request;
    request.key = key;
    request.key_type = static_cast<int8_t>(what);
    request.coordinator_keys = {key};
    CO_TRY(auto answer, co_await ask_any(client, turn, std::move(request), deadline));
    const auto found = first_of(answer);
    const auto code = static_cast<ErrorCode>(found.error_code);
    if (code != ErrorCode::none) {
        co_return fail(
            code, fmt::format("cannot find the coordinator for {} {}: {}", request_key_kind(what),
                              key, found.error_message.value_or(std::string(name_of(code)))));
    }
    brokers[BrokerId{found.node_id}] = {found.host, static_cast<uint16_t>(found.port)};
    co_return BrokerId{found.node_id};
}

}  // namespace

Client::Client(Ports ports, std::vector<Endpoint> bootstrap, ConnectionOptions options)
    : ports_(ports), bootstrap_(std::move(bootstrap)), connections_(ports, std::move(options)) {
    CHECK(!bootstrap_.empty(), "a client needs at least one bootstrap server");
}

std::vector<Endpoint> Client::addresses() const {
    std::vector<Endpoint> all = bootstrap_;
    for (const auto& [id, endpoint] : brokers_) {
        if (std::ranges::find(all, endpoint) == all.end()) all.push_back(endpoint);
    }
    return all;
}

Task<Result<Connection*>> Client::any(Instant deadline) {
    const std::vector<Endpoint> all = addresses();
    const size_t first = turn_;
    const Duration head_start = brokers_.empty() ? kBootstrapHeadStart : kHeadStart;
    Race<Connection*> race(runtime());
    for (size_t tried = 0; tried < all.size() && !race.winner(); ++tried) {
        const size_t left = all.size() - tried;
        const Instant now = runtime().now();
        const Duration share = (deadline - now) / static_cast<int64_t>(left);
        const Instant until = left == 1 ? deadline : now + std::min(share, kConnectPatience);
        race.start(connections_.to(all[(first + tried) % all.size()], until));
        const Instant next_start = left == 1 ? kNever : now + head_start;
        (void)co_await race.wait(next_start);
    }
    if (const auto winner = race.winner()) {
        if (*winner > 0) turn_ = first + *winner;
        // The winner's pointer may be outdated by now.
        co_return co_await connections_.to(all[(first + *winner) % all.size()], deadline);
    }
    Error last = race.take().error();
    if (last.code == ErrorCode::sasl_authentication_failed) {
        const Endpoint& tried = all[(first + all.size() - 1) % all.size()];
        co_return fail(last.code,
                       fmt::format("{} rejected the login: {}", to_string(tried), last.detail));
    }
    last.detail = fmt::format("cannot reach any bootstrap server (first: {}): {}",
                              to_string(bootstrap_.front()), last.detail);
    co_return std::unexpected(last);
}

Task<Result<Connection*>> Client::broker(BrokerId id, Instant deadline) {
    const auto found = brokers_.find(id);
    if (found == brokers_.end()) {
        co_return fail(ErrorCode::broker_not_available,
                       fmt::format("broker {} is not in the cluster metadata", id.value()));
    }
    auto connection = co_await connections_.to(found->second, deadline);
    if (connection) co_return connection;
    co_return fail(connection.error().code,
                   fmt::format("broker {}: {}", id.value(), connection.error().detail));
}

void Client::learn(const protocol::MetadataResponse& metadata) {
    for (const auto& broker : metadata.brokers) {
        brokers_[BrokerId{broker.node_id}] = {broker.host, static_cast<uint16_t>(broker.port)};
    }
    for (const auto& entry : metadata.topics) {
        if (!entry.name) continue;
        Known& known = topics_[*entry.name];
        if (entry.error_code != 0) {
            known.is_fresh = false;  // A broker that is behind does not make it forget epochs.
            continue;
        }
        Topic topic{.name = *entry.name, .id = entry.topic_id, .leaders = {}, .epochs = {}};
        const bool is_same = known.topic.id == topic.id;
        for (const auto& partition : entry.partitions) {
            const int32_t index = partition.partition_index;
            const auto before = known.topic.epochs.find(index);
            const bool is_old = is_same && before != known.topic.epochs.end() &&
                                partition.leader_epoch < before->second;
            topic.leaders[index] =
                is_old ? known.topic.leaders[index] : BrokerId{partition.leader_id};
            topic.epochs[index] = is_old ? before->second : partition.leader_epoch;
        }
        known = {.topic = std::move(topic), .is_fresh = true};
    }
}

void Client::forget(const std::string& topic) {
    const auto known = topics_.find(topic);
    if (known != topics_.end()) known->second.is_fresh = false;
    ++turn_;
}

Task<Result<Topic>> Client::topic(std::string name, bool create, Instant deadline) {
    const auto cached = topics_.find(name);
    if (cached != topics_.end() && cached->second.is_fresh) co_return cached->second.topic;
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = create;
    request.topics.emplace().push_back({.name = name});
    CO_TRY(auto metadata, co_await ask_any(*this, turn_, std::move(request), deadline));
    learn(metadata);
    const auto found = topics_.find(name);
    if (found != topics_.end() && found->second.is_fresh) co_return found->second.topic;
    const auto code = metadata.topics.empty()
                          ? ErrorCode::unknown_topic_or_partition
                          : static_cast<ErrorCode>(metadata.topics[0].error_code);
    co_return fail(code, fmt::format("topic {}: {}", name, name_of(code)));
}

Task<Result<Connection*>> Client::leader(std::string name, int32_t partition, Instant deadline) {
    // The cache is read in place, because `topic` copies the leaders of all partitions.
    BrokerId id = kNoBroker;
    if (const auto known = topics_.find(name); known != topics_.end() && known->second.is_fresh) {
        const std::map<int32_t, BrokerId>& leaders = known->second.topic.leaders;
        if (leaders.contains(partition)) id = leaders.at(partition);
    }
    if (id == kNoBroker) {
        CO_TRY(id, co_await leader_of(*this, name, partition, deadline));
    }
    const auto locate = [&] {
        forget(name);
        return leader_of(*this, name, partition, deadline);
    };
    co_return co_await connect_to_current(*this, id, locate, deadline);
}

Task<Result<std::vector<BrokerId>>> Client::brokers(Instant deadline) {
    protocol::MetadataRequest request;
    request.topics.emplace();
    CO_TRY(auto metadata, co_await ask_any(*this, turn_, std::move(request), deadline));
    learn(metadata);
    std::vector<BrokerId> ids;
    for (const auto& broker : metadata.brokers) ids.emplace_back(broker.node_id);
    co_return ids;
}

Task<Result<Coordinator>> Client::coordinator(Coordinated what, std::string key, Instant deadline) {
    for (Backoff backoff(runtime(), kDefaultBackoff);;) {
        auto found = co_await find_coordinator(what, key, deadline);
        const bool is_coming =
            !found && (found.error().code == ErrorCode::coordinator_not_available ||
                       found.error().code == ErrorCode::coordinator_load_in_progress);
        if (!is_coming || !backoff.has_time(deadline)) co_return found;
        (void)co_await backoff.sleep();
    }
}

Task<Result<Coordinator>> Client::find_coordinator(Coordinated what,
                                                   std::string key,
                                                   Instant deadline) {
    const auto locate = [&] { return coordinator_of(*this, turn_, brokers_, what, key, deadline); };
    CO_TRY(BrokerId id, co_await locate());
    CO_TRY(Connection* const connection, co_await connect_to_current(*this, id, locate, deadline));
    co_return Coordinator{.id = id, .endpoint = brokers_.at(id), .connection = connection};
}

Result<std::vector<Endpoint>> parse_bootstrap(std::string_view text) {
    std::vector<Endpoint> endpoints;
    for (const std::string& item : split_list(text)) {
        Endpoint endpoint{.host = item, .port = 9092};
        const size_t colon = item.rfind(':');
        const bool literal = item.starts_with('[');
        const size_t host_end = literal ? item.find(']') : std::min(colon, item.size());
        if (host_end == std::string::npos || host_end == 0) {
            return fail(ErrorCode::invalid_argument, fmt::format("'{}' is not host:port", item));
        }
        endpoint.host = literal ? item.substr(1, host_end - 1) : item.substr(0, host_end);
        const std::string_view rest = std::string_view(item).substr(host_end + (literal ? 1 : 0));
        if (!rest.empty()) {
            const char* end = rest.data() + rest.size();
            const auto parsed = std::from_chars(rest.data() + 1, end, endpoint.port);
            if (rest.front() != ':' || parsed.ec != std::errc{} || parsed.ptr != end) {
                return fail(ErrorCode::invalid_argument,
                            fmt::format("'{}' is not host:port", item));
            }
        }
        endpoints.push_back(std::move(endpoint));
    }
    if (endpoints.empty()) return fail(ErrorCode::invalid_argument, "no bootstrap server given");
    return endpoints;
}

}  // namespace ottla::client
