// SPDX-License-Identifier: Apache-2.0
// Which points stay for the records that the cluster has removed, and when their extents are erased.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <ranges>

#include "remote/backup/point_history.h"

namespace ottla::remote {
namespace {

class RemovalHistoryTest : public testing::Test {
public:
    static constexpr int64_t kPointsPerHour = 60;
    static constexpr int64_t kPointsPerDay = 24 * kPointsPerHour;
    static constexpr PartitionId kId{Uuid{{1}}, PartitionIndex{0}};

    /// A minute after the last one. The partition is a copy of these offsets.
    void add(int64_t start, int64_t end, std::vector<Extent> extents = {}) {
        ++serial;
        RestorePoint point{.name = {0, serial, WallTime{static_cast<int64_t>(serial) * 60'000}, 0}};
        point.partitions[kId] = std::make_shared<const PartitionBackup>(
            PartitionBackup{.kind = PartitionBackup::Kind::batches,
                            .revision = start + end,
                            .log_start = Offset{start},
                            .end = Offset{end},
                            .extents = std::move(extents)});
        auto& stored = points[point.name];
        stored = {std::make_shared<const RestorePoint>(point),
                  std::make_shared<const TopicPolicies>(topics)};
        history.add(stored.first, stored.second);
        list.points[point.name] = 1;
        if (serial % 5 != 0) return;
        for (const BackupName& name : history.expired(list, {}, 86'400'000, point.name.time)) {
            list.points.erase(name);
            points.erase(name);
        }
        history.keep_only(list);
    }
    /// As another broker does that takes over.
    void read_again() {
        history = {};
        for (const auto& [name, stored] : points) history.add(stored.first, stored.second);
    }
    [[nodiscard]] bool has_point_with(int64_t start, int64_t end) const {
        return std::ranges::any_of(points, [&](const auto& one) {
            const PartitionBackupPtr backup = one.second.first->find(kId);
            return one.second.second->contains(kId.first) && backup->log_start <= Offset{start} &&
                   backup->end >= Offset{end};
        });
    }

    PointHistory history;
    PointList list;
    std::map<BackupName, std::pair<RestorePointPtr, TopicPoliciesPtr>> points;
    TopicPolicies topics{{kId.first, {}}};
    uint64_t serial = 0;
};

TEST_F(RemovalHistoryTest, TheLastPointBeforeARemovalStaysForExactlyTheRetention) {
    for (int64_t end = 1; end <= 700; ++end) add(0, end);
    const BackupName before_mistake = list.points.rbegin()->first;
    add(0, 700);
    for (int64_t age = 0; age < kPointsPerDay + 10; ++age) {
        add(650, 700 + age);
        if (age % 300 == 299) read_again();
        if (age < kPointsPerDay) ASSERT_TRUE(has_point_with(0, 700)) << age;
        if (age < kPointsPerDay - 1) ASSERT_TRUE(list.points.contains(before_mistake)) << age;
    }
    EXPECT_FALSE(has_point_with(0, 1));
    EXPECT_LT(points.size(), 240U);
}

TEST_F(RemovalHistoryTest, RoutineRemovalsAreThinnedWithoutLosingARecord) {
    constexpr int64_t kKept = 30;
    for (int64_t end = kKept; end <= 2 * kPointsPerDay; ++end) {
        add(end - kKept, end);
        if (end % 1000 == 0) read_again();
        if (end % 100 != 0) continue;
        for (int64_t at = std::max<int64_t>(end - kKept - kPointsPerDay, 0); at < end; ++at)
            ASSERT_TRUE(has_point_with(at, at + 1)) << at << " at " << end;
    }
    EXPECT_LT(points.size(), 400U);
}

TEST_F(RemovalHistoryTest, ATopicInTheTrashIsNamedOnlyByItsLastPointWhichStaysWithIt) {
    const Extent extent{.key = pack_key({}, "topic"), .end = Offset{9}};
    for (int i = 0; i < 7; ++i) add(0, 9, {extent});
    topics.clear();
    for (int64_t age = 0; age < kPointsPerDay + 10; ++age) add(0, 9, {extent});
    read_again();
    EXPECT_TRUE(has_point_with(0, 9) && history.names(extent.key)) << "an undelete may need it";
    for (int i = 0; i < 5; ++i) add(0, 0);
    EXPECT_FALSE(history.names(extent.key));
}

TEST_F(RemovalHistoryTest, ACopyThatIsReplacedUnderNewSettingsStays) {
    const auto copy_of = [](uint64_t number) {
        return std::vector<Extent>{{.key = pack_key({0, number}, "topic"), .end = Offset{1}}};
    };
    for (int64_t end = 1; end <= 20 * kPointsPerHour; ++end) {
        if (end == 100) topics[kId.first].compaction = 1;
        add(0, end, copy_of(static_cast<uint64_t>(end < 150 ? end / 3 : 1000)));
    }
    const auto is_named = [&](uint64_t number) { return history.names(copy_of(number)[0].key); };
    EXPECT_FALSE(std::ranges::all_of(std::views::iota(1U, 30U), is_named));
    EXPECT_TRUE(std::ranges::all_of(std::views::iota(33U, 50U), is_named));
}

TEST_F(RemovalHistoryTest, AMergedExtentIsErasedOnlyOnceItsRecordsAreRemoved) {
    const std::string key = pack_key({}, kSharedPack);
    const Extent first{.key = key, .position = 0, .size = 10, .end = Offset{5}};
    const Extent merged{.key = pack_key({0, 1}, "topic"), .end = Offset{12}};
    const ObjectInfo pack{key, kEmptyPackBytes + (2 * (kPackIndexEntryBytes + 10)), {}};
    add(0, 9, {first, {.key = key, .position = 10, .size = 10, .end = Offset{9}}});
    add(0, 12, {first, merged});
    add(3, 12, {first, merged});
    add(6, 12, {merged});
    EXPECT_TRUE(history.is_erasure_due({key, pack.size + 30, {}}, {0, 10}, 1, WallTime{0}))
        << "no point has named one of its extents";
    EXPECT_FALSE(history.is_erasure_due(pack, {0}, 3, WallTime{0}));
    EXPECT_TRUE(history.is_erasure_due(pack, {0}, 3, WallTime{86'400'000}));
    EXPECT_TRUE(history.is_erasure_due(pack, {0}, 4, WallTime{0}));
    history.note_erasure(key, {0});
    EXPECT_FALSE(history.is_erasure_due(pack, {0}, 4, WallTime{0}));
}

}  // namespace
}  // namespace ottla::remote
