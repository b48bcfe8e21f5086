// SPDX-License-Identifier: Apache-2.0
// ReadAhead: reads from the disk what sequential consumers will fetch next, while their last response is on its way.
// The kernel does not read ahead of large reads (docs/adr/0043).
//
// The first read of a consumer only notes where it ended. A read that starts there is sequential, and the piece
// behind it is read ahead. Bounds: kMaxReaders places, and StorageSettings::read_ahead_bytes of records. A piece that
// nobody takes is dropped within two checkpoint intervals.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>

#include "ottla/sync.h"
#include "storage/read/read_context.h"

namespace ottla::storage {

class ReadAhead {
public:
    static constexpr size_t kMaxReaders = 256;

    explicit ReadAhead(DirectoryContext& directory) : directory_(directory) {}

    /// What was read ahead for `wanted`, if it is still valid; then the next piece is read, unless this
    /// one was in the page cache. `is_expected`: an earlier read ended there.
    Task<std::optional<LogSlice>> take(const ReadContext& log, Wanted wanted, bool& is_expected);
    /// A reader will probably ask for `wanted` next. `reads_now`: it is known to be sequential.
    void expect(const ReadContext& log, const Wanted& wanted, bool reads_now);
    void drop_stale();

private:
    struct Prefetch {
        explicit Prefetch(Runtime& runtime) : done(runtime) {}

        uint64_t generation = 0;
        bool is_done = false;
        bool came_from_disk = false;
        std::optional<LogSlice> slice;
        Event done;
    };
    struct Reader {
        uint64_t instance = 0;
        Offset from{0};
        bool can_send_file = false;
        Instant since;
        /// Null if nothing is read ahead.
        std::shared_ptr<Prefetch> piece;
        size_t cost = 0;
    };

    [[nodiscard]] std::list<Reader>::iterator find(const ReadContext& log, const Wanted& wanted);
    Task<> read(const ReadContext& log, Wanted wanted, std::shared_ptr<Prefetch> piece);
    void drop_oldest();

    DirectoryContext& directory_;
    std::list<Reader> readers_;  // the oldest first
    size_t bytes_ = 0;
};

}  // namespace ottla::storage
