// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "metadata/delta.h"
#include "records/control.h"
#include "remote/backup/backup_revisions.h"
#include "remote/backup/log_copy.h"
#include "remote/backup/point_history.h"
#include "remote/backup/point_merge.h"
#include "remote/backup/restore_progress.h"
#include "remote/backup/roll_call.h"
#include "remote/backup/saved_metadata.h"

namespace ottla::remote {
namespace {

TEST(LogCopy, IsMadeAnewWhenItCannotBeExtendedSafely) {
    const auto extends = [](int64_t now, void (*change)(CopiedLog&)) {
        PartitionBackup copy{.written = WallTime{0},
                             .end = Offset{10},
                             .last_epoch = LeaderEpoch{2},
                             .extents = {{.size = 1000}}};
        CopiedLog log{Offset{0}, Offset{20}, LeaderEpoch{2}, {false, false}, 5000};
        change(log);
        rewind_copy(copy, log, 1000, WallTime{now});
        EXPECT_EQ(copy.end, copy.extents.empty() ? log.start : Offset{10});
        return !copy.extents.empty();
    };
    EXPECT_TRUE(extends(1, [](CopiedLog&) {}));
    EXPECT_FALSE(extends(5000, [](CopiedLog&) {})) << "a tombstone may have come and gone";
    EXPECT_TRUE(extends(5000, [](CopiedLog& log) { log.is_known_intact[1] = true; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.epoch_at_copy_end = LeaderEpoch{3}; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.end = Offset{9}; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.start = Offset{11}; }));
    EXPECT_FALSE(is_oversized({.extents = {{.size = 1000}}}, 500, 1000));
    EXPECT_TRUE(is_oversized({.extents = {{.size = 1000}}}, 499, 1000));
}

TEST(LogCopy, HasOnlyCommittedBatchesAndNoProducers) {
    Codecs codecs;
    Chain log;
    const ProducerId producer{7};
    for (const int64_t base : {0, 2, 4}) {
        BatchBuilder builder(
            codecs, {.transactional = true, .base_offset = Offset{base}, .producer_id = producer});
        builder.append(WallTime{1}, as_bytes("k"), std::nullopt);
        log.append(builder.finish().value());
        log.append(build_end_transaction_batch(
            {producer, ProducerEpoch{0}, WallTime{1}, Offset{base + 1}}, {base != 2, 0}));
    }
    const Buffer copy =
        committed_batches(log.flatten(), {{producer, Offset{2}, Offset{3}, Offset{4}}}).value();
    std::vector<int64_t> offsets;
    for (BatchCursor cursor(copy.span(), BatchCursor::Crc::check);
         cursor.next() == BatchStep::batch;) {
        EXPECT_FALSE(cursor.batch().has_producer() || cursor.batch().is_transactional());
        offsets.push_back(cursor.batch().base_offset().value());
    }
    EXPECT_EQ(offsets, (std::vector<int64_t>{0, 4}));
}

TEST(LogCopy, HasFewExtentsAndWritesEachByteAFewTimes) {
    PartitionBackup copy;
    int64_t written = 0;
    constexpr int64_t kBytes = 3'000'000;
    for (Offset end{1000}; end <= Offset{kBytes}; end = end + 1000) {
        rewind_copy(copy,
                    {Offset{0}, end, kNoLeaderEpoch, std::vector(copy.extents.size() + 1, true), 0},
                    1U << 20U, WallTime{0});
        written += end - copy.end;
        copy.extents.push_back({.size = static_cast<uint32_t>(end - copy.end), .end = end});
        copy.end = end;
        ASSERT_LT(copy.extents.size(), 25U);
    }
    EXPECT_LT(written, 6 * kBytes);
}

TEST(LogCopy, MergesNoExtentWhoseTombstonesMayBeGone) {
    PartitionBackup copy{.end = Offset{7}, .extents = {{.size = 1000, .end = Offset{1}}}};
    for (int64_t end = 2; end <= 7; ++end) copy.extents.push_back({.size = 1, .end = Offset{end}});
    const std::vector is_intact{false, false, false, true, true, true, true, true};
    rewind_copy(copy, {Offset{0}, Offset{9}, kNoLeaderEpoch, is_intact, 0}, 1000, WallTime{1});
    EXPECT_EQ(copy.end, Offset{4});
}

class PointHistoryTest : public testing::Test {
public:
    static constexpr int64_t kHour = 3'600'000;

    /// Each point names its own pack.
    BackupName add(int64_t time, int64_t retention_ms) {
        RestorePoint point{.name = {0, ++serial, WallTime{time}, 0}};
        point.metadata.key = pack_key(point.name, "metadata");
        point.partitions[{}] = std::make_shared<const PartitionBackup>(
            PartitionBackup{.kind = PartitionBackup::Kind::segments, .end = Offset{time}});
        history.add(std::make_shared<const RestorePoint>(point), nullptr);
        list.points[point.name] = 1;
        if (are_damaged) missing.insert(point.metadata.key);
        for (const BackupName& name : history.expired(list, missing, retention_ms, WallTime{time}))
            list.points.erase(name);
        history.keep_only(list);
        return point.name;
    }

    PointHistory history;
    PointList list;
    std::set<std::string> missing;
    bool are_damaged = false;
    uint64_t serial = 0;
};

TEST_F(PointHistoryTest, ThinsPointsOutAndCoversTheWholeRetention) {
    constexpr int64_t kNow = 48 * kHour;
    // A record that is removed just after a point stays until the next one expires.
    constexpr int64_t kMaxDistance = 18 * kHour / 60;
    for (int64_t time = 0; time <= kNow; time += 30'000) add(time, 24 * kHour);
    EXPECT_LT(list.points.size(), 240U);
    int64_t before = list.points.begin()->first.time.value();
    EXPECT_TRUE((24 * kHour) - kMaxDistance <= before && before <= 24 * kHour) << before;
    for (const auto& [name, size] : list.points) {
        EXPECT_LE(name.time.value() - before, 30'000 + std::min((kNow - before) / 8, kMaxDistance));
        before = name.time.value();
    }
}

TEST(PartLists, VisitsNoOffsetsTwiceAlthoughListsRepeatEachOther) {
    constexpr int32_t kLevels = 20;
    PartLists lists;
    const auto part = [](int32_t level, int64_t end) {
        return TailPart{{.key = std::to_string(level), .end = Offset{end}}, level};
    };
    for (int32_t level = 1; level <= kLevels; ++level)
        lists.add(std::to_string(level), {part(level - 1, 1), part(level - 1, 2)});
    int visits = 0;
    lists.walk(part(kLevels, 2), Offset{0},
               [&visits](const TailPart&, PartLists::State) { ++visits; });
    EXPECT_LE(visits, 1 + (2 * kLevels));
}

TEST_F(PointHistoryTest, KeepsHeldPointsAndTheNewestWholeOne) {
    const BackupName held = add(0, 0);
    list.held.insert(held);
    const BackupName expired = add(kHour, 0);
    const BackupName whole = add(2 * kHour, 0);
    are_damaged = true;
    for (int64_t hour = 3; hour < 9; ++hour) add(hour * kHour, 0);
    for (const BackupName& name : {held, expired, whole}) {
        EXPECT_EQ(list.points.contains(name), name != expired);
        EXPECT_EQ(history.names(pack_key(name, "metadata")), name != expired);
    }
}

TEST_F(PointHistoryTest, KeepsTheLastPointBeforeAMissingSegmentAndNotAllAfterIt) {
    history.set_missing_segments({{{}, {Offset{2 * kHour}, Offset{3 * kHour}, {}}}});
    for (int64_t hour = 0; hour < 9; ++hour) add(hour * kHour, 0);
    EXPECT_EQ(list.points.size(), 2U);
    EXPECT_EQ(list.points.begin()->first.time, WallTime{2 * kHour});
}

class RollCallTest : public testing::Test {
public:
    using enum RollCall::Standing;

    void run(const std::vector<RollCall*>& processes, int rounds) {
        for (int round = 0; round < rounds; ++round) {
            for (RollCall* process : processes) {
                const auto actions = process->on_listing(marks, 1000);
                if (actions.write)
                    marks.push_back(ProcessMark::parse(actions.write->name()).value());
                for (const ProcessMark& mark : actions.remove) std::erase(marks, mark);
            }
        }
    }

    std::vector<ProcessMark> marks;
    RollCall first{9, 1};
};

TEST_F(RollCallTest, ARestartWritesAtOnceAndOutlastsALateWriteOfTheDeadProcess) {
    run({&first}, 2);
    EXPECT_EQ(first.standing(), alone);
    RollCall next(2, 1);
    run({&next}, 3);
    EXPECT_EQ(next.standing(), unconfirmed);
    ++marks.front().beat;
    run({&next}, 4);
    EXPECT_EQ(next.standing(), alone);
    EXPECT_EQ(marks.size(), 1U);
}

TEST_F(RollCallTest, ACloneNeverWritesEvenWhileTheOriginalRestarts) {
    run({&first}, 2);
    RollCall clone(2, 2);
    for (int round = 0; round < 9; ++round) {
        run({&clone, &first}, 1);
        EXPECT_EQ(clone.standing(), round < 2 ? waiting : second_of_two);
    }
    EXPECT_EQ(first.standing(), first_of_two);
    run({&clone}, 9);
    RollCall restarted(3, 1);
    run({&clone, &restarted}, 9);
    EXPECT_EQ(clone.standing(), second_of_two);
    EXPECT_EQ(restarted.standing(), first_of_two);
    run({&restarted}, 4);
    EXPECT_EQ(restarted.standing(), alone);
}

TEST(ProcessMark, OfAProcessThatCanBeWokenHasShorterRounds) {
    EXPECT_EQ(ProcessMark{.interval_ms = 5000}.round_ms(), 5000U) << "that of version 0.5";
    for (const uint64_t round_ms : {1000U, 5000U})
        EXPECT_EQ(RollCall(1, 1).on_listing({}, round_ms).write->round_ms(), round_ms);
}

TEST_F(RollCallTest, SilenceCountsOnlyWhileItsOwnMarkIsStored) {
    run({&first}, 2);
    RollCall clone(2, 2);
    for (int round = 0; round < 9; ++round)
        EXPECT_TRUE(clone.on_listing(marks, 1000).remove.empty());
    EXPECT_EQ(clone.standing(), waiting);
}

/// Broker 1 leads in epoch 5.
metadata::MetadataImage image_with(const PartitionId& id) {
    const metadata::MetadataImage empty;
    metadata::MetadataDelta delta(empty);
    EXPECT_TRUE(delta.replay(protocol::TopicRecord{"t", id.first}));
    EXPECT_TRUE(delta.replay(protocol::PartitionRecord{.partition_id = 0,
                                                       .topic_id = id.first,
                                                       .replicas = {1, 2},
                                                       .isr = {1},
                                                       .leader = 1,
                                                       .leader_epoch = 5}));
    return delta.after();
}

TEST(PointMerge, OnlyTheLeaderMovesAnEndBackAndThatIsALoss) {
    const PartitionId id{Uuid{{1}}, PartitionIndex{0}};
    uint32_t generation = 0;
    RestorePoint point;
    int64_t revision = 0;
    const auto merge = [&](int32_t broker, int32_t epoch, int64_t end, int64_t history) {
        const PartitionBackup backup{.kind = PartitionBackup::Kind::batches,
                                     .generation = generation,
                                     .leader_epoch = LeaderEpoch{epoch},
                                     .revision = ++revision,
                                     .history_start = WallTime{history},
                                     .end = Offset{end}};
        const BackupReport report{
            .broker = BrokerId{broker},
            .partitions = {{id, std::make_shared<const PartitionBackup>(backup)}}};
        const auto loss = merge_reports(point, image_with(id),
                                        {{0, decode_report(encode_report(report)).value()}});
        return std::pair(point.find(id)->end.value(), loss.has_value());
    };
    EXPECT_EQ(merge(2, 4, 100, 0), std::pair(100L, false));
    EXPECT_EQ(merge(1, 5, 90, 0), std::pair(100L, false)) << "it has yet to see the last report";
    EXPECT_EQ(merge(2, 4, 50, 7), std::pair(100L, false)) << "a deposed leader";
    EXPECT_EQ(merge(1, 5, 90, 7), std::pair(90L, true));
    EXPECT_EQ(merge(2, 4, 200, 0), std::pair(90L, false)) << "a late report of the lost history";
    generation = 1;
    EXPECT_EQ(merge(1, 5, 90, 7), std::pair(90L, false)) << "the first copy after a restore";
    generation = 2;
    EXPECT_EQ(merge(1, 5, 0, 8), std::pair(0L, true)) << "the leader was not restored";
    EXPECT_TRUE(find_lost_metadata({}, point, {}));
}

TEST(BackupRevisions, TheLastBackupReachesAPointWhateverReportsOvertakeIt) {
    const PartitionId id{Uuid{{1}}, PartitionIndex{0}};
    const auto of_old_leader = [](int64_t revision, int64_t end) {
        return std::make_shared<const PartitionBackup>(PartitionBackup{
            .leader_epoch = LeaderEpoch{4}, .writer = 2, .revision = revision, .end = Offset{end}});
    };
    RestorePoint point{.partitions = {{id, of_old_leader(9, 34)}}};
    const auto merge = [&](int32_t broker, const PartitionBackupPtr& backup) {
        (void)merge_reports(point, image_with(id),
                            {{0, {.broker = BrokerId{broker}, .partitions = {{id, backup}}}}});
        return point.find(id)->end.value();
    };
    BackupRevisions leader;
    const auto round = [&](int64_t end) {
        leader.follow(point.find(id), point.find(id)->writer == 1);
        leader.add({.leader_epoch = LeaderEpoch{5}, .writer = 1, .end = Offset{end}});
        return leader.latest_pointer();
    };
    round(40);
    const PartitionBackupPtr slow = round(44);
    EXPECT_EQ(merge(2, of_old_leader(10, 36)), 36);
    const PartitionBackupPtr last = round(46);
    EXPECT_EQ(merge(1, slow), 44);
    EXPECT_EQ(merge(1, last), 46);
    EXPECT_FALSE(leader.follow(point.find(id), true));

    leader = {};
    const PartitionBackupPtr forgotten = round(48);
    leader = {};
    round(50);
    EXPECT_EQ(merge(1, forgotten), 48);
    EXPECT_TRUE(leader.follow(point.find(id), true)) << "its revision is taken";
    EXPECT_EQ(merge(1, round(50)), 50);
}

TEST(RestoreProgress, IsProvisionalUntilItIsForcedOrHasMostBrokers) {
    const StoreOwner restore{1, Uuid{{1}}};
    std::vector<ObjectInfo> marks;
    const auto after = [&](const StoreOwner& owner, RestoreMark mark, int32_t number) {
        marks.push_back({restore_mark_key(owner, mark, number), 0, {}});
        return is_provisional(restore, marks);
    };
    EXPECT_FALSE(is_provisional(restore, marks)) << "that of an older version";
    EXPECT_TRUE(after(restore, RestoreMark::brokers, 4));
    EXPECT_TRUE(after(restore, RestoreMark::restored, 1));
    EXPECT_TRUE(after(restore, RestoreMark::restored, 2));
    EXPECT_TRUE(after({1, Uuid{{2}}}, RestoreMark::restored, 3));
    EXPECT_FALSE(after(restore, RestoreMark::restored, 3));
    marks.pop_back();
    EXPECT_FALSE(after(restore, RestoreMark::forced, 1));
}

TEST(SavedRetention, IsThatOfTheBrokerWhichKeepsMore) {
    Settings forever;
    Settings small;
    ASSERT_TRUE(forever.set("log.retention.hours", "-1", Settings::Source::file));
    ASSERT_TRUE(small.set("log.retention.bytes", "5", Settings::Source::file));
    EXPECT_EQ(longest_retention({{BrokerId{1}, retention_settings(small)},
                                 {BrokerId{2}, retention_settings(forever)}}),
              (metadata::ConfigValues{{"log.cleanup.policy", "delete"},
                                      {"log.retention.bytes", "-1"},
                                      {"log.retention.ms", "-1"}}));
}

}  // namespace
}  // namespace ottla::remote
