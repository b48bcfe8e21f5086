// SPDX-License-Identifier: Apache-2.0
#include "features/groups/group_requests.h"
#include "features/groups/group_settings.h"

#include <gtest/gtest.h>

namespace ottla::coordinator {
namespace {

/// Java's consumer ends on a KAFKA_STORAGE_ERROR from its coordinator.
TEST(CoordinatorError, TroubleWithTheDiskSendsClientsToLookForTheCoordinator) {
    for (const ErrorCode why :
         {ErrorCode::no_space, ErrorCode::io_error, ErrorCode::kafka_storage_error}) {
        EXPECT_EQ(coordinator_error(why), ErrorCode::not_coordinator) << name_of(why);
    }
}

TEST(CoordinatorError, AWaitThatIsCutShortIsRetriable) {
    EXPECT_EQ(coordinator_error(ErrorCode::cancelled), ErrorCode::not_coordinator);
    EXPECT_EQ(coordinator_error(ErrorCode::connection_reset), ErrorCode::coordinator_not_available);
}

}  // namespace
}  // namespace ottla::coordinator
