// SPDX-License-Identifier: Apache-2.0
// A large state is walked in slices, and all of it.
#include "coordinator/periodic_walk.h"

#include <gtest/gtest.h>

#include <map>

namespace ottla::coordinator {
namespace {

using namespace std::chrono_literals;

TEST(PeriodicWalk, VisitsEverythingOnceInSlicesAndThenRests) {
    std::map<std::string, int> all;
    for (int i = 0; i < 250; ++i) all[std::to_string(1000 + i)] = 0;
    std::map<std::string, int> visits;
    const auto visit = [&visits](const std::string& name, int) {
        ++visits[name];
        return PeriodicWalk::kSlice / 100;
    };
    PeriodicWalk walk;
    walk.begin_at(Instant{1s});
    walk.take_slice(Instant{999ms}, 10min, all, visit);
    EXPECT_TRUE(visits.empty());

    walk.take_slice(walk.due(), 10min, all, visit);
    EXPECT_EQ(visits.size(), 100U);
    all.erase("1100");  // Where it would go on.
    walk.take_slice(walk.due(), 10min, all, visit);
    walk.take_slice(walk.due(), 10min, all, visit);
    EXPECT_EQ(visits.size(), 249U);
    for (const auto& [name, times] : visits) EXPECT_EQ(times, 1) << name;
    EXPECT_EQ(walk.due(), Instant{1002ms + 10min});

    walk.take_slice(walk.due(), 10min, all, visit);
    EXPECT_EQ(visits["1000"], 2);
}

}  // namespace
}  // namespace ottla::coordinator
