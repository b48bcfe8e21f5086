// SPDX-License-Identifier: Apache-2.0
// What the programs of workload.h share: a client, its place in the world, and which errors a fault
// explains.
#pragma once

#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>

#include "client/client.h"
#include "client/retry.h"
#include "protocol/create_topics.h"
#include "tests/sim/cluster_world.h"
#include "tests/sim/workload.h"

namespace ottla::sim {

class WorkloadClient : public Program {
protected:
    WorkloadClient(ClusterWorld& world, Process& process)
        : world_(world),
          runtime_(process.runtime(0)),
          random_(world.world.random_for(process.machine().name())),
          client_(process.ports(0), world.bootstrap(process.machine().name())) {}

    /// Patience with one request: shorter than a long fault, so that answers get lost.
    [[nodiscard]] Instant deadline() {
        const auto patience = static_cast<int64_t>(random_.between(200, 1500));
        return runtime_.now() + std::chrono::milliseconds(patience);
    }
    Task<> back_off() {
        const auto pause = static_cast<int64_t>(random_.between(5, 120));
        static_cast<void>(co_await runtime_.sleep_for(std::chrono::milliseconds(pause)));
    }
    /// Fails the run unless clients are meant to try again after this.
    void expect_retriable(const Error& error, const std::string& doing) {
        if (client::is_retriable(error.code)) {
            if (!world_.world.verbose()) return;
            return world_.world.note(
                fmt::format("tries again: {}: {} {}", doing, name_of(error.code), error.detail));
        }
        world_.history.fail(doing + ": " + std::string(name_of(error.code)) + " " + error.detail);
    }
    [[nodiscard]] bool goes_on() const { return world_.failure().empty(); }

    void add_tiering(protocol::CreateTopicsRequest::CreatableTopic& topic) const {
        const bool is_compacted = std::ranges::any_of(
            topic.configs, [](const auto& one) { return one.value == "compact"; });
        if (world_.options.is_tiered && !is_compacted && !topic.name.starts_with("__"))
            topic.configs.push_back({"remote.storage.enable", "true"});
    }

    /// A request that any broker answers.
    template <class Request>
    Task<Result<typename Request::Response>> ask(Request request,
                                                 Duration patience,
                                                 int16_t at_most = 32767) {
        if constexpr (std::is_same_v<Request, protocol::CreateTopicsRequest>) {
            for (auto& topic : request.topics) add_tiering(topic);
        }
        const Instant until = runtime_.now() + patience;
        CO_TRY(client::Connection * connection, co_await client_.any(until));
        co_return co_await connection->call(std::move(request), until, at_most);
    }
    /// One for whoever coordinates `key`, as far as this client knows.
    template <class Request>
    Task<Result<typename Request::Response>> ask_coordinator(client::Coordinated what,
                                                             std::string key,
                                                             Request request,
                                                             Duration patience,
                                                             int16_t at_most = 32767) {
        const Instant until = runtime_.now() + patience;
        CO_TRY(const BrokerId coordinator, co_await find_coordinator(what, std::move(key), until));
        CO_TRY(client::Connection * connection, co_await client_.broker(coordinator, until));
        auto answer = co_await connection->call(std::move(request), until, at_most);
        if (!answer) coordinators_.clear();
        co_return answer;
    }
    /// An error that a broker answered with. One that is no coordinator any more is not asked again.
    Status check(int16_t wire) {
        const auto code = static_cast<ErrorCode>(wire);
        if (code == ErrorCode::none) return {};
        if (code == ErrorCode::not_coordinator || code == ErrorCode::coordinator_not_available) {
            coordinators_.clear();
        }
        return fail(code);
    }
    /// What CreateTopics says of a topic that is there now, or should be. Before all brokers have registered
    /// there is no place for its replicas.
    [[nodiscard]] Status check_created(int16_t wire) const {
        const auto code = static_cast<ErrorCode>(wire);
        if (code == ErrorCode::none || code == ErrorCode::topic_already_exists) return {};
        const bool is_early =
            world_.is_replicated() && code == ErrorCode::invalid_replication_factor;
        return fail(is_early ? ErrorCode::broker_not_available : code);
    }
    /// The time that deadline() leaves.
    [[nodiscard]] Duration soon() { return deadline() - runtime_.now(); }

    ClusterWorld& world_;
    Runtime& runtime_;
    Random random_;
    client::Client client_;

private:
    Task<Result<BrokerId>> find_coordinator(client::Coordinated what,
                                            std::string key,
                                            Instant until) {
        const auto known = coordinators_.find({what, key});
        if (known != coordinators_.end()) co_return known->second;
        CO_TRY(const client::Coordinator found, co_await client_.coordinator(what, key, until));
        coordinators_[{what, key}] = found.id;
        co_return found.id;
    }

    std::map<std::pair<client::Coordinated, std::string>, BrokerId> coordinators_;
};

}  // namespace ottla::sim
