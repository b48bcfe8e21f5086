// SPDX-License-Identifier: Apache-2.0
// TestTimeout: ends the program with the name of a test that hangs. The timeout of ctest would name only the shard.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>

namespace ottla::test {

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

}  // namespace ottla::test
