// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_move.h"

#include <memory>
#include <vector>

#include "client/administration.h"
#include "client/producer.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

constexpr const char* kMovedTopic = "moved";

class StuckMover final : public WorkloadClient {
public:
    StuckMover(ClusterWorld& world, Process& process)
        : WorkloadClient(world, process), administration_(client_), producer_(client_, {}) {
        runtime_.spawn(run());
    }

private:
    Task<> run() {
        for (const auto step : {&StuckMover::create, &StuckMover::move, &StuckMover::write}) {
            while (goes_on()) {
                const Status done = co_await (this->*step)();
                if (done) break;
                expect_retriable(done.error(), "a move to a broker that is down");
                client_.forget(kMovedTopic);
                co_await back_off();
            }
        }
        --world_.clients_running;
    }

    Task<Status> create() {
        protocol::CreateTopicsRequest request;
        request.timeout_ms = 1000;
        request.topics.push_back({kMovedTopic, -1, -1, {{0, {world_.brokers().front()->id}}}, {}});
        CO_TRY(const auto response, co_await ask(std::move(request), soon()));
        co_return check_created(response.topics.at(0).error_code);
    }

    Task<Status> move() {
        const client::PartitionReplicas wanted{kMovedTopic, 0,
                                               std::vector{world_.brokers().back()->id}};
        co_return co_await administration_.reassign(std::vector(1, wanted), deadline());
    }

    Task<Status> write() {
        // The leader has to hear of the move first.
        (void)co_await runtime_.sleep_for(std::chrono::seconds(1));
        const std::vector records(1, client::RecordToSend{.key = {}, .value = "during a move"});
        CO_TRY_STATUS(co_await producer_.append(kMovedTopic, 0, records, deadline()));
        co_return Status();
    }

    client::Administration administration_;
    client::Producer producer_;
};

}  // namespace

void start_stuck_move(ClusterWorld& world) {
    world.brokers().back()->process.kill();
    ++world.clients_running;
    world.world.add_machine("mover").add_process("mover", 1).start([&world](Process& process) {
        return std::make_unique<StuckMover>(world, process);
    });
}

}  // namespace ottla::sim
