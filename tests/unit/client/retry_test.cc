// SPDX-License-Identifier: Apache-2.0
#include "client/retry.h"

#include <gtest/gtest.h>

namespace ottla::client {
namespace {

/// The simulator met the first one: a broker whose metadata log is lost gives out no producer ids.
TEST(Retry, ACoordinatorThatIsAwayIsAskedAgain) {
    EXPECT_TRUE(is_retriable(ErrorCode::coordinator_not_available));
    EXPECT_TRUE(is_retriable(ErrorCode::not_coordinator));
    EXPECT_TRUE(is_retriable(ErrorCode::coordinator_load_in_progress));
    EXPECT_FALSE(is_retriable(ErrorCode::group_authorization_failed));
}

}  // namespace
}  // namespace ottla::client
