// SPDX-License-Identifier: Apache-2.0
// What it costs to ask whether a client may: once for each topic of a produce or fetch request.
#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include "audit/queue.h"
#include "security/authorizer.h"

namespace ottla::security {
namespace {

/// 1,000 users with rules for names and prefixes of their own, and some for everybody: `range(0)` in all.
Authorizer with_rules(int64_t count) {
    Authorizer authorizer{{.super_users = {"User:admin"}}};
    for (int64_t i = 0; i < count; ++i) {
        Acl rule{ResourceType::topic, fmt::format("orders.{}.{}", i % 1000, i / 1000),
                 i % 3 == 0 ? PatternType::prefixed : PatternType::literal,
                 i % 100 == 0 ? "User:*" : fmt::format("User:service-{}", i % 1000), "*",
                 i % 2 == 0 ? Operation::read : Operation::write,
                 i % 50 == 0 ? Effect::deny : Effect::allow};
        authorizer.add(rule);
    }
    return authorizer;
}

void allows(benchmark::State& state) {
    const Authorizer authorizer = with_rules(state.range(0));
    const std::string topics[] = {"orders.7.3", "orders.7.3.archive", "payments"};
    size_t next = 0;
    for (auto _ : state) {
        benchmark::DoNotOptimize(authorizer.allows({"User:service-7", "10.0.0.7"}, Operation::write,
                                                   ResourceType::topic, topics[next++ % 3]));
    }
}
BENCHMARK(allows)->Arg(100)->Arg(10'000)->Arg(100'000);

/// The worst case of the index: all rules are prefixes of the one who asks, for a range of addresses.
/// With `range(0)` the audit log counts each decision too.
void allows_among_own_rules(benchmark::State& state) {
    constexpr size_t kRules = 10'000;
    const Actor actor{"User:service", "10.0.0.7"};
    Authorizer authorizer{{.super_users = {"User:admin"}}};
    std::vector<std::string> topics;
    for (size_t i = 0; i < kRules; ++i) {
        authorizer.add({ResourceType::topic, fmt::format("orders.{}.", i), PatternType::prefixed,
                        "User:service", "10.0.0.0/8", Operation::write, Effect::allow});
        if (i % 100 == 37) topics.push_back(fmt::format("orders.{}.eu", i));
    }
    Counter dropped;
    audit::Queue queue({.bytes = 1U << 20U, .window_ms = 60'000}, dropped);
    audit::Decision decision{
        .actor = actor, .operation = Operation::write, .type = ResourceType::topic};
    size_t next = 0;
    for (auto _ : state) {
        decision.resource = topics[next++ % topics.size()];
        decision.allowed =
            authorizer.allows(actor, decision.operation, decision.type, decision.resource);
        if (state.range(0) != 0) queue.record(decision, &authorizer, WallTime{0});
        benchmark::DoNotOptimize(decision);
    }
}
BENCHMARK(allows_among_own_rules)->ArgName("audited")->Arg(0)->Arg(1);

}  // namespace
}  // namespace ottla::security
