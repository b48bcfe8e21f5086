// SPDX-License-Identifier: Apache-2.0
// A broker keeps backing up new records while its collector has a backlog on a slow store.
#include <gtest/gtest.h>

#include "tests/sim/backup_scenario.h"

namespace ottla::sim {
namespace {

TEST(BackupCollection, RecordsAreSavedWhileExtentsAreErased) {
    EXPECT_EQ(restore_during_collection(CollectorWork::erase_extents), "");
}

TEST(BackupCollection, RecordsAreSavedWhileErasuresFillTheLink) {
    EXPECT_EQ(restore_during_collection(CollectorWork::erase_many_packs), "");
}

TEST(BackupCollection, RecordsAreSavedWhilePacksAreDeleted) {
    EXPECT_EQ(restore_during_collection(CollectorWork::delete_packs), "");
}

TEST(BackupCollection, RecordsAreSavedWhileOldPointsAreRead) {
    EXPECT_EQ(restore_during_collection(CollectorWork::read_points), "");
}

}  // namespace
}  // namespace ottla::sim
