// SPDX-License-Identifier: Apache-2.0
// One plan of the balancer for 200,000 partitions with three replicas on 100 brokers in three racks.
#include <benchmark/benchmark.h>

#include <algorithm>

#include "base/uuid.h"
#include "controller/balancer/plan.h"
#include "controller/placement.h"
#include "metadata/extensions.h"

namespace ottla::balancer {
namespace {

constexpr int32_t kPartitions = 200'000;
constexpr int32_t kBrokers = 100;

void add_brokers(metadata::MetadataImage& image, int64_t count) {
    for (int32_t id = 0; id < count; ++id) {
        metadata::Broker broker{
            .id = BrokerId{id}, .rack = std::to_string(id % 3), .fenced = false};
        broker.features.emplace(metadata::kOttlaVersion, metadata::FeatureRange{0, 1});
        image.brokers = image.brokers.with(broker.id, std::make_shared<metadata::Broker>(broker));
    }
}

void balancer_plan(benchmark::State& state) {
    const auto per_topic = static_cast<int32_t>(state.range(0));
    PlanInput input{.is_preview = true};
    input.options.mode = "full";
    add_brokers(input.image, kBrokers - state.range(1));
    std::map<BrokerId, UsageReport> reports;
    for (uint64_t i = 0; std::cmp_less(i, kPartitions / per_topic); ++i) {
        metadata::Topic topic{
            "topic-" + std::to_string(i), make_uuid(i * 0x9e3779b97f4a7c15U, i), {}};
        const auto placed = controller::place_replicas(input.image, per_topic, 3, i * 7919);
        for (const auto& [replicas, isr] : *placed) {
            const PartitionIndex index{static_cast<int32_t>(topic.partitions.size())};
            const metadata::Partition partition{
                .replicas = replicas, .isr = isr, .leader = isr.front()};
            topic.partitions =
                topic.partitions.with(index, std::make_shared<metadata::Partition>(partition));
            auto& sizes = reports[partition.leader].replicas;
            if (sizes.size() < Usage::kLargestReplicas)
                sizes.push_back({topic.id, index.value(), 1 << 20});
        }
        input.image.topics =
            input.image.topics.with(topic.name, std::make_shared<metadata::Topic>(topic));
    }
    for (const auto& [broker, report] : reports) input.seen.usage.set(broker, report);
    add_brokers(input.image, kBrokers);
    for ([[maybe_unused]] auto iteration : state)
        state.counters["moves"] = static_cast<double>(make_plan(input).of(Goal::balance).planned);
}
BENCHMARK(balancer_plan)
    ->ArgNames({"per_topic", "new_brokers"})
    ->ArgsProduct({{10, 1000}, {0, 10}})
    ->Unit(benchmark::kMillisecond)
    ->Iterations(2);

}  // namespace
}  // namespace ottla::balancer
