// SPDX-License-Identifier: Apache-2.0
#include "metadata/changes.h"

#include <gtest/gtest.h>

#include "base/uuid.h"

namespace ottla::metadata {
namespace {

using protocol::MetadataRecord;

const Uuid kKept = make_uuid(1, 1);
const Uuid kGone = make_uuid(2, 2);
const Uuid kNew = make_uuid(3, 3);

MetadataRecord partition(const Uuid& topic, int32_t index) {
    protocol::PartitionRecord record;
    record.topic_id = topic;
    record.partition_id = index;
    record.replicas = record.isr = {1};
    record.leader = 1;
    return record;
}

MetadataRecord leader_moves(const Uuid& topic, int32_t index) {
    protocol::PartitionChangeRecord record;
    record.topic_id = topic;
    record.partition_id = index;
    record.leader = 1;
    return record;
}

MetadataRecord registration(int32_t id) {
    protocol::RegisterBrokerRecord record;
    record.broker_id = id;
    record.broker_epoch = id;
    return record;
}

MetadataRecord producer_ids(int64_t next) {
    protocol::ProducerIdsRecord record;
    record.next_producer_id = next;
    return record;
}

std::vector<MetadataRecord> before() {
    return {registration(1),
            registration(2),
            protocol::TopicRecord{"kept", kKept},
            partition(kKept, 0),
            partition(kKept, 1),
            protocol::TopicRecord{"gone", kGone},
            partition(kGone, 0),
            protocol::ConfigRecord{2, "gone", "retention.ms", "7"},
            protocol::ConfigRecord{2, "kept", "retention.ms", "7"}};
}

std::vector<MetadataRecord> meanwhile() {
    return {leader_moves(kKept, 1),
            partition(kKept, 2),
            protocol::RemoveTopicRecord{kGone},
            protocol::TopicRecord{"gone", kNew},
            partition(kNew, 0),
            registration(3),
            protocol::ConfigRecord{2, "kept", "retention.bytes", "8"},
            producer_ids(1000)};
}

void replay(MetadataDelta& delta, const std::vector<MetadataRecord>& records) {
    for (const MetadataRecord& record : records) {
        const Status done = delta.replay(record);
        ASSERT_TRUE(done) << done.error().detail;
    }
}

ImagePtr image_of(const std::vector<MetadataRecord>& records) {
    MetadataDelta delta(MetadataImage{});
    replay(delta, records);
    return delta.finish(Offset{1}, LeaderEpoch{1}, WallTime{1});
}

void expect_same(const MetadataChanges& found, const MetadataChanges& expected) {
    ASSERT_EQ(found.topics.size(), expected.topics.size());
    for (size_t i = 0; i < found.topics.size(); ++i) {
        const auto same = [](const TopicPtr& a, const TopicPtr& b) {
            return a == b || (a != nullptr && b != nullptr && *a == *b);
        };
        EXPECT_TRUE(same(found.topics[i].before, expected.topics[i].before)) << i;
        EXPECT_TRUE(same(found.topics[i].after, expected.topics[i].after)) << i;
        EXPECT_EQ(found.topics[i].partitions, expected.topics[i].partitions) << i;
    }
    EXPECT_EQ(found.brokers, expected.brokers);
    EXPECT_EQ(found.configs, expected.configs);
    EXPECT_EQ(found.features, expected.features);
    EXPECT_EQ(found.producer_ids, expected.producer_ids);
}

TEST(MetadataChanges, OfTwoImagesAreThoseOfTheRecordsInBetween) {
    const ImagePtr old = image_of(before());
    MetadataDelta delta(*old);
    replay(delta, meanwhile());
    const ImagePtr now = delta.finish(Offset{2}, LeaderEpoch{1}, WallTime{1});
    ASSERT_EQ(delta.changes().topics.size(), 3U);
    expect_same(changes_between(*old, *now), delta.changes());

    // A snapshot is the same image, and shares nothing with the one that is known.
    const ImagePtr snapshot = image_of(records_of(*now));
    expect_same(changes_between(*old, *snapshot), delta.changes());
}

TEST(MetadataChanges, OfEqualImagesAreNone) {
    const ImagePtr image = image_of(before());
    expect_same(changes_between(*image, *image_of(records_of(*image))), {});
}

TEST(MetadataChanges, ToTheFirstImageAreEverything) {
    const ImagePtr image = image_of(before());
    MetadataDelta delta(MetadataImage{});
    replay(delta, before());
    expect_same(changes_between({}, *image), delta.changes());
}

TEST(ReplacedEntries, OneRecordCanFreeManyPartitions) {
    MetadataDelta creation{MetadataImage{}};
    replay(creation, {protocol::TopicRecord{"gone", kGone}});
    for (int32_t index = 0; index < 300; ++index) replay(creation, {partition(kGone, index)});
    const ImagePtr full = creation.finish(Offset{301}, LeaderEpoch{1}, WallTime{});
    EXPECT_EQ(replaced_entries({}, *full, creation.changes()), 1U);

    MetadataDelta deletion(*full);
    replay(deletion, {protocol::RemoveTopicRecord{kGone}});
    const ImagePtr empty = deletion.finish(Offset{302}, LeaderEpoch{1}, WallTime{});
    EXPECT_EQ(replaced_entries(*full, *empty, deletion.changes()), 300U);
}

}  // namespace
}  // namespace ottla::metadata
