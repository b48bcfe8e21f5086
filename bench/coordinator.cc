// SPDX-License-Identifier: Apache-2.0
// What it takes to load a partition of `__consumer_offsets`: each commit is a batch of its own, as
// coordinators write them. Ten million commits over 50 partitions are 200,000 in each.
#include <benchmark/benchmark.h>

#include <fmt/format.h>

#include "coordinator/state_records.h"
#include "features/groups/cluster_facts.h"
#include "features/groups/group_records.h"
#include "features/groups/group_settings.h"
#include "features/groups/groups.h"
#include "features/groups/offsets/group_offsets.h"

namespace ottla::coordinator {
namespace {

constexpr int32_t kPartitionsOfAGroup = 20;

Buffer log_of(int64_t commits, Codecs& codecs) {
    std::string bytes;
    for (int64_t i = 0; i < commits; ++i) {
        const CommittedOffset offset{.offset = i, .committed_at = WallTime{i}};
        const StateRecord record =
            offset_record(fmt::format("a-group-of-consumers-{}", i / kPartitionsOfAGroup),
                          "some-topic", static_cast<int32_t>(i % kPartitionsOfAGroup), offset);
        const Buffer batch = *build_batch({&record, 1}, {}, WallTime{i}, codecs);
        const size_t at = bytes.size();
        bytes += batch.text();
        assign_offsets(std::as_writable_bytes(std::span(bytes).subspan(at)), Offset{i},
                       LeaderEpoch{1});
    }
    return Buffer::copy_of(bytes);
}

void load_offsets(benchmark::State& state) {
    Codecs codecs;
    const Buffer log = log_of(state.range(0), codecs);
    for (auto _ : state) {
        ClusterFacts cluster;
        Groups groups{GroupSettings{}, cluster};
        MalformedRecords malformed;
        const auto end = replay_batches(log, Offset{0}, groups, codecs, malformed);
        if (!end || groups.offsets().size() != static_cast<size_t>(state.range(0))) {
            state.SkipWithError("not everything was loaded");
        }
    }
    state.SetItemsProcessed(state.iterations() * state.range(0));
}
BENCHMARK(load_offsets)->Arg(200'000)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace ottla::coordinator
