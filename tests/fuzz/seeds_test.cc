// SPDX-License-Identifier: Apache-2.0
// What the fuzzers of stored files begin with is what this version writes. When a format changes, the test puts
// the new seeds into a folder that its message names.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "base/endian.h"
#include "raft/quorum_state.h"
#include "raft/snapshot.h"
#include "records/records.h"
#include "storage/directory/directory_sums.h"
#include "storage/directory/meta_properties.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/journal/journal_format.h"
#include "storage/move/move_count.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/offset_index.h"
#include "storage/segment/producer_state.h"
#include "storage/segment/time_index.h"
#include "storage/segment/transaction_index.h"

namespace ottla {
namespace {

using namespace storage;

const Uuid kId{{1, 2, 3}};
const TopicPartition kLog{"orders", PartitionIndex{2}};
constexpr Offset kBase{1000};

/// The checksum's line, which the fuzzer puts there again.
std::string without_crc(std::string text) { return text.substr(0, text.rfind("crc ")); }

std::string chosen(char which, std::string_view text) { return which + std::string(text); }
std::string chosen(char which, const Buffer& bytes) { return chosen(which, bytes.text()); }

ProducerState some_producers() {
    ProducerState state;
    for (int i = 0; i < 3; ++i) {
        state.appended({.producer = ProducerId{5 + i / 2},
                        .epoch = ProducerEpoch{1},
                        .first_sequence = i,
                        .last_sequence = i,
                        .first_offset = kBase + i,
                        .last_offset = kBase + i,
                        .max_timestamp = WallTime{1'700'000'000'000},
                        .transactional = i == 2});
    }
    return state;
}

Buffer some_catalogue() {
    CatalogueEntry entry;
    entry.name = kLog;
    entry.topic_id = kId;
    entry.instance = 9;
    entry.whole = entry.complete = true;
    entry.end = kBase + 10;
    OffsetIndex offsets(kBase, 1 << 20);
    offsets.append(kBase + 4, 4200);
    SegmentEntry segment{.base = kBase, .bytes = 9000, .inlined = true, .offsets = offsets.bytes()};
    segment.first_timestamp = WallTime{1'700'000'000'000};
    entry.segments = {segment};
    entry.epochs = {{LeaderEpoch{0}, kBase}, {LeaderEpoch{3}, kBase + 5}};
    entry.snapshots = {kBase};
    entry.producers = some_producers().image();
    entry.grown = {{kBase, 9500}};
    CatalogueWriter writer(kId, 7, {3});
    writer.add(entry);
    return writer.finish();
}

/// Its first part, without checksum.
std::string catalogue_body() {
    const Buffer file = some_catalogue();
    const size_t plain = load_be<uint32_t>(file.data() + file.size() - 4);
    return std::string(file.text().substr(0, file.size() - 4 - plain - 4));
}

std::string some_journal() {
    const auto entry = [](EntryKind kind, Offset offset = {}) {
        return JournalEntry{.kind = kind, .instance = 9, .offset = offset};
    };
    JournalEntry declare = entry(EntryKind::declare);
    declare.topic_id = kId;
    declare.log = kLog;
    declare.directory_name = "orders-2";
    Codecs codecs;
    BatchBuilder builder(codecs, BatchOptions{.base_offset = kBase});
    builder.append(WallTime{1'700'000'000'000}, std::nullopt, as_bytes("paid"));
    const Buffer batch = *builder.finish();
    std::array<std::byte, kAppendHeaderBytes> head;
    write_append_header(head, 9, kBase, 0, batch.size());
    JournalEntry cut = entry(EntryKind::truncate, kBase);
    cut.segment_base = kBase;
    return "\1\1\1\1" + encode_entry(declare) + encode_entry(entry(EntryKind::create, kBase)) +
           std::string(as_text(head)) + std::string(batch.text()) +
           encode_entry(entry(EntryKind::roll, kBase + 1)) + encode_entry(cut) +
           encode_entry(entry(EntryKind::log_start, kBase));
}

std::string some_snapshot() {
    raft::SnapshotWriting content;
    content.kraft_version = 1;
    content.voters = raft::VoterSet{{raft::Voter{.key = {BrokerId{1}, kId}}}};
    protocol::TopicRecord topic;
    topic.name = kLog.topic;
    topic.topic_id = kId;
    protocol::PartitionRecord partition;
    partition.topic_id = kId;
    partition.replicas = partition.isr = {1};
    partition.leader = 1;
    protocol::ConfigRecord config;
    config.resource_type = 2;
    config.resource_name = kLog.topic;
    config.name = "retention.ms";
    config.value = "5";
    content.records = {{topic, 0}, {partition, 1}, {config, 0}};
    return std::string(raft::encode_snapshot(content).text());
}

struct Seed {
    std::string file;
    std::string bytes;
};

std::vector<Seed> directory_files() {
    const MetaProperties meta{.cluster_id = "cluster", .node_id = BrokerId{1}, .directory_id = kId};
    DirectorySums sums{.generation_id = kId, .stopped = WallTime{1'700'000'000'000}};
    sums.metadata = MetadataEnd{kBase, 900};
    sums.files["meta.properties"] = {90, 0x1234abcd};
    const std::string moved = move_count_text(kId, 4);
    const raft::QuorumState state{LeaderEpoch{5}, BrokerId{1}, {BrokerId{1}, kId}};
    const raft::VoterSet voters{{raft::Voter{.key = {BrokerId{1}, kId}}}};
    LeaderEpochs epochs;
    epochs.assign(LeaderEpoch{0}, Offset{0});
    epochs.assign(LeaderEpoch{3}, Offset{15});
    return {{"directory_files/meta_properties", chosen('\0', to_text(meta))},
            {"directory_files/partition_metadata", chosen('\1', partition_metadata_text(kId))},
            {"directory_files/offset_checkpoint",
             chosen('\2', to_text(OffsetCheckpoint{{kLog, kBase}}))},
            {"directory_files/directory_sums", chosen('\3', without_crc(to_text(sums)))},
            {"directory_files/move_count",
             chosen('\4', without_crc(moved.substr(0, moved.size() / 2)))},
            {"directory_files/quorum_state_0", chosen('\5', raft::to_json(state, 0, voters))},
            {"directory_files/quorum_state_1", chosen('\5', raft::to_json(state, 1, voters))},
            {"directory_files/leader_epochs", chosen('\6', epochs.checkpoint())}};
}

std::vector<Seed> segment_files() {
    OffsetIndex offsets(kBase, 1 << 20);
    TimeIndex times(kBase, 1 << 20);
    TransactionIndex transactions;
    for (int64_t i = 1; i < 4; ++i) {
        offsets.append(kBase + 4 * i, static_cast<uint64_t>(4200 * i));
        times.maybe_append(WallTime{1'700'000'000'000 + i}, kBase + 4 * i);
        transactions.append({ProducerId{i}, kBase + 4 * i, kBase + 4 * i + 1, kBase + 4 * i});
    }
    SegmentSums sums{.generation_id = kId,
                     .base = kBase,
                     .log_bytes = 9000,
                     .offsets = {24, 5},
                     .times = {36, 6}};
    sums.chunks = {{4000, 1}, {9000, 2}};
    const ProducerState producers = some_producers();
    return {{"segment_files/offset_index", chosen('\0', offsets.bytes())},
            {"segment_files/time_index", chosen('\1', times.bytes())},
            {"segment_files/transaction_index", chosen('\2', transactions.bytes())},
            {"segment_files/producer_snapshot", chosen('\3', producers.snapshot())},
            {"segment_files/producer_image", chosen('\4', producers.image())},
            {"segment_files/segment_sums", chosen('\5', sums_bytes(sums))}};
}

void is_in_corpus(const Seed& seed) {
    const std::filesystem::path path = std::filesystem::path(OTTLA_FUZZ_CORPUS) / seed.file;
    std::ifstream file(path, std::ios::binary);
    const std::string there{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    if (there == seed.bytes) return;
    const std::filesystem::path fresh =
        std::filesystem::path(testing::TempDir()) / "ottla-corpus" / seed.file;
    std::filesystem::create_directories(fresh.parent_path());
    std::ofstream(fresh, std::ios::binary) << seed.bytes;
    ADD_FAILURE() << path << " is not what is written today; that is in " << fresh;
}

TEST(FuzzSeeds, AreWhatThisVersionWrites) {
    for (const Seed& seed : directory_files()) is_in_corpus(seed);
    for (const Seed& seed : segment_files()) is_in_corpus(seed);
    is_in_corpus({"catalogue/one_log", catalogue_body()});
    is_in_corpus({"journal/one_log", some_journal()});
    is_in_corpus({"metadata_snapshot/one_topic", some_snapshot()});
}

}  // namespace
}  // namespace ottla
