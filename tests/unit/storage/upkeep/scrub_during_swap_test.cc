// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "storage/upkeep/workers.h"
#include "tests/unit/storage/cleaner_bench.h"

namespace ottla::storage::test {
namespace {

struct ScrubbedBench final : CleanerBench {
    using CleanerBench::CleanerBench;
    void damage_found(const Damage& damage) override { reports.push_back(damage.what); }
    std::vector<std::string> reports;
};

TEST(Scrubber, DoesNotCompareASegmentWithTheIndexesOfItsReplacement) {
    // A pass begins after each event of a swap in turn, and overtakes a slow operation of it.
    for (int steps = 0;; ++steps) {
        ScrubbedBench bench(1);
        bench.config.compacts = false;
        bench.start();
        Log& log = bench.create("t");
        bench.put(log, "key 10", "removing this record moves all other batches");
        bench.fill(log, 40, 40);
        bench.wait();
        bench.config.compacts = true;
        log.configure(bench.config);
        for (int i = 0; i < 100'000 && !log.instance().state().is_swapping(); ++i)
            bench.bench.world.step();
        ASSERT_TRUE(log.instance().state().is_swapping());
        bench.bench.disk().faults.slow_under = kDirectory;
        for (int i = 0; i < steps && bench.swaps(log) == 0; ++i) bench.bench.world.step();
        if (bench.swaps(log) > 0) break;
        bench.bench.disk().faults.slow_under.clear();
        bench.bench.run(directory_of(log).upkeep().scrubber().look_at_all());
        ASSERT_EQ(bench.reports, std::vector<std::string>()) << "after " << steps << " events";
    }
}

}  // namespace
}  // namespace ottla::storage::test
