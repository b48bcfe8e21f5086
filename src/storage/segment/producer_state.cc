// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/producer_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "base/crc32c.h"
#include "base/endian.h"
#include "ottla/check.h"
#include "records/batch.h"
#include "storage/segment/zero_sectors.h"

namespace ottla::storage {

namespace {

constexpr int32_t kMaxSequence = std::numeric_limits<int32_t>::max();
constexpr int16_t kSnapshotVersion = 1;
/// transaction.version that gives a transaction's end an epoch above that of its records.
constexpr int16_t kFirstWithOwnEpoch = 2;
constexpr ProducerEpoch kLastProducerEpoch{std::numeric_limits<int16_t>::max()};
constexpr size_t kSnapshotHeader = 2 + 4 + 4;
constexpr size_t kSnapshotEntry = 8 + 2 + 4 + 8 + 4 + 8 + 4 + 8;
/// A producer that gave up is never taken off the list; this many are enough for those that try again.
constexpr size_t kMostRefused = 1000;

int32_t sequence_before(int32_t sequence, int32_t count) {
    if (sequence >= count) return sequence - count;
    return kMaxSequence - count + (sequence + 1);
}

/// Has an entry of a snapshot numbers that a producer can have?
bool is_sound(const std::byte* entry) {
    const auto last_offset = load_be<int64_t>(entry + 14);
    const auto delta = load_be<int32_t>(entry + 22);
    return load_be<int64_t>(entry) >= 0 && load_be<int32_t>(entry + 10) >= -1 && delta >= 0 &&
           (last_offset < 0 || delta <= last_offset) && load_be<int32_t>(entry + 34) >= -1;
}

}  // namespace

int32_t ProducerState::StoredBatch::first_sequence() const {
    return sequence_before(last_sequence, offset_delta);
}

void ProducerState::Window::push(StoredBatch batch) {
    if (size_ == kDepth) {
        std::shift_left(batches_.begin(), batches_.end(), 1);
        --size_;
    }
    batches_[size_++] = batch;
}

void ProducerState::Window::insert_older(StoredBatch batch) {
    const auto known = [&batch](const StoredBatch& b) {
        return b.last_offset == batch.last_offset;
    };
    if (empty() || std::ranges::any_of(batches(), known)) return;
    if (batch.last_offset > newest().last_offset) return;
    size_t at = 0;
    while (at < size_ && batches_[at].last_offset < batch.last_offset) ++at;
    if (size_ == kDepth) {
        if (at == 0) return;  // Older than the oldest of five.
        std::shift_left(batches_.begin(), batches_.begin() + static_cast<ptrdiff_t>(at), 1);
        batches_[at - 1] = batch;
        return;
    }
    const auto begin = batches_.begin() + static_cast<ptrdiff_t>(at);
    std::shift_right(begin, batches_.begin() + static_cast<ptrdiff_t>(size_) + 1, 1);
    batches_[at] = batch;
    ++size_;
}

bool ProducerState::Window::operator==(const Window& other) const {
    return std::ranges::equal(batches(), other.batches());
}

Result<std::optional<DuplicateBatch>> ProducerState::check(const ProducerBatch& batch) const {
    if (batch.producer == kNoProducer || faults_.planted("accept-out-of-sequence"))
        return std::nullopt;
    const auto found = producers_.find(batch.producer);
    if (found == producers_.end()) return check_first(batch);
    const Producer& producer = found->second;
    if (batch.epoch < producer.epoch) {
        return fail(
            ErrorCode::invalid_producer_epoch,
            fmt::format("producer {} is at epoch {}, but the batch has epoch {}",
                        batch.producer.value(), producer.epoch.value(), batch.epoch.value()));
    }
    if (batch.first_sequence == kNoSequence) return std::nullopt;
    auto sequence = check_sequence(producer, batch);
    if (!sequence) TRY_STATUS(check_first(batch));
    TRY(const auto duplicate, std::move(sequence));
    if (!duplicate && producer.transaction_start && !batch.transactional) {
        return fail(ErrorCode::invalid_txn_state,
                    fmt::format("producer {} has an ongoing transaction, but the batch is not "
                                "transactional",
                                batch.producer.value()));
    }
    return duplicate;
}

Result<std::optional<DuplicateBatch>> ProducerState::check_sequence(
    const Producer& producer, const ProducerBatch& batch) const {
    if (batch.epoch > producer.epoch) {
        if (batch.first_sequence == 0 || producer.epoch == kNoProducerEpoch) return std::nullopt;
        return fail(ErrorCode::out_of_order_sequence_number,
                    fmt::format("producer {} must start epoch {} with sequence 0, not {}",
                                batch.producer.value(), batch.epoch.value(), batch.first_sequence));
    }
    for (const StoredBatch& stored : producer.window.batches()) {
        if (stored.first_sequence() == batch.first_sequence &&
            stored.last_sequence == batch.last_sequence) {
            return DuplicateBatch{stored.first_offset(), stored.timestamp};
        }
    }
    if (producer.window.empty()) return check_first(batch);
    const int32_t expected = sequence_after(producer.window.newest().last_sequence, 1);
    if (batch.first_sequence == expected) return std::nullopt;
    return fail(
        ErrorCode::out_of_order_sequence_number,
        fmt::format("out of order sequence number for producer {} epoch {}: expected {}, but the "
                    "batch has {}",
                    batch.producer.value(), batch.epoch.value(), expected, batch.first_sequence));
}

Status ProducerState::check_marker(const TransactionMarker& marker) const {
    if (marker.producer.value() < 0) {
        return fail(ErrorCode::invalid_producer_epoch,
                    "a transaction marker requires a producer id");
    }
    const auto found = producers_.find(marker.producer);
    if (found == producers_.end()) return {};
    const Producer& producer = found->second;
    const bool is_again = marker.epoch == producer.epoch &&
                          (!producer.transaction_start || marker.epoch == kLastProducerEpoch);
    const bool is_new = marker.version >= kFirstWithOwnEpoch ? marker.epoch > producer.epoch
                                                             : marker.epoch >= producer.epoch;
    if (!is_new && !is_again) {
        return fail(
            ErrorCode::invalid_producer_epoch,
            fmt::format("producer {} is at epoch {}, but the marker (transaction version {}) has "
                        "epoch {}",
                        marker.producer.value(), producer.epoch.value(), marker.version,
                        marker.epoch.value()));
    }
    if (marker.end.coordinator_epoch < producer.coordinator_epoch) {
        return fail(ErrorCode::transaction_coordinator_fenced,
                    fmt::format("the marker has coordinator epoch {1}, older than the current "
                                "coordinator epoch {0}",
                                producer.coordinator_epoch, marker.end.coordinator_epoch));
    }
    return {};
}

/// Of a producer without batches here: they expired, or were deleted. Any sequence is accepted (trap 35),
/// unless it was sent behind a refused batch. That is a retriable error: at OUT_OF_ORDER_SEQUENCE_NUMBER librdkafka
/// must abort its transaction, or takes a new epoch and stores again whatever is unacknowledged in its other partitions.
Result<std::optional<DuplicateBatch>> ProducerState::check_first(const ProducerBatch& batch) const {
    const auto refused = std::ranges::find(refused_, batch.producer, &Refused::producer);
    if (refused == refused_.end() || refused->epoch != batch.epoch) return std::nullopt;
    // An earlier batch may have failed before it reached this log. Sequences wrap.
    const int32_t earlier_by =
        sequence_before(std::max(refused->first_sequence, 0), std::max(batch.first_sequence, 0));
    if (earlier_by <= kMaxSequence / 2) return std::nullopt;
    return fail(
        ErrorCode::kafka_storage_error,
        fmt::format("producer {} epoch {}: the batch with sequence {} was rejected and must be "
                    "retried before sequence {}",
                    batch.producer.value(), batch.epoch.value(), refused->first_sequence,
                    batch.first_sequence));
}

void ProducerState::refused(const ProducerBatch& batch) {
    if (batch.producer == kNoProducer || batch.control) return;
    std::erase_if(refused_, [&](const Refused& one) { return one.producer == batch.producer; });
    if (refused_.size() == kMostRefused) refused_.erase(refused_.begin());
    refused_.push_back({batch.producer, batch.epoch, batch.first_sequence});
}

ProducerState::ProducerState(const ProducerState& other)
    : ProducerState(other.faults_, other.budget_) {
    *this = other;
}

ProducerState::ProducerState(ProducerState&& other) noexcept
    : ProducerState(other.faults_, other.budget_) {
    *this = std::move(other);
}

ProducerState& ProducerState::operator=(const ProducerState& other) {
    if (this == &other) return *this;
    clear();
    for (const auto& [id, producer] : other.producers_) {
        Entry& own = producers_[id];
        static_cast<Producer&>(own) = producer;
        own.appended_at = producer.appended_at;
    }
    open_transactions_ = other.open_transactions_;
    unreplicated_ = other.unreplicated_;
    refused_ = other.refused_;
    finish_loading();
    return *this;
}

ProducerState& ProducerState::operator=(ProducerState&& other) noexcept {
    producers_ = std::move(other.producers_);
    by_age_.splice(other.by_age_);
    open_transactions_ = std::move(other.open_transactions_);
    unreplicated_ = std::move(other.unreplicated_);
    refused_ = std::move(other.refused_);
    other.clear();
    update_charge();
    if (budget_) budget_->enforce();
    return *this;
}

size_t ProducerState::bytes_per_producer() {
    constexpr size_t kTreeNodeAndHeapHeader = 48;
    return sizeof(std::pair<const ProducerId, Entry>) + kTreeNodeAndHeapHeader;
}

void ProducerState::update_charge() {
    if (!budget_) return;
    budget_->update(*this, account_, size() * bytes_per_producer(),
                    size() - open_transactions_.size());
}

void ProducerState::note_written(Entry& producer, const ProducerBatch& batch) {
    producer.last_timestamp = batch.max_timestamp;
    producer.appended_at = batch.appended_at;
    producer.unlink();
    if (!producer.transaction_start) by_age_.push_back(producer);
    update_charge();
    if (budget_) budget_->enforce();
}

void ProducerState::finish_loading() {
    std::vector<std::pair<Offset, Entry*>> order;
    for (auto& [id, producer] : producers_) {
        producer.id = id;
        if (producer.transaction_start) continue;
        // Without batches it has none that it could retry.
        const Window& window = producer.window;
        order.emplace_back(window.empty() ? kNoOffset : window.newest().last_offset, &producer);
    }
    std::ranges::sort(order, {}, [](const auto& one) { return std::pair(one.first, one.second->id); });
    for (const auto& [offset, producer] : order) by_age_.push_back(*producer);
    update_charge();
    if (budget_) budget_->enforce();
}

void ProducerState::drop_oldest() {
    const ProducerId oldest = by_age_.front().id;
    producers_.erase(oldest);
    update_charge();
    budget_->count_dropped();
}

void ProducerState::drop_idle_before(WallTime oldest) {
    while (account_.droppable > ProducerBudget::kMinProducers && budget_->is_nearly_full() &&
           by_age_.front().appended_at < oldest) {
        drop_oldest();
    }
}

ProducerState::Entry& ProducerState::producer_at(ProducerId id, ProducerEpoch epoch) {
    Entry& producer = producers_[id];
    producer.id = id;
    if (producer.epoch < epoch) {
        producer.epoch = epoch;
        producer.window.clear();
    }
    return producer;
}

void ProducerState::appended(const ProducerBatch& batch) {
    if (batch.producer == kNoProducer) return;
    std::erase_if(refused_, [&](const Refused& one) { return one.producer == batch.producer; });
    Entry& producer = producer_at(batch.producer, batch.epoch);
    producer.window.push(
        {.last_sequence = batch.last_sequence,
         .offset_delta = static_cast<int32_t>(batch.last_offset - batch.first_offset),
         .last_offset = batch.last_offset,
         .timestamp = batch.max_timestamp});
    if (batch.transactional && !producer.transaction_start) {
        producer.transaction_start = batch.first_offset;
        open_transactions_.emplace(batch.first_offset, batch.producer);
    }
    note_written(producer, batch);
}

CompletedTransaction ProducerState::marker_appended(const ProducerBatch& batch,
                                                    bool aborted,
                                                    int32_t coordinator_epoch) {
    Entry& producer = producer_at(batch.producer, batch.epoch);
    CompletedTransaction done{.producer = batch.producer,
                              .first = producer.transaction_start.value_or(kNoOffset),
                              .last = batch.last_offset,
                              .aborted = aborted};
    if (done.first != kNoOffset) unreplicated_[done.first] = done.last;
    end_transaction(batch.producer, producer);
    // Nobody retries the batches of an aborted transaction, so what follows a rejected one is a real gap. Without a
    // known sequence, only the note of that batch keeps the next one from being stored.
    if (aborted && !producer.window.empty()) {
        std::erase_if(refused_, [&](const Refused& one) {
            return one.producer == batch.producer && one.epoch == batch.epoch;
        });
    }
    producer.coordinator_epoch = coordinator_epoch;
    note_written(producer, batch);
    return done;
}

void ProducerState::end_transaction(ProducerId id, Producer& producer) {
    if (!producer.transaction_start) return;
    open_transactions_.erase({*producer.transaction_start, id});
    producer.transaction_start.reset();
}

void ProducerState::remember_older(const ProducerBatch& batch) {
    const auto found = producers_.find(batch.producer);
    if (found == producers_.end() || found->second.epoch != batch.epoch || batch.control) return;
    found->second.window.insert_older(
        {.last_sequence = batch.last_sequence,
         .offset_delta = static_cast<int32_t>(batch.last_offset - batch.first_offset),
         .last_offset = batch.last_offset,
         .timestamp = batch.max_timestamp});
}

void ProducerState::expire_before(WallTime oldest, WallTime now) {
    for (auto at = producers_.begin(); at != producers_.end();) {
        Entry& producer = at->second;
        if (producer.appended_at == kNoTimestamp) {
            producer.appended_at = std::min(producer.last_timestamp, now);
        }
        const bool expires = !producer.transaction_start && producer.appended_at < oldest;
        at = expires ? producers_.erase(at) : std::next(at);
    }
    update_charge();
}

void ProducerState::clear() {
    producers_.clear();
    open_transactions_.clear();
    unreplicated_.clear();
    refused_.clear();
    update_charge();
}

std::optional<Offset> ProducerState::first_open_transaction() const {
    if (open_transactions_.empty()) return std::nullopt;
    return open_transactions_.begin()->first;
}

std::optional<Offset> ProducerState::first_unstable() const {
    const std::optional<Offset> open = first_open_transaction();
    if (unreplicated_.empty()) return open;
    const Offset ended = unreplicated_.begin()->first;
    return open ? std::min(*open, ended) : ended;
}

void ProducerState::note_high_watermark(Offset high_watermark) {
    std::erase_if(unreplicated_, [high_watermark](const auto& transaction) {
        return transaction.second < high_watermark;
    });
}

ProducerFacts ProducerState::facts_of(ProducerId id, const Producer& producer) {
    return {.id = id,
            .epoch = producer.epoch,
            .last_sequence = producer.window.empty() ? -1 : producer.window.newest().last_sequence,
            .last_timestamp = producer.last_timestamp,
            .coordinator_epoch = producer.coordinator_epoch,
            .transaction_start = producer.transaction_start};
}

std::optional<ProducerFacts> ProducerState::find(ProducerId id) const {
    const auto found = producers_.find(id);
    if (found == producers_.end()) return std::nullopt;
    return facts_of(id, found->second);
}

std::vector<ProducerFacts> ProducerState::facts() const {
    std::vector<ProducerFacts> all;
    all.reserve(producers_.size());
    for (const auto& [id, producer] : producers_) all.push_back(facts_of(id, producer));
    return all;
}

bool ProducerState::has_ended_transactions() const {
    return std::ranges::any_of(producers_,
                               [](const auto& one) { return one.second.coordinator_epoch >= 0; });
}

std::vector<ProducerState::LastBatch> ProducerState::last_batches() const {
    std::vector<LastBatch> all;
    all.reserve(producers_.size());
    for (const auto& [id, producer] : producers_) {
        const Offset last =
            producer.window.empty() ? kNoOffset : producer.window.newest().last_offset;
        all.push_back({id, producer.epoch, last});
    }
    return all;
}

Buffer ProducerState::snapshot() const {
    const size_t size = kSnapshotHeader + producers_.size() * kSnapshotEntry;
    BlockRef block = make_block(size);
    std::byte* at = block->data();
    store_be<int16_t>(at, kSnapshotVersion);
    store_be<int32_t>(at + 6, static_cast<int32_t>(producers_.size()));
    std::byte* entry = at + kSnapshotHeader;
    for (const auto& [id, producer] : producers_) {
        const StoredBatch last = producer.window.empty() ? StoredBatch{.last_offset = kNoOffset}
                                                         : producer.window.newest();
        store_be<int64_t>(entry, id.value());
        store_be<int16_t>(entry + 8, producer.epoch.value());
        store_be<int32_t>(entry + 10, last.last_sequence);
        store_be<int64_t>(entry + 14, last.last_offset.value());
        store_be<int32_t>(entry + 22, last.offset_delta);
        store_be<int64_t>(entry + 26, producer.last_timestamp.value());
        store_be<int32_t>(entry + 34, producer.coordinator_epoch);
        store_be<int64_t>(entry + 38, producer.transaction_start.value_or(kNoOffset).value());
        entry += kSnapshotEntry;
    }
    store_be<uint32_t>(at + 2, crc32c(0, {at + 6, size - 6}));
    return {std::move(block), 0, size};
}

bool ProducerState::is_torn_snapshot(std::span<const std::byte> bytes) {
    if (bytes.size() < kSnapshotHeader || has_sector_of_zeros(bytes, 0)) return true;
    const auto entries = bytes.subspan(kSnapshotHeader);
    const auto present = static_cast<int32_t>(entries.size() / kSnapshotEntry);
    if (load_be<int32_t>(bytes.data() + 6) <= present) return false;
    // If the checksum fits the entries that are there, none is missing: the count is corrupt.
    std::array<std::byte, sizeof(present)> count{};
    store_be<int32_t>(count.data(), present);
    return load_be<uint32_t>(bytes.data() + 2) != crc32c(crc32c(0, count), entries);
}

Status ProducerState::load_snapshot(std::span<const std::byte> bytes) {
    if (bytes.size() < kSnapshotHeader)
        return fail(ErrorCode::corrupt, "producer snapshot is too short");
    const std::byte* at = bytes.data();
    if (load_be<int16_t>(at) != kSnapshotVersion) {
        return fail(ErrorCode::corrupt, "producer snapshot has an unknown version");
    }
    if (load_be<uint32_t>(at + 2) != crc32c(0, bytes.subspan(6))) {
        return fail(ErrorCode::corrupt, "producer snapshot has a checksum mismatch");
    }
    const int32_t count = load_be<int32_t>(at + 6);
    const size_t room = (bytes.size() - kSnapshotHeader) / kSnapshotEntry;
    if (count < 0 || static_cast<size_t>(count) != room ||
        bytes.size() != kSnapshotHeader + room * kSnapshotEntry) {
        return fail(ErrorCode::corrupt, "producer snapshot has a wrong length");
    }
    ProducerState found(faults_);
    for (const std::byte* entry = at + kSnapshotHeader; entry != at + bytes.size();
         entry += kSnapshotEntry) {
        const ProducerId id{load_be<int64_t>(entry)};
        const auto [place, is_new] = found.producers_.try_emplace(id);
        if (!is_new || !is_sound(entry)) {
            return fail(ErrorCode::corrupt, "an entry of a producer snapshot is not valid");
        }
        Producer& producer = place->second;
        producer.epoch = ProducerEpoch{load_be<int16_t>(entry + 8)};
        const Offset last_offset{load_be<int64_t>(entry + 14)};
        producer.last_timestamp = WallTime{load_be<int64_t>(entry + 26)};
        producer.coordinator_epoch = load_be<int32_t>(entry + 34);
        if (last_offset >= Offset{0}) {
            producer.window.push({.last_sequence = load_be<int32_t>(entry + 10),
                                  .offset_delta = load_be<int32_t>(entry + 22),
                                  .last_offset = last_offset,
                                  .timestamp = producer.last_timestamp});
        }
        const Offset transaction{load_be<int64_t>(entry + 38)};
        if (transaction >= Offset{0}) {
            producer.transaction_start = transaction;
            found.open_transactions_.emplace(transaction, id);
        }
    }
    found.finish_loading();
    *this = std::move(found);
    return {};
}

}  // namespace ottla::storage
