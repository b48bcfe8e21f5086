// SPDX-License-Identifier: Apache-2.0
#include "features/registry/state/snapshot_set.h"

#include <gtest/gtest.h>

#include <list>
#include <map>

#include "tests/sim/random.h"

namespace ottla::registry {
namespace {

using NumberEntry = std::pair<uint64_t, int>;
uint64_t key_of_entry(const NumberEntry& entry) { return entry.first; }
uint64_t coarse_rank(uint64_t key) { return key / 7; }

TEST(SnapshotSet, EachCopyKeepsWhatAMapHadAtThatTime) {
    sim::Random random(1);
    std::list<
        std::pair<SnapshotSet<NumberEntry, key_of_entry, coarse_rank>, std::map<uint64_t, int>>>
        copies(1);
    for (int step = 0; step < 60'000; ++step) {
        if (step % 1000 == 0) copies.push_back(copies.back());
        auto& [set, model] = copies.back();
        const uint64_t key = random.below(2000);
        // In the second half it runs empty.
        if (step < 30'000 && step % 3 != 0) {
            set.put({key, step});
            model[key] = step;
        } else {
            set.erase(key);
            model.erase(key);
        }
        const NumberEntry* const before = set.last_before(key);
        const auto next = model.lower_bound(key);
        ASSERT_EQ(before == nullptr ? -1 : before->second,
                  next == model.begin() ? -1 : std::prev(next)->second);
    }
    for (const auto& [set, model] : copies) {
        std::vector<NumberEntry> entries;
        for (const NumberEntry& entry : set.from(0)) entries.push_back(entry);
        EXPECT_EQ(entries, std::vector<NumberEntry>(model.begin(), model.end()));
        EXPECT_EQ(set.size(), model.size());
    }
}

}  // namespace
}  // namespace ottla::registry
