// SPDX-License-Identifier: Apache-2.0
// ReaderPositions: the offsets at which consumers and followers are expected to continue reading segment files.
// Readers have no identity here: a read that starts where an earlier one ended counts as the same reader. A wrong
// guess costs a read or some memory, and never changes a result. At most kMaxReaders are known.
// pure
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "ottla/types.h"

namespace ottla::storage {

struct ReadPosition {
    uint64_t instance = 0;
    Offset offset{0};
    auto operator<=>(const ReadPosition&) const = default;
};

enum class ReaderRole : uint8_t {
    alone,
    trailing,  ///< It reads what another reader has read, so records are kept in memory for it.
    distant,   ///< It trails by more than fits in memory.
};

class ReaderPositions {
public:
    static constexpr size_t kMaxReaders = 1024;
    /// Nothing is kept for a reader that pauses longer. librdkafka pauses for 1 s when its queue is full.
    static constexpr Duration kMaxPause = std::chrono::seconds(2);

    [[nodiscard]] std::optional<ReaderRole> find(ReadPosition at) const;
    void add(ReadPosition at, ReaderRole role, Instant now);
    /// Removes the reader that `find` returns.
    void remove(ReadPosition at);
    void expire(Instant now, Duration lifetime);

    [[nodiscard]] bool has_reader_after(ReadPosition at) const;
    /// The lowest offset of the log that a trailing reader still needs.
    [[nodiscard]] std::optional<Offset> first_needed(uint64_t instance, Instant now) const;
    /// The trailing readers below `end` become distant.
    void leave_behind(ReadPosition end);

private:
    struct Reader {
        ReaderRole role = ReaderRole::alone;
        Instant since;
    };

    std::multimap<ReadPosition, Reader> readers_;
};

}  // namespace ottla::storage
