// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/log_flush.h"

#include <algorithm>

namespace ottla::storage {
namespace {

FlushRules rules_of(const DirectoryContext& home) {
    FlushRules rules;
    rules.piece_bytes = home.settings().flush_piece_bytes;
    if (home.writes_direct()) rules.direct_least = home.settings().direct_least_bytes;
    rules.block_bytes = kDirectAlignment;
    return rules;
}

}  // namespace

Task<Status> LogFlush::flush_piece() {
    CHECK(log_.effects().empty(), "batches are written after the file effects before them");
    FlushState& flush = log_.flush();
    const FlushRun run = flush.next_run(rules_of(log_.directory()));
    const Offset base = flush.tail().at(run.first).segment_base;
    const std::shared_ptr<Segment> segment = log_.segments()[log_.segments().index_of(base)];
    CHECK(segment->base() == base, "an unflushed batch has its segment");
    Chain bytes = flush.bytes_of(run);
    flush.begin(run);
    const Status written = co_await write_run(segment, run, std::move(bytes));
    if (!written) {
        flush.abandon();
        const bool refused = written.error().code == ErrorCode::invalid_argument && run.direct_from;
        if (!refused) co_return written;
        // It opens direct files and takes no such write: the lane goes on with a buffered one.
        log_.directory().found_no_direct();
        co_return Status();
    }
    log_.finish_run(run);
    co_return Status();
}

Task<Status> LogFlush::write_run(std::shared_ptr<Segment> segment, FlushRun run, Chain bytes) {
    if (log_.config().preallocate && run.begin == 0) CO_TRY_STATUS(co_await reserve(segment));
    std::shared_ptr<File> file;
    if (run.direct_from) {
        CO_TRY(file, co_await direct_file_of(segment));
    }
    if (file == nullptr) co_return co_await segment->file().write(run.begin, std::move(bytes));
    const uint64_t head = *run.direct_from - run.begin;
    if (head > 0) {
        CO_TRY_STATUS(co_await segment->file().write(run.begin, part_of(bytes, 0, head)));
        bytes = part_of(bytes, head, run.size() - head);
    }
    const Status written =
        co_await segment->file().write_direct(file, *run.direct_from, std::move(bytes));
    if (!file->is_direct()) log_.directory().found_no_direct();
    co_return written;
}

/// With its first bytes a new segment gets room for all of it, if it is still the one that grows and the
/// disk has plenty: others do not go short for what may never be written.
Task<Status> LogFlush::reserve(std::shared_ptr<Segment> segment) {
    CO_TRY([[maybe_unused]] const auto made, co_await segment->file().open(true));
    const bool is_new = segment->file().take_made();
    const auto bytes = static_cast<uint64_t>(log_.config().segment_bytes);
    const bool grows = segment == log_.segments().back();
    if (!is_new || !grows || !log_.space().spares(bytes)) co_return Status();
    log_.space().claim(bytes);
    const Status reserved = co_await segment->file().reserve(bytes);
    log_.space().release(bytes);
    co_return reserved;
}

Task<Result<std::shared_ptr<File>>> LogFlush::direct_file_of(std::shared_ptr<Segment> segment) {
    if (direct_ != nullptr && direct_->segment == segment && direct_->file.is_open()) {
        co_return direct_->file.use();
    }
    close_direct_file();
    CO_TRY_STATUS(co_await segment->file().open(true));
    OpenOptions options;
    options.write = true;
    options.direct = true;
    auto opened = co_await log_.directory().files().open(segment->log_path(), options);
    // Without one it is written buffered.
    if (!opened) co_return nullptr;
    if (!(*opened)->is_direct()) {
        log_.directory().found_no_direct();
        co_return nullptr;
    }
    direct_ = std::make_unique<DirectFile>(std::move(segment), log_.directory().open_files());
    std::shared_ptr<File> file = *std::move(opened);
    direct_->file.keep(file);
    co_return file;
}

}  // namespace ottla::storage
