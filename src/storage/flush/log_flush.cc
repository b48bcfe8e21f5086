// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/log_flush.h"

#include <memory>
#include <utility>

namespace ottla::storage {
namespace {

/// With its first bytes a new segment gets room for all of it, if it is still the one that grows and the
/// disk has plenty: others do not go short for what may never be written.
Task<Status> preallocate(LogState& log, std::shared_ptr<Segment> segment) {
    CO_TRY([[maybe_unused]] const auto made, co_await segment->file().open(true));
    const bool is_new = segment->file().take_made();
    const auto bytes = static_cast<uint64_t>(log.config().segment_bytes);
    const bool grows = segment == log.segments().back();
    if (!is_new || !grows || !log.space().spares(bytes)) co_return Status();
    log.space().claim(bytes);
    const Status reserved = co_await segment->file().reserve(bytes);
    log.space().release(bytes);
    co_return reserved;
}

}  // namespace

Task<Status> flush_piece(LogState& log) {
    CHECK(log.effects().empty(), "batches are written after the file effects before them");
    FlushState& flush = log.flush();
    const FlushRun run = flush.next_run(log.directory().settings().flush_piece_bytes);
    const Offset base = flush.tail().at(run.first).segment_base;
    const std::shared_ptr<Segment> segment = log.segments()[log.segments().index_of(base)];
    CHECK(segment->base() == base, "an unflushed batch has its segment");
    Chain bytes = flush.bytes_of(run);
    flush.begin(run);
    Status written;
    if (log.config().preallocate && run.begin == 0) written = co_await preallocate(log, segment);
    if (written) written = co_await segment->file().write(run.begin, std::move(bytes));
    if (written) {
        log.finish_run(run);
        log.directory().activity().add_work(run.size());
    } else {
        flush.abandon();
    }
    co_return written;
}

}  // namespace ottla::storage
