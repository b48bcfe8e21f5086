// SPDX-License-Identifier: Apache-2.0
// The small text files of a log directory, hurt or made up: the first byte chooses which, the rest is what it
// holds. Where a checksum belongs to it, it is put behind the input.
#include <fmt/format.h>

#include "raft/history_file.h"
#include "raft/quorum_state.h"
#include "storage/directory/directory_sums.h"
#include "storage/directory/kept_folder.h"
#include "storage/directory/meta_properties.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/move/move_count.h"
#include "storage/segment/leader_epochs.h"
#include "tests/fuzz/fuzzers.h"
#include "tests/fuzz/stored.h"

namespace ottla {
namespace {

using fuzz::checksum_holds;
using fuzz::comes_back;

std::string with_crc(std::string_view lines) {
    return fmt::format("{}crc {:08x}\n", lines, crc32c(0, as_bytes(lines)));
}

void meta_properties(std::string_view text) {
    const auto write = [](const auto& meta) { return storage::to_text(meta); };
    (void)comes_back(text, storage::parse_meta_properties, write);
}

void partition_metadata(std::string_view text) {
    (void)comes_back(text, storage::parse_partition_metadata, storage::partition_metadata_text);
}

void offset_checkpoint(std::string_view text) {
    const auto write = [](const auto& entries) { return storage::to_text(entries); };
    (void)comes_back(text, storage::parse_offset_checkpoint, write);
}

void directory_sums(std::string_view text) {
    const auto write = [](const auto& sums) { return storage::to_text(sums); };
    (void)comes_back(text, storage::parse_directory_sums, write);
    const std::string summed = with_crc(text);
    const std::string_view sound = summed;
    (void)comes_back(sound, storage::parse_directory_sums, write);
    checksum_holds(sound, storage::parse_directory_sums);
}

void move_count(std::string_view text) {
    const auto write = [](const auto& mark) {
        return storage::move_count_text(mark.generation_id, mark.moves);
    };
    (void)comes_back(text, storage::parse_move_count, write);
    const std::string once = with_crc(text);
    const std::string twice = once + once;
    const std::string_view sound = twice;
    (void)comes_back(sound, storage::parse_move_count, write);
    checksum_holds(sound, storage::parse_move_count);
}

void quorum_state(std::string_view text) {
    const auto write = [](const auto& state) { return raft::to_json(state, 1, {}); };
    (void)comes_back(text, raft::parse_quorum_state, write);
    (void)raft::parse_history_file(text);
    const auto lineage = raft::Lineage::parse(text);
    if (!lineage) return;
    const raft::HistoryFile history{.lineage = *lineage};
    CHECK(raft::parse_history_file(to_text(history)).value() == history, "a lineage comes back");
}

/// What is served for years: every question has an answer, whatever the file said.
void leader_epochs(std::string_view text) {
    const auto write = [](const auto& epochs) { return epochs.checkpoint(); };
    auto epochs = comes_back(text, storage::LeaderEpochs::parse, write);
    if (!epochs) return;
    const auto& entries = epochs->entries();
    for (size_t i = 0; i < entries.size(); ++i) {
        CHECK(entries[i].start >= Offset{0} && entries[i].epoch >= LeaderEpoch{0},
              "no numbers below 0");
        CHECK(i == 0 || entries[i - 1].start < entries[i].start, "starts rise");
        CHECK(epochs->epoch_at(entries[i].start) == entries[i].epoch,
              "an epoch is found where it begins");
        (void)epochs->end_of(entries[i].epoch, Offset{1000});
    }
    epochs->truncate_start(Offset{10});
    epochs->truncate_end(Offset{20});
}

}  // namespace

void fuzz_directory_files(std::span<const std::byte> input) {
    if (input.empty()) return;
    (void)storage::parse_kept_folder("/logs", as_text(input));
    constexpr auto kFiles = std::to_array<void (*)(std::string_view)>(
        {meta_properties, partition_metadata, offset_checkpoint, directory_sums, move_count,
         quorum_state, leader_epochs});
    kFiles[std::to_integer<size_t>(input[0]) % kFiles.size()](as_text(input.subspan(1)));
}

}  // namespace ottla
