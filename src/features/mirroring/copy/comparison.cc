// SPDX-License-Identifier: Apache-2.0
#include "features/mirroring/copy/comparison.h"

#include <algorithm>
#include <array>

#include "base/crc32c.h"
#include "records/records.h"

namespace ottla::mirroring {

Comparison::Comparison(const Buffer& last, const LocalLog& log, Offset floor, Decoder decoder)
    : next_(std::max(log.local_start, floor)),
      has_proof_(last.empty() && log.start == log.local_start) {
    constexpr size_t kMaxRecords = 16;
    if (last.empty()) return;
    const auto all = fingerprints(last, decoder).value_or(std::vector<Fingerprint>());
    for (auto at = all.rbegin(); at != all.rend() && expected_.size() < kMaxRecords; ++at) {
        if (at->offset >= next_ && at->offset < log.end) expected_.push_back(*at);
    }
    next_ = expected_.empty() ? std::max(next_, BatchView(last.span()).offset_end())
                              : expected_.back().offset;
}

Result<std::vector<Comparison::Fingerprint>> Comparison::fingerprints(const Buffer& batch,
                                                                      Decoder decoder) {
    const BatchView view(batch.span());
    TRY(const auto plain, decoder.codecs.records_of(view, decoder.max_bytes));
    std::vector<Fingerprint> all;
    RecordIterator records(view, plain);
    for (Record record; records.next(record);) {
        const std::array<int64_t, 3> head{record.timestamp.value(),
                                          record.key ? std::ssize(*record.key) : -1,
                                          record.value ? std::ssize(*record.value) : -1};
        uint32_t checksum = crc32c(0, std::as_bytes(std::span(head)));
        if (record.key) checksum = crc32c(checksum, *record.key);
        if (record.value) checksum = crc32c(checksum, *record.value);
        all.push_back({view.base_offset() + record.offset_delta, checksum});
    }
    TRY_STATUS(records.finish());
    return all;
}

std::optional<Offset> Comparison::pass(Offset offset, const LocalLog& log) {
    for (; !expected_.empty() && expected_.back().offset < offset; expected_.pop_back()) {
        if (!log.compacts) return expected_.back().offset;
    }
    return std::nullopt;
}

Result<std::optional<Offset>> Comparison::take(const Selection& fetched,
                                               const LocalLog& log,
                                               Decoder decoder) {
    for (const Buffer& batch : fetched.batches) {
        const BatchView view(batch.span());
        if (view.is_control() || std::max(view.base_offset(), next_) >= log.end) continue;
        TRY(const auto records, fingerprints(batch, decoder));
        for (const Fingerprint& theirs : records) {
            if (theirs.offset < next_ || theirs.offset >= log.end) continue;
            if (const auto missing = pass(theirs.offset, log)) return missing;
            const bool is_here = !expected_.empty() && expected_.back().offset == theirs.offset;
            if (!is_here && theirs.offset < log.cleaned_end) continue;
            if (!is_here || expected_.back().checksum != theirs.checksum) return theirs.offset;
            expected_.pop_back();
            has_proof_ = true;
        }
    }
    next_ = fetched.next;
    return pass(next_, log);
}

}  // namespace ottla::mirroring
