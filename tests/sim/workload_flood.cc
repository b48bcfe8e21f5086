// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/workload_flood.h"

#include "protocol/create_topics.h"
#include "protocol/fetch.h"
#include "protocol/metadata.h"
#include "protocol/produce.h"
#include "records/records.h"
#include "tests/sim/workload_client.h"

namespace ottla::sim {

namespace {

using namespace std::chrono_literals;

constexpr const char* kTopic = "flood";
/// The last version of Produce and Fetch that names topics.
constexpr int16_t kVersion = 12;
constexpr Duration kRequestTimeout = 30s;

template <class Program, class... Arguments>
void start_program(ClusterWorld& world, std::string_view kind, Arguments... arguments) {
    const std::string name = fmt::format("{}-{}", kind, world.world.machines().size());
    world.world.add_machine(name).add_process("client", 1).start([&](Process& process) {
        return std::make_unique<Program>(world, process, arguments...);
    });
}

/// Without faults every error is a failure.
class StrictClient : public WorkloadClient {
protected:
    StrictClient(ClusterWorld& world, Process& process)
        : WorkloadClient(world, process), ports_(process.ports(0)) {}

    void expect(const Status& done, std::string_view doing) {
        if (done) return;
        world_.history.fail(fmt::format("overload: {}: {} {}", doing, name_of(done.error().code),
                                        done.error().detail));
    }
    Task<Result<Endpoint>> leader_of(int32_t partition) {
        const Instant until = runtime_.now() + kRequestTimeout;
        CO_TRY(const client::Connection* const leader,
               co_await client_.leader(kTopic, partition, until));
        co_return leader->peer();
    }

    Ports ports_;
};

class FloodAdmin final : public WorkloadClient {
public:
    FloodAdmin(ClusterWorld& world, Process& process, int32_t partitions)
        : WorkloadClient(world, process) {
        runtime_.spawn(run(partitions));
    }

private:
    Task<> run(int32_t partitions) {
        while (goes_on()) {
            protocol::CreateTopicsRequest request;
            request.timeout_ms = 1000;
            request.topics.push_back({kTopic, partitions, world_.replicas()});
            const auto response = co_await ask(std::move(request), soon());
            if (response && check_created(response->topics.at(0).error_code)) break;
            co_await back_off();
        }
        --world_.clients_running;
    }
};

class Flood final : public StrictClient {
public:
    Flood(ClusterWorld& world, Process& process, int32_t partitions, FloodShape shape)
        : StrictClient(world, process), shape_(shape) {
        Codecs codecs;
        BatchBuilder builder(codecs, {});
        builder.append(runtime_.wall_time(), std::nullopt,
                       as_bytes(std::string(shape.record_bytes, 'x')));
        batch_ = *builder.finish();
        for (uint32_t i = 0; i < shape.connections; ++i) {
            ++world.clients_running;
            runtime_.spawn(run(static_cast<int32_t>(i) % partitions));
        }
    }

private:
    Task<> run(int32_t partition) {
        const Status done = co_await send_all(partition);
        expect(done, "a producer");
        --world_.clients_running;
    }

    Task<Status> send_all(int32_t partition) {
        CO_TRY(const Endpoint leader, co_await leader_of(partition));
        auto opening = client::Connection::open(ports_, leader, {}, runtime_.now() + 1s);
        CO_TRY(auto opened, co_await std::move(opening));
        client::Connection& connection = *connections_.emplace_back(std::move(opened));
        std::vector<Task<Status>> sends;
        sends.reserve(shape_.requests);
        for (uint32_t i = 0; i < shape_.requests; ++i) sends.push_back(send(connection, partition));
        auto all = when_all(runtime_, std::move(sends));
        const std::vector<Status> results = co_await std::move(all);
        for (const Status& result : results) CO_TRY_STATUS(result);
        co_return Status();
    }

    Task<Status> send(client::Connection& connection, int32_t partition) {
        protocol::ProduceRequest request;
        request.acks = shape_.acks;
        request.timeout_ms = static_cast<int32_t>(kRequestTimeout / 1ms);
        auto& topic = request.topic_data.emplace_back();
        topic.name = kTopic;
        topic.partition_data.push_back({partition, batch_});
        // It waits in the socket behind all earlier ones; the scenario limits the time of the whole.
        CO_TRY(const auto response, co_await connection.call(std::move(request), kNever, kVersion));
        co_return check(response.responses.at(0).partition_responses.at(0).error_code);
    }

    const FloodShape shape_;
    Buffer batch_;
    std::vector<std::unique_ptr<client::Connection>> connections_;
};

class Hog final : public StrictClient {
public:
    Hog(ClusterWorld& world, Process& process, int32_t partitions, uint32_t connections)
        : StrictClient(world, process) {
        for (uint32_t i = 0; i < connections; ++i) {
            runtime_.spawn(run(static_cast<int32_t>(i) % partitions));
        }
    }

private:
    Task<> run(int32_t partition) {
        const Status done = co_await send_fetches(partition);
        // The broker may close the connection of a client that does not read.
        if (!done && done.error().code != ErrorCode::connection_reset) expect(done, "a consumer");
    }

    Task<Status> send_fetches(int32_t partition) {
        CO_TRY(const Endpoint leader, co_await leader_of(partition));
        CO_TRY(auto opened, co_await ports_.transport.connect(leader, runtime_.now() + 1s));
        Stream& stream = *streams_.emplace_back(std::move(opened));
        protocol::FetchRequest request;
        request.max_wait_ms = 3'600'000;
        request.min_bytes = random_.below(2) == 0 ? 100'000 : INT32_MAX;
        request.rack_id = std::string(random_.below(20'000), 'r');
        auto& topic = request.topics.emplace_back();
        topic.topic = kTopic;
        auto& wanted = topic.partitions.emplace_back();
        wanted.partition = partition;
        wanted.partition_max_bytes = 10 << 20;
        const Chain frame = protocol::request_frame(1, "hog", kVersion, request);
        for (int i = 0; i < 4; ++i) CO_TRY_STATUS(co_await stream.write(frame));
        co_return Status();
    }

    std::vector<std::unique_ptr<Stream>> streams_;
};

class Bystander final : public StrictClient {
public:
    Bystander(ClusterWorld& world, Process& process) : StrictClient(world, process) {
        for (const Endpoint& broker : world.bootstrap("bystander")) runtime_.spawn(run(broker));
    }

private:
    Task<> run(Endpoint broker) {
        while (goes_on()) {
            const Status done = co_await look(broker);
            expect(done, "ApiVersions and Metadata of another client");
            co_await back_off();
        }
    }

    Task<Status> look(Endpoint broker) {
        auto opening = client::Connection::open(ports_, broker, {}, runtime_.now() + 1s);
        CO_TRY(const auto connection, co_await std::move(opening));
        protocol::MetadataRequest request;
        request.topics.reset();
        const auto metadata = co_await connection->call(std::move(request), runtime_.now() + 1s);
        co_await connection->close();
        if (!metadata) co_return std::unexpected(metadata.error());
        for (const auto& topic : metadata->topics) {
            for (const auto& partition : topic.partitions) {
                const bool is_whole = partition.isr_nodes.size() == partition.replica_nodes.size();
                if (is_whole && partition.leader_epoch == 0) continue;
                world_.history.fail(fmt::format("overload: the leader or the ISR of {}-{} changed",
                                                *topic.name, partition.partition_index));
            }
        }
        co_return Status();
    }
};

}  // namespace

void start_flood_admin(ClusterWorld& world, int32_t partitions) {
    ++world.clients_running;
    start_program<FloodAdmin>(world, "admin", partitions);
}

void start_flood(ClusterWorld& world, int32_t partitions, FloodShape shape) {
    start_program<Flood>(world, "flood", partitions, shape);
}

void start_hog(ClusterWorld& world, int32_t partitions, uint32_t connections) {
    start_program<Hog>(world, "hog", partitions, connections);
}

void start_bystander(ClusterWorld& world) { start_program<Bystander>(world, "bystander"); }

}  // namespace ottla::sim
