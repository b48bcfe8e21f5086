// SPDX-License-Identifier: Apache-2.0
#include "storage/read/log_view.h"

#include <fmt/format.h>

namespace ottla::storage {

std::optional<Offset> LogView::memory_start() const {
    const LogTail& tail = log_.flush().tail();
    return tail.empty() ? std::nullopt : std::optional(tail.front().base);
}

std::optional<Offset> LogView::next_in_memory(Offset offset) const {
    const LogTail& tail = log_.flush().tail();
    const uint64_t number = tail.find(offset);
    return number == tail.end() ? std::nullopt : std::optional(tail.at(number).base);
}

Result<LogSlice> LogView::read_memory(const Wanted& wanted) const {
    const auto& [from, upper, max_bytes, at_least_one, can_send_file] = wanted;
    TRY_STATUS(usable());
    if (from < start() || from > end()) {
        return fail(ErrorCode::offset_out_of_range,
                    fmt::format("{}: offset {} is out of range [{}, {}]", path(), from.value(),
                                start().value(), end().value()));
    }
    LogSlice slice;
    slice.next = from;
    if (from == end() || from >= upper) return slice;
    const LogTail& tail = log_.flush().tail();
    if (tail.empty() || from < tail.front().base) {
        return fail(ErrorCode::would_block, "not in memory");
    }
    const uint64_t first = tail.find(from);
    uint64_t number = first;
    size_t bytes = 0;
    for (; number < tail.end() && tail.at(number).last < upper; ++number) {
        const bool fits = bytes + tail.at(number).bytes <= max_bytes;
        if (!fits && !(at_least_one && number == first)) {
            slice.first_too_large = number == first;
            break;
        }
        bytes += tail.at(number).bytes;
        slice.next = tail.at(number).last + 1;
    }
    slice.bytes = tail.gather(first, number);
    return slice;
}

}  // namespace ottla::storage
