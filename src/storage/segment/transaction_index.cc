// SPDX-License-Identifier: Apache-2.0
#include "storage/segment/transaction_index.h"

#include <algorithm>

#include <limits>

#include "base/endian.h"
#include "ottla/check.h"

namespace ottla::storage {
namespace {

constexpr int16_t kEntryVersion = 0;

bool is_valid_abort(const AbortedTransaction& entry, Offset not_below) {
    return entry.producer >= ProducerId{0} && entry.first >= Offset{0} &&
           entry.first <= entry.last && entry.last >= not_below &&
           entry.last < Offset{std::numeric_limits<int64_t>::max()};
}

}  // namespace

void TransactionIndex::append(const AbortedTransaction& aborted) {
    CHECK(entries_.empty() || entries_.back().last < aborted.last, "markers come in order");
    entries_.push_back(aborted);
}

bool TransactionIndex::collect(Offset from,
                               Offset to,
                               std::vector<AbortedTransaction>& found) const {
    const auto first = std::ranges::lower_bound(entries_, from, {}, &AbortedTransaction::last);
    for (const AbortedTransaction& entry : std::span(first, entries_.end())) {
        if (entry.first < to) found.push_back(entry);
        if (entry.last_stable >= to) return false;
    }
    return true;
}

void TransactionIndex::truncate_to(Offset offset) {
    while (!entries_.empty() && entries_.back().last >= offset) entries_.pop_back();
}

Buffer TransactionIndex::bytes() const {
    const size_t size = entries_.size() * kEntryBytes;
    if (size == 0) return {};
    BlockRef block = make_block(size);
    std::byte* at = block->data();
    for (const AbortedTransaction& entry : entries_) {
        store_be<int16_t>(at, kEntryVersion);
        store_be<int64_t>(at + 2, entry.producer.value());
        store_be<int64_t>(at + 10, entry.first.value());
        store_be<int64_t>(at + 18, entry.last.value());
        store_be<int64_t>(at + 26, entry.last_stable.value());
        at += kEntryBytes;
    }
    return {std::move(block), 0, size};
}

Status TransactionIndex::load(std::span<const std::byte> bytes, Offset base) {
    if (bytes.size() % kEntryBytes != 0) {
        return fail(ErrorCode::corrupt, "the transaction index ends with an incomplete entry");
    }
    std::vector<AbortedTransaction> entries;
    entries.reserve(bytes.size() / kEntryBytes);
    Offset not_below = base;
    for (; !bytes.empty(); bytes = bytes.subspan(kEntryBytes)) {
        const std::byte* at = bytes.data();
        if (load_be<int16_t>(at) != kEntryVersion) {
            return fail(ErrorCode::corrupt, "a transaction index has an unknown version");
        }
        const AbortedTransaction entry{
            ProducerId{load_be<int64_t>(at + 2)}, Offset{load_be<int64_t>(at + 10)},
            Offset{load_be<int64_t>(at + 18)}, Offset{load_be<int64_t>(at + 26)}};
        if (!is_valid_abort(entry, not_below)) {
            return fail(ErrorCode::corrupt, "an entry of a transaction index is not valid");
        }
        not_below = entry.last + 1;
        entries.push_back(entry);
    }
    entries_ = std::move(entries);
    return {};
}

}  // namespace ottla::storage
