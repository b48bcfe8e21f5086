// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>

namespace {

/// Ends the program with the name of a test that hangs. The timeout of ctest would name only the shard.
class TestTimeout final : public testing::EmptyTestEventListener {
public:
    void OnTestStart(const testing::TestInfo& /*test*/) override {
        (void)std::signal(SIGALRM, expire);
        ::alarm(kSeconds);
    }
    void OnTestEnd(const testing::TestInfo& /*test*/) override { ::alarm(0); }

private:
    /// Enough for the longest test under the sanitizers.
    static constexpr unsigned kSeconds = 600;

    static void expire(int /*signal*/) {
        const testing::TestInfo* const test = testing::UnitTest::GetInstance()->current_test_info();
        std::cerr << test->test_suite_name() << '.' << test->name() << " has not ended after "
                  << kSeconds << " s\n";
        std::abort();
    }
};

}  // namespace

int main(int argc, char** argv) {
    testing::InitGoogleTest(&argc, argv);
    testing::UnitTest::GetInstance()->listeners().Append(new TestTimeout);
    const int status = RUN_ALL_TESTS();
    if (testing::UnitTest::GetInstance()->test_to_run_count() > 0 || GTEST_FLAG_GET(filter) == "*")
        return status;
    std::cerr << "no test matches --gtest_filter=" << GTEST_FLAG_GET(filter) << '\n';
    return 1;
}
