// SPDX-License-Identifier: Apache-2.0
// The files beside a segment, hurt or made up: the first byte chooses which, the rest is what it holds, with
// its checksum made right.
#include "base/endian.h"
#include "storage/segment/offset_index.h"
#include "storage/segment/producer_state.h"
#include "storage/segment/segment_sums.h"
#include "storage/segment/time_index.h"
#include "storage/segment/transaction_index.h"
#include "tests/fuzz/fuzzers.h"
#include "tests/fuzz/stored.h"

namespace ottla {
namespace {

using Bytes = std::span<const std::byte>;
using storage::ProducerState;

constexpr Offset kBase{1000};
constexpr int64_t kIndexBytes = 1 << 20;
constexpr uint64_t kLogBytes = 1 << 16;

/// A tail of zeros is not part of an index.
void is_front_of(const Buffer& written, Bytes input) {
    CHECK(written.size() <= input.size(), "no more than was read");
    CHECK(std::ranges::equal(written.span(), input.first(written.size())), "what was read");
}

void offset_index(Bytes input) {
    storage::OffsetIndex index(kBase, kIndexBytes);
    if (!index.load(input, kLogBytes)) return;
    is_front_of(index.bytes(), input);
    for (size_t i = 0; i < index.size(); ++i) {
        const auto entry = index.entry(i);
        CHECK(index.lookup(entry.offset) == entry && entry.position < kLogBytes, "it is found");
    }
    index.truncate_to(kBase + 5);
    CHECK(index.last().offset < kBase + 5, "what was cut is gone");
}

void time_index(Bytes input) {
    storage::TimeIndex index(kBase, kIndexBytes);
    if (!index.load(input)) return;
    is_front_of(index.bytes(), input);
    for (size_t i = 0; i < index.size(); ++i) {
        CHECK(index.lookup(index.entry(i).timestamp) == index.entry(i), "it is found");
    }
    index.truncate_to(kBase + 5);
}

void transaction_index(Bytes input) {
    storage::TransactionIndex index;
    if (!index.load(input, kBase)) return;
    CHECK(std::ranges::equal(index.bytes().span(), input), "what was read");
    std::vector<storage::AbortedTransaction> found;
    (void)index.collect(kBase, kBase + 100, found);
    index.truncate_to(kBase + 5);
}

/// A life with what was read: retries, a new epoch, markers, expiry.
void live_with(ProducerState& state) {
    for (const ProducerState::LastBatch& last : state.last_batches()) {
        storage::ProducerBatch batch{.producer = last.producer, .epoch = last.epoch};
        batch.first_sequence = batch.last_sequence = 0;
        batch.first_offset = batch.last_offset = Offset{1 << 20};
        (void)state.check(batch);
        batch.control = true;
        (void)state.marker_appended(batch, true, 1);
    }
    CHECK(!state.first_open_transaction(), "every transaction has ended");
    state.expire_before(WallTime{INT64_MAX});
}

void producers(ProducerState& state) {
    const Buffer image = state.image();
    ProducerState again;
    CHECK(again.load_image(image).has_value(), "a catalogue can say what was read");
    CHECK(again.image() == image, "and says the same");
    live_with(state);
}

void producer_snapshot(Bytes input) {
    constexpr size_t kCovered = 6;
    std::vector<std::byte> bytes(input.begin(), input.end());
    ProducerState state;
    (void)state.load_snapshot(bytes);
    if (bytes.size() < kCovered) return;
    store_be<uint32_t>(bytes.data() + 2, crc32c(0, Bytes(bytes).subspan(kCovered)));
    if (!state.load_snapshot(bytes)) return;
    const Buffer written = state.snapshot();
    ProducerState again;
    CHECK(again.load_snapshot(written.span()) && again.snapshot() == written, "it comes back");
    producers(state);
}

void producer_image(Bytes input) {
    ProducerState state;
    if (state.load_image(Buffer::copy_of(input))) producers(state);
}

void segment_sums(Bytes input) {
    constexpr size_t kCovered = 12;
    std::vector<std::byte> bytes(input.begin(), input.end());
    if (bytes.size() < kCovered) return;
    store_be<uint32_t>(bytes.data() + 8, crc32c(0, Bytes(bytes).subspan(kCovered)));
    const auto parse = [](std::string_view text) { return storage::parse_sums(as_bytes(text)); };
    const auto sums = storage::parse_sums(bytes);
    if (!sums) return;
    CHECK(storage::parse_sums(storage::sums_bytes(*sums).span()) == sums, "it comes back");
    fuzz::checksum_holds(as_text(bytes), parse);
    (void)storage::check_heads(bytes, 0, *sums);
    (void)storage::check_heads(bytes, sums->log_bytes / 2, *sums);
}

}  // namespace

void fuzz_segment_files(Bytes input) {
    if (input.empty()) return;
    constexpr auto kFiles =
        std::to_array<void (*)(Bytes)>({offset_index, time_index, transaction_index,
                                        producer_snapshot, producer_image, segment_sums});
    kFiles[std::to_integer<size_t>(input[0]) % kFiles.size()](input.subspan(1));
}

}  // namespace ottla
