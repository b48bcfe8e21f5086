// SPDX-License-Identifier: Apache-2.0
#include "client/producer.h"
#include "protocol/create_topics.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

using namespace std::chrono_literals;

constexpr const char* kTopic = "paced";
/// Beyond the restart of a second node, which comes up to 20 s after the fault.
constexpr Duration kWriting = 25s;
/// Less than replica.lag.time.max.ms: a replica that cannot follow has to leave the ISR sooner.
constexpr Duration kLongestWait = 25s;

/// Availability while a fault lasts: every partition takes records with acks=all, again and again.
class PacerProgram final : public WorkloadClient {
public:
    PacerProgram(ClusterWorld& world, Process& process, std::function<void()> then)
        : WorkloadClient(world, process), producer_(client_, {.request_timeout = 1s}) {
        runtime_.spawn(run(std::move(then)));
    }

private:
    Task<> run(std::function<void()> then) {
        const auto partitions = static_cast<int32_t>(world_.brokers().size());
        while (goes_on()) {
            const Status created = co_await create(partitions);
            if (created) break;
            co_await back_off();
        }
        then();
        const Instant end = runtime_.now() + kWriting;
        for (int32_t turn = 0; goes_on() && runtime_.now() < end; ++turn) {
            const int32_t index = turn % partitions;
            const auto stored = co_await producer_.append(
                kTopic, index, {{.key = {}, .value = "paced"}}, runtime_.now() + kLongestWait);
            if (!stored) {
                world_.history.fail(fmt::format("availability: {}-{} takes no record: {} {}",
                                                kTopic, index, name_of(stored.error().code),
                                                stored.error().detail));
            }
            (void)co_await runtime_.sleep_for(250ms);
        }
        --world_.clients_running;
    }

    Task<Status> create(int32_t partitions) {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({kTopic, partitions, world_.replicas()});
        CO_TRY(const auto answer, co_await ask(std::move(request), soon()));
        co_return check_created(answer.topics.at(0).error_code);
    }

    client::Producer producer_;
};

}  // namespace

void start_pacer(ClusterWorld& world, std::function<void()> then) {
    ++world.clients_running;
    world.world.add_machine("pacer").add_process("pacer", 1).start([&](Process& process) {
        return std::make_unique<PacerProgram>(world, process, [&world, then] {
            world.world.schedule_in({}, EventKind::fault, then);
        });
    });
}

}  // namespace ottla::sim
