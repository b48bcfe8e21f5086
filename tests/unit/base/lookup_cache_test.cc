// SPDX-License-Identifier: Apache-2.0
#include "base/lookup_cache.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>

namespace ottla {
namespace {

TEST(LookupCache, AgreesWithItsMapWhileKeysComeGoAndCollide) {
    for (const uint64_t hashes : {1U, 7U, 1000U}) {
        auto dice = [state = hashes]() mutable {
            state = state * 6364136223846793005U + 1442695040888963407U;
            return state >> 33U;
        };
        std::map<uint64_t, std::unique_ptr<int>> values;
        LookupCache<uint64_t, int> cache;
        for (int step = 0; step < 20'000; ++step) {
            const uint64_t id = dice() % 200;
            const int* const wanted = values.contains(id) ? values.at(id).get() : nullptr;
            ASSERT_EQ(cache.find(values, id, id % hashes), wanted);
            if (dice() % 4 != 0) continue;
            cache.erase(id % hashes);
            if (values.erase(id) == 0) values.emplace(id, std::make_unique<int>(step));
        }
    }
}

TEST(LookupCache, FewRandomKeysReplaceEachOther) {
    struct CountingMap : std::map<uint64_t, int*> {
        [[nodiscard]] auto find(uint64_t key) const {
            ++lookups;
            return map::find(key);
        }
        mutable int lookups = 0;
    };
    CountingMap values;
    int value = 0;
    for (uint64_t id = 1; values.size() < 1000; id = id * 6364136223846793005U + 1) {
        values[id ^ (id >> 29U)] = &value;
    }
    LookupCache<uint64_t, int> cache;
    for (int pass = 0; pass < 2; ++pass) {
        values.lookups = 0;
        for (const auto& [id, wanted] : values) ASSERT_EQ(cache.find(values, id, id), wanted);
    }
    EXPECT_LT(values.lookups, 50);
}

}  // namespace
}  // namespace ottla
