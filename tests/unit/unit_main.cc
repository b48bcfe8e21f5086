// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <iostream>

#include "tests/unit/io/test_timeout.h"

int main(int argc, char** argv) {
    testing::InitGoogleTest(&argc, argv);
    testing::UnitTest::GetInstance()->listeners().Append(new ottla::test::TestTimeout);
    const int status = RUN_ALL_TESTS();
    if (testing::UnitTest::GetInstance()->test_to_run_count() > 0 || GTEST_FLAG_GET(filter) == "*")
        return status;
    std::cerr << "no test matches --gtest_filter=" << GTEST_FLAG_GET(filter) << '\n';
    return 1;
}
