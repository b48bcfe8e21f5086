// SPDX-License-Identifier: Apache-2.0
#include "app/cli/move_progress.h"

#include <gtest/gtest.h>

namespace ottla::app {
namespace {

TEST(MoveProgress, TheEstimateUsesOnlyWhatThisRunCopied) {
    constexpr int64_t kMiB = 1 << 20;
    const std::chrono::seconds elapsed(10);
    EXPECT_EQ(progress_text({4024 * kMiB, 1024 * kMiB}, 924 * kMiB, elapsed),
              "1.0 GiB of 3.9 GiB copied, 10.0 MiB/s, about 5 min left");
    EXPECT_EQ(progress_text({100, 40}, 40, elapsed), "40 B of 100 B copied");
}

TEST(MoveProgress, RatesHaveBinarySuffixes) {
    EXPECT_EQ(parse_rate("500").value(), 500);
    EXPECT_EQ(parse_rate("2MiB").value(), 2 << 20);
    for (const char* bad : {"", "0", "-1", "1.5M", "M", "1T", "99999999999G"})
        EXPECT_FALSE(parse_rate(bad)) << bad;
}

}  // namespace
}  // namespace ottla::app
