// SPDX-License-Identifier: Apache-2.0
#include "raft/driver.h"

#include <utility>

#include <fmt/format.h>

#include "ottla/check.h"
#include "raft/metadata_folder.h"
#include "storage/segment/file_names.h"

namespace ottla::raft {
namespace {

/// Of the log at a time, when it is given to the listener.
constexpr size_t kReadPiece = 1024UZ * 1024;
/// Of batches that share a sync; MetadataLog judges damage by it.
constexpr size_t kLargestGroup = 4UZ * 1024 * 1024;
/// Of what is applied, for followers.
constexpr size_t kKeptBytes = 4UZ * 1024 * 1024;
constexpr int64_t kFileReaders = 16;
/// After a stop, until the others have heard of it.
constexpr Duration kGoodbye = std::chrono::milliseconds(500);

std::vector<VoterEndpoint> unnamed(const std::vector<Endpoint>& servers) {
    std::vector<VoterEndpoint> endpoints;
    for (const Endpoint& server : servers) endpoints.push_back({"", server.host, server.port});
    return endpoints;
}

RaftStart start_of(const MetadataLog& log, const RaftOptions& options, Runtime& runtime) {
    RaftStart start;
    start.self = options.self;
    start.may_vote = options.may_vote;
    start.joins_by_itself = options.joins_by_itself;
    start.votes_without_log = options.votes_without_log;
    start.may_found = options.may_found;
    start.founding_needs_all = options.founding_needs_all;
    start.static_voters = options.static_voters;
    start.bootstrap_servers = unnamed(options.bootstrap_servers);
    start.own_endpoints = options.own_endpoints;
    start.listener = options.listener;
    start.timeouts = options.timeouts;
    start.faults = options.faults;
    if (options.link != nullptr) start.seed = runtime.random();
    if (options.link != nullptr) start.handshake = options.link->handshake_cost();
    start.quorum = log.quorum();
    start.state = log.quorum_state().value_or(QuorumState{});
    start.state.founded_at = kFoundingUnknown;
    start.is_founded = log.has_committed_first_batch();
    start.snapshot = log.snapshot_id();
    start.epochs = log.epochs();
    start.log_end = log.end();
    return start;
}

/// Without a link to others this node has to be the quorum.
Status check_alone(const Raft& raft, const std::string& directory) {
    const std::vector<Voter>& voters = raft.voters().voters;
    if (voters.size() == 1 && raft.is_voter()) return {};
    if (voters.size() != 1) {
        return fail(
            ErrorCode::invalid_argument,
            fmt::format("{}: the metadata quorum has {} voters, but this node has no controller "
                        "connection configured to reach them",
                        directory, voters.size()));
    }
    return fail(ErrorCode::invalid_argument,
                fmt::format("node {} is not the voter recorded in its metadata log, which is node "
                            "{}: node.id or directory.id in meta.properties has changed",
                            raft.self().id.value(), voters.front().key.id.value()));
}

/// From the file, because the log does not open segments that a snapshot stands for. kFoundingUnknown if it is gone.
Task<WallTime> first_batch_time(FileSystem& files, std::string directory) {
    constexpr size_t kMaxFirstBatch = 64UZ * 1024;
    const std::string name = storage::offset_file_name(Offset{0}, storage::kLogSuffix);
    const auto file = co_await files.open(storage::join_path(directory, name), OpenOptions{});
    if (!file) co_return kFoundingUnknown;
    BlockRef block = make_block(kMaxFirstBatch);
    const Result<size_t> length = co_await (*file)->read(0, kMaxFirstBatch, block);
    const Buffer bytes{std::move(block), 0, length.value_or(0)};
    BatchCursor cursor(bytes.span(), BatchCursor::Crc::check);
    co_return cursor.next() == BatchStep::batch ? cursor.batch().max_timestamp() : kFoundingUnknown;
}

RecentBatches found_in(MetadataLog& log) {
    std::vector<Buffer> found = log.take_found();
    RecentBatches recent(found.empty() ? log.end() : BatchView{found.front().span()}.base_offset());
    for (Buffer& batch : found) recent.append(std::move(batch));
    return recent;
}

}  // namespace

RaftDriver::RaftDriver(Ports ports,
                       std::unique_ptr<MetadataLog> log,
                       Raft raft,
                       RaftOptions options,
                       RaftListener& listener)
    : ports_(ports),
      log_(std::move(log)),
      raft_(std::move(raft)),
      options_(std::move(options)),
      listener_(listener),
      recent_(found_in(*log_)),
      applied_(log_->snapshot_id().end),
      wake_(ports.runtime),
      progress_(ports.runtime),
      news_(ports.runtime),
      files_(ports.runtime, kFileReaders),
      snapshots_(ports.runtime, 1),
      history_lock_(ports.runtime, 1),
      gate_(ports.runtime) {}

Task<Result<std::unique_ptr<RaftDriver>>> RaftDriver::open(Ports ports,
                                                           RaftOptions options,
                                                           RaftListener& listener,
                                                           LogInspector* inspector) {
    CO_TRY(HistoryFile history, co_await prepare_folder(ports.files, options));
    CO_TRY(auto log, co_await MetadataLog::open(ports, options.directory, options.limits, inspector,
                                                options.last_writer, options.known_end));
    const bool knows_nobody = log->quorum().voters() == nullptr &&
                              history.recovery_voters.voters.empty() &&
                              options.static_voters.voters.empty() &&
                              options.bootstrap_servers.empty();
    if (knows_nobody) {
        co_return fail(
            ErrorCode::invalid_argument,
            fmt::format("the metadata log in {} lists no voters and controller.quorum.voters is "
                        "not set: check that the directory was formatted",
                        options.directory));
    }
    RaftStart start = start_of(*log, options, ports.runtime);
    start.history = history;
    CO_TRY(Raft raft, Raft::create(std::move(start)));
    if (options.link == nullptr) CO_TRY_STATUS(check_alone(raft, options.directory));
    const Snapshot snapshot = log->take_snapshot();
    CO_TRY_STATUS(listener.load_snapshot(log->snapshot_id(), snapshot));
    Founding founding;
    WallTime stored = kFoundingUnknown;
    const auto marker =
        co_await ports.files.status(storage::join_path(options.directory, kRestoredMarker));
    if (!marker && marker.error().code != ErrorCode::not_found)
        co_return std::unexpected(marker.error());
    if (log->end() > Offset{0} || marker) {
        stored = log->quorum_state().value_or(QuorumState{}).founded_at;
        founding.learn(stored);
    }
    if (log->end() > Offset{0} && stored == kFoundingUnknown) {
        const WallTime first = co_await first_batch_time(ports.files, options.directory);
        founding.first_batch(first);
        if (log->has_committed_first_batch()) founding.committed();
    }
    std::unique_ptr<RaftDriver> driver(
        new RaftDriver(ports, std::move(log), std::move(raft), std::move(options), listener));
    driver->founding_ = founding;
    driver->stored_founded_at_ = stored;
    driver->is_restored_ = marker && stored != kFoundingUnknown;
    driver->stored_history_ = std::move(history);
    co_return driver;
}

void RaftDriver::start() {
    started_ = true;
    ports_.runtime.spawn(run());
}

Result<Proposed> RaftDriver::propose(Buffer batch) {
    if (stopped()) return fail(ErrorCode::not_controller, "the metadata quorum has stopped");
    TRY(const Offset end, raft_.propose(ports_.runtime.now(), std::move(batch)));
    wake_.notify_all();
    return Proposed{end, raft_.epoch()};
}

Task<Status> RaftDriver::wait_committed(Proposed what, Instant deadline) {
    const auto is_committed = [&] { return led_.epoch == what.epoch && led_.end >= what.end; };
    while (!is_committed() && is_leader() && raft_.epoch() == what.epoch) {
        CO_TRY_STATUS(co_await with_deadline(ports_.runtime, progress_.wait(), deadline));
    }
    if (is_committed()) co_return Status();
    co_return fail(ErrorCode::not_controller,
                   "this node lost the leadership of the metadata quorum before the commit");
}

Task<Status> RaftDriver::store_snapshot(SnapshotId id, Buffer content) {
    const Gate::Pass inside = gate_.enter();
    if (!inside || failure_)
        co_return fail(ErrorCode::not_controller, "the metadata quorum has stopped");
    CHECK(id.end <= applied_, "a snapshot holds what is committed");
    co_await store_history();  // The snapshot hides the terms before it.
    CO_TRY_STATUS(co_await snapshots_.take(1));
    // While it was made, one of the leader's may have taken the place of the log.
    Status stored;
    if (id.end > log_->snapshot_id().end) {
        stored = co_await log_->store_snapshot(id, std::move(content));
        if (stored) raft_.snapshot_taken(id);
    }
    if (stored) stored = co_await clean();
    snapshots_.give_back(1);
    co_return stored;
}

Task<Status> RaftDriver::clean() {
    CO_TRY_STATUS(co_await files_.take(kFileReaders));
    const Status cleaned = co_await log_->clean(options_.retention);
    files_.give_back(kFileReaders);
    if (cleaned) raft_.log_begins(log_->start());
    co_return cleaned;
}

void RaftDriver::resign() {
    raft_.resign(ports_.runtime.now());
    wake_.notify_all();
    progress_.notify_all();
}

void RaftDriver::resign_if_stuck() {
    if (busy_since_ == kNever || !raft_.is_leader() || raft_.voters().is_only(raft_.self().id))
        return;
    const Instant now = ports_.runtime.now();
    const Duration timeout =
        raft_.is_replaceable(now) ? options_.timeouts.fetch : options_.timeouts.needed_disk();
    if (now - busy_since_ <= timeout) return;
    if (options_.log != nullptr) {
        options_.log->write(LogLevel::error,
                            fmt::format("the disk of {} has not responded for {} ms: this node "
                                        "resigns as leader of the metadata quorum",
                                        options_.directory, timeout / std::chrono::milliseconds(1)));
    }
    resign();
    news_.notify_all();
}

// The loop.

Task<> RaftDriver::run() {
    const Gate::Pass inside = gate_.enter();
    if (!inside) co_return;
    while (!stopped()) {
        const auto progressed_at =
            options_.link == nullptr ? std::nullopt : options_.link->fetch_progressed_at();
        if (progressed_at) raft_.fetch_progressed(*progressed_at);
        raft_.tick(ports_.runtime.now(), ports_.runtime.wall_time());
        const uint64_t promises = raft_.promises();
        RaftOutput output = raft_.take_output();
        if (founding_.founded_at() != stored_founded_at_)
            output.quorum_state = raft_.quorum_state();
        if (output.nothing_to_do()) {
            (void)co_await with_deadline(ports_.runtime, wake_.wait(), output.next_deadline);
            continue;
        }
        busy_since_ = ports_.runtime.now();
        const bool writes = output.quorum_state || output.truncate_to || !output.append.empty();
        if (writes && !raft_.is_leader() && raft_.is_voter() && !std::exchange(is_keeping_alive_, true))
            ports_.runtime.spawn(keep_following(gate_.enter()));
        auto performing = perform(std::move(output), promises);
        const Status done = co_await std::move(performing);
        busy_since_ = kNever;
        if (!done) fail_with(done.error());
    }
}

Task<Status> RaftDriver::perform(RaftOutput output, uint64_t promises) {
    for (const std::string& note : output.notes) {
        if (options_.log != nullptr) options_.log->write(LogLevel::info, note);
    }
    if (output.quorum_state) {
        output.quorum_state->founded_at = stored_founded_at_ = founding_.founded_at();
        CO_TRY_STATUS(co_await log_->write_quorum_state(*output.quorum_state, kraft_version(),
                                                        raft_.voters()));
        const Instant now = ports_.runtime.now();
        raft_.quorum_state_stored(now - std::exchange(busy_since_, now));
    }
    promises_kept_ = promises;
    for (Outgoing& asked : output.send) ports_.runtime.spawn(send(std::move(asked)));
    if (output.leadership) listener_.leadership_changed(*output.leadership);
    if (output.leadership || output.quorum_state) {
        progress_.notify_all();  // Who waits for a commit of an epoch that ended, or for a promise.
        news_.notify_all();
    }
    if (output.truncate_to) CO_TRY_STATUS(co_await truncate(*output.truncate_to));
    if (output.install) CO_TRY_STATUS(co_await install(*std::move(output.install)));
    // What is committed is durable here already, so it does not wait for the next write.
    if (output.high_watermark) begin_applying(*output.high_watermark);
    if (!output.append.empty()) CO_TRY_STATUS(co_await append(std::move(output.append)));
    co_return Status();
}

Task<Status> RaftDriver::append(std::vector<Buffer> batches) {
    const BatchView first{batches.front().span()};
    if (first.base_offset() == Offset{0}) founding_.first_batch(first.max_timestamp());
    for (const Buffer& batch : batches) recent_.append(batch);
    news_.notify_all();
    std::vector<Buffer> group;
    size_t group_bytes = 0;
    for (Buffer& batch : batches) {
        if (!group.empty() && group_bytes + batch.size() > kLargestGroup) {
            CO_TRY_STATUS(co_await log_->append(std::exchange(group, {})));
            group_bytes = 0;
        }
        group_bytes += batch.size();
        group.push_back(std::move(batch));
    }
    const Instant began = ports_.runtime.now();
    CO_TRY_STATUS(co_await log_->append(std::move(group)));
    activity_.add_commit(group_bytes, ports_.runtime.now() - began);
    raft_.persisted(log_->end());
    co_return Status();
}

Task<Status> RaftDriver::truncate(Offset end) {
    recent_.cut(end);
    for (Offset from = end; from < log_->end();) {
        CO_TRY(const std::vector<Buffer> batches, co_await read(from, kReadPiece));
        if (batches.empty()) break;
        listener_.truncated(batches);
        from = BatchView{batches.back().span()}.offset_end();
    }
    CO_TRY_STATUS(co_await files_.take(kFileReaders));
    const Status cut = co_await log_->truncate_to(end);
    files_.give_back(kFileReaders);
    co_return cut;
}

Task<Status> RaftDriver::install(FetchedSnapshot snapshot) {
    to_apply_.reset();
    while (is_applying_) CO_TRY_STATUS(co_await progress_.wait());
    if (failure_) co_return std::unexpected(*failure_);
    CO_TRY_STATUS(co_await snapshots_.take(1));
    CO_TRY_STATUS(co_await files_.take(kFileReaders));
    const Status begun = co_await log_->begin_again(snapshot.id, snapshot.bytes);
    files_.give_back(kFileReaders);
    snapshots_.give_back(1);
    CO_TRY_STATUS(begun);
    founding_.first_batch(kFoundingUnknown);
    recent_.begin_again(snapshot.id.end);
    applied_ = snapshot.id.end;
    CO_TRY_STATUS(listener_.load_snapshot(snapshot.id, snapshot.content));
    raft_.persisted(snapshot.id.end);
    co_return Status();
}

Task<Result<std::vector<Buffer>>> RaftDriver::read(Offset from, size_t max_bytes) {
    CO_TRY_STATUS(co_await files_.take(1));
    auto batches = co_await log_->read(from, max_bytes);
    files_.give_back(1);
    co_return batches;
}

void RaftDriver::begin_applying(Offset end) {
    to_apply_ = end;
    store_history_later();
    news_.notify_all();
    if (std::exchange(is_applying_, true)) {
        // A listener that falls behind reads from the disk, so that batches do not pile up here.
        recent_.trim(end, kKeptBytes);
    } else {
        ports_.runtime.spawn(keep_applying(gate_.enter()));
    }
}

Task<> RaftDriver::keep_applying(Gate::Pass inside) {
    while (inside && to_apply_ && !failure_) {
        const Offset end = *std::exchange(to_apply_, std::nullopt);
        const Status applied = co_await apply(end);
        if (!applied) fail_with(applied.error());
    }
    is_applying_ = false;
    progress_.notify_all();
}

Task<Status> RaftDriver::apply(Offset end) {
    applying_from_ = applied_;
    while (applied_ < end) {
        std::vector<Buffer> batches = recent_.read(applied_, end, kReadPiece);
        if (batches.empty()) {
            // What an earlier process appended comes from the disk, unless the start kept it.
            CO_TRY(batches, co_await read(applied_, kReadPiece));
            if (batches.empty()) {
                co_return fail(
                    ErrorCode::corrupt,
                    fmt::format("the metadata log has no batch at offset {}", applied_.value()));
            }
            while (!batches.empty() && BatchView{batches.back().span()}.offset_end() > end) {
                batches.pop_back();
            }
            if (batches.empty()) break;  // The rest of a batch is not committed yet.
        }
        CO_TRY_STATUS(co_await listener_.committed(batches));
        applied_ = BatchView{batches.back().span()}.offset_end();
    }
    if (applied_ > Offset{0}) founding_.committed();
    if (raft_.is_leader() && raft_.voters().is_only(raft_.self().id)) contact_.alone(applied_);
    recent_.trim(applied_, kKeptBytes);
    co_await listener_.caught_up();
    applying_from_.reset();
    if (raft_.is_leader()) led_ = {applied_, raft_.epoch()};
    progress_.notify_all();
    news_.notify_all();
    co_return Status();
}

void RaftDriver::fail_with(Error why) {
    if (failure_) return;
    failure_ = std::move(why);
    listener_.failed(*failure_);
    wake_.notify_all();
    progress_.notify_all();
    news_.notify_all();
}

Task<Status> RaftDriver::close() {
    resign();
    const Instant patience = ports_.runtime.now() + kGoodbye;
    while (started_ && !failure_ && raft_.is_saying_goodbye() && ports_.runtime.now() < patience) {
        (void)co_await with_deadline(ports_.runtime, progress_.wait(), patience);
    }
    closing_ = true;
    if (options_.link != nullptr) options_.link->hang_up();
    wake_.notify_all();
    progress_.notify_all();
    news_.notify_all();
    co_await gate_.close();
    if (failure_) co_return std::unexpected(*failure_);
    if (!started_) co_return Status();
    co_return co_await log_->close();
}

}  // namespace ottla::raft
