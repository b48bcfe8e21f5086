// SPDX-License-Identifier: Apache-2.0
// Nodes that start at the same moment wait for no timeout.
#include "tests/unit/node/cluster_world.h"

namespace ottla::test {
namespace {

class ColdStart : public ClusterWorld, public testing::WithParamInterface<int> {
protected:
    void SetUp() override { add_machines(); }
};

TEST_P(ColdStart, FoundersServeWithinHalfASecond) {
    for (const int32_t id : {1, 2, 3}) {
        boot(id);
        world_.run_for(GetParam() * 100us);
    }
    world_.run_for(500ms);
    const auto is_live = [](const std::string& line) { return line.ends_with(" is live"); };
    EXPECT_EQ(std::ranges::count_if(log_.lines, is_live), 3);
}

INSTANTIATE_TEST_SUITE_P(Staggered, ColdStart, testing::Range(0, 12));

}  // namespace
}  // namespace ottla::test
