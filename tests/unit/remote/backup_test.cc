// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "base/uuid.h"
#include "records/control.h"
#include "remote/backup/log_copy.h"
#include "remote/backup/partition_folder.h"
#include "tests/sim/machine.h"
#include "tests/sim/sim_object_store.h"

namespace ottla::remote {
namespace {

TEST(LogCopy, IsMadeAnewWhenItCannotBeExtendedSafely) {
    const PartitionHead copy{.kind = PartitionHead::Kind::batches,
                             .written = WallTime{0},
                             .end = Offset{10},
                             .last_epoch = LeaderEpoch{2},
                             .parts = {{{}, 1000}}};
    const auto extends = [&copy](int64_t now, void (*change)(CopiedLog&)) {
        CopiedLog log{Offset{0}, Offset{20}, 1000, LeaderEpoch{2}, false, 5000};
        change(log);
        return can_extend(copy, log, WallTime{now});
    };
    EXPECT_TRUE(extends(1, [](CopiedLog&) {}));
    EXPECT_FALSE(extends(5000, [](CopiedLog&) {})) << "a tombstone may have come and gone";
    EXPECT_TRUE(extends(5000, [](CopiedLog& log) { log.is_known_intact = true; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.epoch_at_copy_end = LeaderEpoch{3}; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.end = Offset{9}; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.start = Offset{11}; }));
    EXPECT_FALSE(extends(1, [](CopiedLog& log) { log.bytes = 499; }));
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

TEST(SegmentList, KeepsItsInnerPartsWhenItsEndsChange) {
    std::vector<RemoteSegment> segments(3000);
    for (int64_t i = 0; RemoteSegment & segment : segments) {
        segment.id = make_uuid(content_hash(Buffer::copy_of(std::to_string(i))), 1);
        segment.start = Offset{i};
        segment.end = Offset{++i};
        segment.epochs = {{LeaderEpoch{0}, segment.start}};
    }
    const std::vector<Buffer> before = encode_segment_list(segments);
    std::vector<RemoteSegment> decoded;
    for (const Buffer& piece : before) ASSERT_TRUE(decode_segment_list(piece, decoded));
    EXPECT_TRUE(decoded == segments);
    const std::vector<Buffer> after =
        encode_segment_list({segments.begin() + 1, segments.end() - 1});
    ASSERT_GT(after.size(), 4U);
    EXPECT_TRUE(
        std::equal(before.begin() + 1, before.end() - 1, after.begin() + 1, after.end() - 1));
}

/// A leader whose heads list a moving window of parts.
Task<Status> write_backup(BackupStore& store, BackupVersion version) {
    PartitionFolder folder(store, "p/", version);
    CO_TRY_STATUS(co_await folder.open());
    PartitionHead head;
    for (uint64_t i = 0; i < 3; ++i) {
        CO_TRY(head.parts.emplace_back(),
               co_await folder.write_part(Buffer::copy_of(std::to_string(version.serial + i))));
    }
    CO_TRY_STATUS(co_await folder.write_head(head));
    co_return co_await folder.remove_unused();
}

Task<> lead_backup(BackupStore& store, uint32_t epoch, std::string& acknowledged) {
    (void)co_await store.runtime().sleep_for(std::chrono::seconds(20 * epoch));
    for (uint64_t serial = 0; serial < 30; ++serial) {
        const Status written = co_await write_backup(store, {0, epoch, serial});
        if (written) acknowledged = std::max(acknowledged, head_key("p/", {0, epoch, serial}));
    }
}

TEST(PartitionFolder, TheNewestHeadIsAlwaysCompleteDespiteDeposedLeadersAndLateRequests) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        sim::World world(seed);
        sim::Process& process = world.add_machine("m").add_process("p", 1);
        process.start();
        sim::SimBucket bucket(world);
        bucket.faults = {.slow = 50'000, .refused = 50'000, .lost = 50'000};
        sim::SimObjectStore objects(bucket, process.runtime(0), "m");
        BackupStore store(process.runtime(0), objects, 1);
        std::string acknowledged;
        for (uint32_t epoch = 0; epoch < 3; ++epoch)
            process.runtime(0).spawn(lead_backup(store, epoch, acknowledged));
        while (world.step()) {
            std::string newest;
            for (const auto& [key, object] : bucket.objects)
                newest = key.ends_with(".head") ? key : newest;
            EXPECT_GE(newest, acknowledged) << "seed " << seed;
            if (newest.empty()) continue;
            const PartitionHead head =
                decode_partition_head(bucket.objects.at(newest).bytes).value();
            for (const BackupPart& part : head.parts)
                EXPECT_TRUE(bucket.objects.contains(part_key("p/", part.version)))
                    << "seed " << seed;
        }
        EXPECT_EQ(version_of(acknowledged).value().leader_epoch, 2U);
    }
}

}  // namespace
}  // namespace ottla::remote
