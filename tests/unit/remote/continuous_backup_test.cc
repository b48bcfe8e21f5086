// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "base/endian.h"
#include "metadata/backup.h"
#include "metadata/delta.h"
#include "metadata/effective_settings.h"
#include "metadata/extensions.h"
#include "remote/backup/coverage.h"
#include "remote/backup/findings.h"
#include "remote/backup/heads.h"
#include "remote/backup/later_backups.h"
#include "remote/backup/log_copy.h"
#include "remote/backup/log_ends.h"
#include "remote/backup/log_tail.h"
#include "remote/backup/offset_barrier.h"
#include "remote/backup/part_lists.h"
#include "remote/backup/point_history.h"
#include "remote/backup/point_merge.h"
#include "tests/sim/random.h"

namespace ottla::remote {
namespace {

/// A log whose records have one byte each.
class LogTailTest : public testing::Test {
public:
    static constexpr int64_t kLarge = 1 << 20;

    void copy_to(Offset end) {
        while (backup.tail->end < end) {
            TailStep step = next_tail_step(backup, false, kLarge);
            if (static_cast<size_t>(end - step.from) >= step.max_bytes)
                step = next_tail_step(backup, true, kLarge);
            const int64_t size = std::min(end - step.from, 8 * kLarge);
            Extent extent{next_key(size < kLarge ? kSharedPack : "topic"), 0,
                          static_cast<uint32_t>(size), 0, step.from + size};
            uploaded += size;
            extend_tail(*backup.tail, step, std::move(extent));
            while (const std::optional<Buffer> list = next_list(*backup.tail)) {
                const std::string key = next_key("topic");
                stored_lists[key] = *list;
                replace_by_list(*backup.tail, *list, {.key = key});
            }
        }
    }
    std::string next_key(std::string_view suffix) { return pack_key({0, ++serial}, suffix); }
    /// As a restore finds them.
    std::vector<Extent> extents() {
        std::vector<Extent> found;
        for (bool is_whole = false; !std::exchange(is_whole, true);) {
            found.clear();
            std::vector<TailPart> unread;
            for (const TailPart& root : backup.tail->parts) {
                lists.walk(root, backup.end, [&](const TailPart& part, PartLists::State state) {
                    if (state == PartLists::State::records) found.push_back(part.extent);
                    if (state == PartLists::State::unread_list) unread.push_back(part);
                });
            }
            for (const auto& [list, level] : unread)
                lists.add(list.key, decode_part_list(stored_lists.at(list.key), level).value());
            is_whole = unread.empty();
        }
        found.insert(found.end(), backup.tail->recent.begin(), backup.tail->recent.end());
        return found;
    }

    PartitionBackup backup{.tail = LogTail()};
    std::map<std::string, Buffer> stored_lists;
    PartLists lists;
    int64_t uploaded = 0;
    uint64_t serial = 0;
};

TEST_F(LogTailTest, HasEveryOffsetOnceAtAnyRateAndWithRetention) {
    sim::Random random(1);
    Offset end{0};
    for (int round = 0; round < 2000; ++round) {
        const uint64_t max_bytes = 1ULL << random.below(26);
        end = end + 1 + static_cast<int64_t>(random.below(max_bytes));
        if (random.below(100) == 0) {
            backup.log_start = backup.end = backup.end + ((end - backup.end) / 3);
            trim_tail(*backup.tail, backup.end);
        }
        if (random.below(5) == 0) continue;
        copy_to(end);
        Offset next = backup.end;
        for (const Extent& extent : extents()) {
            const Offset start = extent.end - int64_t{extent.size};
            ASSERT_TRUE(next == backup.end ? start <= next : start == next) << round;
            ASSERT_GT(extent.end, next) << round;
            next = extent.end;
        }
        ASSERT_EQ(next, end);
    }
}

TEST_F(LogTailTest, AWeekAtAHighRateIsUploadedOnceAndTakesLittleOfAPoint) {
    Offset end{0};
    for (int round = 0; round < 7 * 4320; ++round) {
        end = end + (40 * kLarge) + 1000;
        copy_to(end);
        ASSERT_LT(backup.tail->parts.size() + backup.tail->recent.size(), 45U);
    }
    EXPECT_LT(uploaded, end.value() + (end.value() / 40)) << "a round repeats less than 1 MiB";
}

TEST_F(LogTailTest, ASlowLogHasFewExtentsInSharedPacks) {
    for (Offset end{1000}; end < Offset{5 * kLarge}; end = end + 1000) {
        copy_to(end);
        ASSERT_LT(backup.tail->recent.size(), 25U);
    }
    EXPECT_EQ(backup.tail->parts.size(), 4U);
    EXPECT_LT(uploaded, 6 * 5 * kLarge);
}

TEST_F(LogTailTest, WritesAgainWhatIsMissingOrHasDeletedRecords) {
    RestorePoint point;
    copy_to(Offset{100});
    EXPECT_FALSE(has_stale_extents(backup, point));
    backup.log_start = backup.end = Offset{50};
    trim_tail(*backup.tail, backup.end);
    EXPECT_TRUE(has_stale_extents(backup, point));
    copy_to(Offset{(20 * kLarge) + 50});
    copy_to(Offset{(20 * kLarge) + 60});
    EXPECT_FALSE(has_stale_extents(backup, point));
    point.name.generation = 1;
    EXPECT_TRUE(has_stale_extents(backup, point));
    cut_at_missing_part(*backup.tail, backup.end, {backup.tail->parts.at(1).extent.key});
    EXPECT_EQ(backup.tail->end, Offset{(8 * kLarge) + 50});
    EXPECT_TRUE(backup.tail->recent.empty());
}

TEST_F(LogTailTest, APointHasFormat2OnlyWithATail) {
    copy_to(Offset{(100 * kLarge) + 1});
    RestorePoint point{.partitions = {{{}, std::make_shared<const PartitionBackup>(backup)}}};
    const Buffer bytes = encode_point(point);
    EXPECT_EQ(decode_point(bytes)->find({})->tail, backup.tail);
    EXPECT_EQ(head_fields(bytes).error().code, ErrorCode::unsupported_version) << "as in 0.4.0";
    drop_tails(point);
    EXPECT_EQ(load_be<int16_t>(encode_point(point).data()), 1);
}

TEST(PointHistory, KnowsWhichExtentsOfASharedPackAreStillNamed) {
    const std::string key = pack_key({}, kSharedPack);
    PointHistory history;
    PointList list;
    for (const uint32_t serial : {1U, 2U, 3U}) {
        RestorePoint point{.name = {0, serial}};
        PartitionBackup backup;
        for (uint32_t position = serial; position <= 3; ++position)
            backup.extents.push_back({.key = key, .position = position});
        point.partitions[{}] = std::make_shared<const PartitionBackup>(backup);
        history.add(std::make_shared<const RestorePoint>(point), nullptr);
        list.points[point.name] = 1;
    }
    EXPECT_EQ(history.used_positions(key, list, 0), std::nullopt);
    EXPECT_EQ(history.used_positions(key, list, 3), (std::vector<uint32_t>{3}));
    list.held.insert({0, 2});
    EXPECT_EQ(history.used_positions(key, list, 3), (std::vector<uint32_t>{2, 3}));
}

TEST(LogCopy, IsDueWhenItsOldestExtentHasReachedTheCompactionLag) {
    const PartitionBackup copy{.extents = {{.key = pack_key({0, 1, WallTime{100}}, "t")},
                                           {.key = pack_key({0, 2, WallTime{190}}, "t")}}};
    EXPECT_FALSE(is_past_compaction_lag(copy, 100, WallTime{199}));
    EXPECT_TRUE(is_past_compaction_lag(copy, 100, WallTime{200}));
    EXPECT_FALSE(is_past_compaction_lag(copy, INT64_MAX, WallTime{200}));
}

PartitionBackupPtr plain_backup(int64_t start, int64_t end, int32_t epoch, int64_t history = 0) {
    return std::make_shared<const PartitionBackup>(
        PartitionBackup{.leader_epoch = LeaderEpoch{history == 0 ? 0 : 2},
                        .revision = end,
                        .history_start = WallTime{history},
                        .log_start = Offset{start},
                        .end = Offset{start},
                        .tail = LogTail{.end = Offset{end}, .last_epoch = LeaderEpoch{epoch}}});
}

TEST(LogEnds, GiveNoTimeAtWhichTheLogWasLongerAndStayClose) {
    LogEnds ends;
    for (int64_t second = 1; second <= 1000; ++second)
        ends.note(Offset{10 * second}, WallTime{1000 * second});
    EXPECT_EQ(ends.complete_at(Offset{9}), std::nullopt);
    for (int64_t end = 10; end <= 10'000; ++end) {
        const int64_t time = ends.complete_at(Offset{end}).value_or(kNoTimestamp).value();
        ASSERT_LE(time, 100 * end);
        ASSERT_GE(time, std::max<int64_t>((100 * end) - 150'000, 1000));
    }
    ends.note(Offset{10'000}, WallTime{2'000'000});
    EXPECT_EQ(ends.complete_at(Offset{10'000}), WallTime{2'000'000});
}

TEST(LogCopy, KeepsItsBacklogUntilAnOlderLeaderWritesIt) {
    PartitionBackup copy{.kind = PartitionBackup::Kind::batches, .written = WallTime{500}};
    set_complete_at(copy, WallTime{100});
    RestorePoint point;
    point.partitions[{}] = std::make_shared<const PartitionBackup>(copy);
    const Result<RestorePoint> stored = decode_point(encode_point(point));
    ASSERT_TRUE(stored.has_value());
    EXPECT_EQ(complete_at(*stored->find({})), WallTime{100});
    EXPECT_TRUE(has_backlog(*stored->find({})));
    copy.written = WallTime{600};
    EXPECT_FALSE(has_backlog(copy));
    set_complete_at(copy, WallTime{700});
    EXPECT_EQ(copy.written, WallTime{700});
    EXPECT_TRUE(copy.aborted.empty());
}

TEST(BackupFindings, AMissedConfirmationIsAWarningBeforeTheBackupIsBehind) {
    const Settings settings;
    const WallTime confirmed{1000 * confirmation_interval_ms(settings)};
    const auto judge = [&](int64_t seconds) {
        const WallTime point{confirmed.value() + (1000 * seconds)};
        std::vector<BackupFinding> findings;
        // The leader has last reported a little before the confirmation that it misses.
        judge_partition({.topic = "orders",
                         .source = PartitionEvidence::Source::tail,
                         .as_of = WallTime{confirmed.value() - 5000},
                         .expected = point,
                         .confirmation_due = last_due_confirmation(settings, point)},
                        max_normal_lag_ms(settings), findings);
        const std::vector<FindingText> lines = describe_findings(findings, 1);
        return lines.empty() || !lines.front().is_warning ? "" : lines.front().text;
    };
    EXPECT_EQ(judge(114), "");
    EXPECT_TRUE(judge(115).contains("was not confirmed by their leaders")) << judge(115);
    EXPECT_TRUE(judge(115).contains("orders (2 min, since")) << judge(115);
    EXPECT_TRUE(judge(311).contains("is behind")) << judge(311);
}

TEST(BackupFindings, EverySilentTopicAndEveryPossibleResetIsNamed) {
    std::vector<BackupFinding> findings;
    for (int i = 0; i < 50; ++i) {
        findings.push_back({.kind = BackupFinding::Kind::lagging, .subject = std::to_string(i)});
        judge_group(std::to_string(i), {.may_be_reset = true, .withheld_since = WallTime{1}},
                    WallTime{2}, findings);
    }
    const std::vector<FindingText> lines = describe_findings(findings, SIZE_MAX);
    EXPECT_EQ(lines.size(), 6);
    for (const FindingText& line : lines)
        EXPECT_FALSE(line.is_warning || line.text.ends_with("...")) << line.text;
}

TEST(LaterBackups, KeepsOnlyWhatCoversTheRecordsThatRetentionHasDeleted) {
    LaterBackups later;
    for (int64_t end = 1000; end > 100; end -= 10)
        later.add(0, {{{}, plain_backup(std::max<int64_t>(end - 300, 0), end, 0)}}, {});
    const auto found = later.after({}, 0, plain_backup(0, 100, 0).get());
    EXPECT_LE(found.links.size(), 5U);
    Offset end{100};
    for (const auto& link : found.links) {
        EXPECT_LE(link.backup->log_start, end);
        end = link.backup->records_end();
    }
    EXPECT_EQ(end, Offset{1000});
}

TEST(LaterBackups, AnotherHistoryCountsOnceItHasRecordsOfItsOwn) {
    const auto ends_after = [](uint32_t generation,
                               const std::vector<PartitionBackupPtr>& newest_first) {
        LaterBackups later;
        for (const PartitionBackupPtr& backup : newest_first)
            later.add(generation, {{{}, backup}}, {});
        const LaterEnds ends = later.after({}, 0, plain_backup(0, 100, 0).get()).ends;
        return std::pair(ends.end.value(), ends.other_end.value());
    };
    EXPECT_EQ(ends_after(0, {plain_backup(0, 50, 0, 1)}), std::pair(0L, 0L));
    EXPECT_EQ(ends_after(0, {plain_backup(0, 60, 2, 1)}), std::pair(0L, 60L));
    EXPECT_EQ(ends_after(1, {plain_backup(0, 200, 9, 1), plain_backup(0, 100, 0, 1)}),
              std::pair(200L, 0L))
        << "a restore that gave up nothing";
    EXPECT_EQ(ends_after(1, {plain_backup(0, 200, 9, 1), plain_backup(0, 90, 0, 1)}),
              std::pair(0L, 200L));
}

/// Broker 1 leads the offsets, and broker 2 the topic "t".
class ContinuousBackupTest : public testing::Test {
public:
    ContinuousBackupTest() {
        for (const int32_t broker : {1, 2}) {
            const Uuid id{{static_cast<uint8_t>(broker)}};
            add_broker(broker, metadata::kContinuousBackupLevel);
            replay(protocol::TopicRecord{broker == 1 ? "__consumer_offsets" : "t", id});
            replay(protocol::PartitionRecord{.partition_id = 0,
                                             .topic_id = id,
                                             .replicas = {broker},
                                             .isr = {broker},
                                             .leader = broker,
                                             .leader_epoch = 5});
        }
    }

    void replay(const protocol::MetadataRecord& record) {
        metadata::MetadataDelta delta(image);
        ASSERT_TRUE(delta.replay(record));
        image = metadata::MetadataImage(delta.after());
    }
    void add_broker(int32_t id, int16_t level) {
        protocol::RegisterBrokerRecord record;
        record.broker_id = id;
        record.features.push_back({std::string(metadata::kOttlaVersion), 0, level});
        replay(record);
    }
    void configure(std::string_view topic, std::string_view name, const std::string& value) {
        replay(protocol::ConfigRecord{static_cast<int8_t>(metadata::ResourceType::topic),
                                      std::string(topic), std::string(name), value});
    }
    [[nodiscard]] std::string_view excluded_by() const {
        const auto settings = metadata::EffectiveSettings({}, BrokerId{1}).at(image);
        return coverage_of(image, settings.settings(), "t").excluded_by;
    }
    /// Returns the end of the offsets that the next point restores.
    int64_t next_point(int64_t offsets_end) {
        const RestorePoint before = decode_point(encode_point(point)).value();
        point.partitions[offsets] = std::make_shared<const PartitionBackup>(
            PartitionBackup{.kind = PartitionBackup::Kind::batches,
                            .end = Offset{offsets_end},
                            .extents = {{.end = Offset{offsets_end}}},
                            .is_held_back = true});
        advance_barrier(point, before, image, reports, ++barriers);
        return point.find_restorable(offsets)->end.value();
    }
    void pass(int32_t broker, int32_t epoch = 5) {
        reports[static_cast<uint64_t>(broker)] = {
            .broker = BrokerId{broker},
            .passed_barrier = point.barrier,
            .leaderships = leadership_hash(broker == 1 ? offsets : output, LeaderEpoch{epoch})};
    }

    const PartitionId offsets{Uuid{{1}}, PartitionIndex{0}};
    const PartitionId output{Uuid{{2}}, PartitionIndex{0}};
    metadata::MetadataImage image;
    RestorePoint point;
    std::map<uint64_t, BackupReport> reports;
    uint64_t barriers = 0;
};

TEST_F(ContinuousBackupTest, OffsetsAreRestoredOnceEveryLeaderHasPassedTheirBarrier) {
    EXPECT_EQ(next_point(10), 0);
    pass(1);
    EXPECT_EQ(next_point(20), 0);
    pass(2, 4);
    EXPECT_EQ(next_point(20), 0) << "it has led in another epoch";
    pass(2);
    EXPECT_EQ(next_point(30), 10) << "the barrier is older than the later commits";
    EXPECT_EQ(next_point(30), 10) << "a report counts for one barrier";
    pass(1);
    pass(2);
    reports[2].partitions[output] =
        std::make_shared<const PartitionBackup>(PartitionBackup{.end = Offset{1}});
    EXPECT_EQ(next_point(30), 10) << "the point has not taken the output";
    point.partitions[output] = reports[2].partitions[output];
    EXPECT_EQ(next_point(30), 30);
    EXPECT_EQ(point.barrier, 0U);
}

TEST_F(ContinuousBackupTest, ATailInAPointGetsNoShorter) {
    int64_t revision = 0;
    const auto merge = [&](std::optional<int64_t> end) {
        PartitionBackup backup{.leader_epoch = LeaderEpoch{5}, .revision = ++revision};
        if (end) backup.tail = LogTail{.end = Offset{*end}};
        const BackupReport report{
            .broker = BrokerId{2},
            .partitions = {{output, std::make_shared<const PartitionBackup>(backup)}}};
        EXPECT_FALSE(merge_reports(point, image, {{0, report}}));
        return point.find(output)->records_end().value();
    };
    EXPECT_EQ(merge(100), 100);
    EXPECT_EQ(merge(50), 100);
    EXPECT_EQ(merge(std::nullopt), 0) << "the topic has opted out";
}

TEST_F(ContinuousBackupTest, OnlyTheLeaderConfirmsThatABackupIsComplete) {
    int64_t revision = 0;
    const auto confirm = [&](int32_t broker) {
        PartitionBackup backup{.leader_epoch = LeaderEpoch{5}, .revision = ++revision};
        backup.tail = LogTail{.complete_at = WallTime{revision}};
        const BackupReport report{
            .broker = BrokerId{broker},
            .partitions = {{output, std::make_shared<const PartitionBackup>(backup)}}};
        EXPECT_FALSE(merge_reports(point, image, {{0, report}}));
        return complete_at(*point.find(output)).value();
    };
    EXPECT_EQ(confirm(2), 1);
    EXPECT_EQ(confirm(2), 2);
    EXPECT_EQ(confirm(1), 2);
}

TEST_F(ContinuousBackupTest, OnlyADeletedTopicLosesItsTailWithoutAReport) {
    point.partitions[output] =
        std::make_shared<const PartitionBackup>(PartitionBackup{.tail = LogTail{.end = Offset{9}}});
    drop_tails_of_deleted_topics(point, image);
    EXPECT_EQ(point.find(output)->records_end(), Offset{9});
    replay(protocol::RemoveTopicRecord{output.first});
    drop_tails_of_deleted_topics(point, image);
    EXPECT_EQ(load_be<int16_t>(encode_point(point).data()), 1);
}

TEST_F(ContinuousBackupTest, CoverageNamesWhatKeepsATopicOut) {
    EXPECT_EQ(excluded_by(), "ottla.backup.continuous=tiered") << "after an upgrade";
    configure("t", "remote.storage.enable", "true");
    EXPECT_EQ(excluded_by(), "");
    configure("t", "remote.storage.enable", "false");
    configure(metadata::kBackupResource, metadata::kBackupDefaultContinuous, "all");
    EXPECT_EQ(excluded_by(), "");
    add_broker(3, 1);
    EXPECT_EQ(excluded_by(), "") << "0.3.0 reads no points";
    add_broker(4, 3);
    EXPECT_EQ(excluded_by(), "a broker that runs Ottla 0.4");
    EXPECT_FALSE(metadata::check_extension_setting(image, "ottla.backup.enable"));
    configure("t", "remote.log.copy.disable", "true");
    EXPECT_EQ(excluded_by(), "remote.log.copy.disable=true");
    configure("t", "ottla.backup.enable", "false");
    EXPECT_EQ(excluded_by(), "ottla.backup.enable=false");
}

}  // namespace
}  // namespace ottla::remote
