// SPDX-License-Identifier: Apache-2.0
#include "storage/move/log_move.h"
#include "storage/log/local_start.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/log/log_erase.h"
#include "storage/move/move_count.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/space_backoff.h"

namespace ottla::storage {
namespace {

using namespace std::chrono_literals;

/// Of one read and one turn of the run loop.
constexpr size_t kPieceBytes = 256UZ * 1024;
/// Of the copy in the target's journal and not in its segments: beyond, it waits for the flusher.
constexpr uint64_t kMostUnflushed = 4UZ * 1024 * 1024;
/// Where the flusher is behind, others come first for so long; where there is no room, until the next look.
constexpr Duration kGiveWay = 5ms;
/// Appends are not held longer than that before the commit.
constexpr Duration kMostHeld = 1s;

Error not_yet() { return {ErrorCode::would_block, "the future replica is not catching up"}; }

}  // namespace

LogMove::LogMove(Log& log, std::unique_ptr<Log> copy, NewMove wanted)
    : log_(log),
      copy_(std::move(copy)),
      wanted_(std::move(wanted)),
      source_(log.log_dir()),
      permitted_(wanted_.observer == nullptr),
      changed_(copy_->instance().directory().runtime()),
      released_(copy_->instance().directory().runtime()) {
    CHECK(&from().directory() != &to().directory(), "a log moves to another directory");
    from().set_move(this);
    to().observe(this);
}

Runtime& LogMove::runtime() { return to().directory().runtime(); }

void LogMove::stop(Stop how) {
    if (stop_ == Stop::no) stop_ = how;
    changed_.notify_all();
}

void LogMove::permit_swap() {
    permitted_ = true;
    changed_.notify_all();
}

void LogMove::on_truncated(Offset end) {
    if (to().directory().settings().faults.planted("copy-ignores-truncation")) return;
    cut_ = std::min(cut_.value_or(end), end);
    changed_.notify_all();
}

Status LogMove::may_go_on() {
    if (stop_ != Stop::no) return fail(ErrorCode::cancelled, "the move was cancelled");
    TRY_STATUS(from().state().usable());
    return to().state().usable();
}

Task<> LogMove::pause(Duration most) {
    auto sleep = runtime().sleep_for(most);
    auto changed = changed_.wait();
    co_await when_any(sleep, changed);
}

Task<Status> LogMove::run() {
    Status done = co_await begin();
    Backoff backoff = space_backoff(runtime(), to().directory().settings());
    while (done && !swapped_) {
        done = co_await catch_up();
        if (done) done = co_await swap();
        if (done || done.error().code != ErrorCode::would_block) continue;
        // No space, or no quiet moment: it was worth a try.
        done = Status();
        co_await pause(backoff.next());
    }
    co_return co_await finish(done);
}

/// The journal knows about the copy, and nothing of what an earlier run copied is left.
Task<Status> LogMove::begin() {
    // A swap of the cleaner's that has begun is waited for; no other one begins.
    CO_TRY_STATUS(co_await from().shape().take(1));
    from().shape().give_back(1);
    Journal& journal = to().directory().journal();
    CO_TRY_STATUS(co_await journal.wait_durable(journal.progress().newest_group));
    FileSystem& files = to().directory().files();
    for (const std::string& path : wanted_.old_copies) {
        // One that stays is found again by the next start.
        static_cast<void>(co_await remove_log_directory(files, path));
    }
    const std::string own = join_path(target(), log_directory_name(log_.name()));
    const auto taken = co_await files.status(own);
    if (!taken && taken.error().code == ErrorCode::not_found) co_return may_go_on();
    if (!taken) co_return std::unexpected(taken.error());
    co_return fail(ErrorCode::already_exists,
                   own + " already exists and is not a log that this broker serves");
}

/// Until the copy is nearly level and the swap is permitted.
Task<Status> LogMove::catch_up() {
    CHECK(!holds_ && !swapped_, "the copy catches up while the log takes appends");
    for (;;) {
        CO_TRY_STATUS(may_go_on());
        CO_TRY_STATUS(co_await follow());
        const Offset upper = from().state().ends().durable();
        const Offset before = to().state().ends().end();
        if (before < upper) CO_TRY_STATUS(co_await copy_piece(upper));
        CO_TRY_STATUS(co_await obey_throttle());
        const bool near = to().state().ends().end() >= upper || exhausted_;
        if (near && !told_ && wanted_.observer != nullptr) {
            told_ = true;
            wanted_.observer->move_caught_up(log_, target());
        }
        if (near && permitted_) co_return Status();
        if (to().state().ends().end() == before && near)
            co_await pause(to().directory().settings().disk_interval);
    }
}

/// Not while appends are held: what is copied then is counted if the swap has to be tried again.
Task<Status> LogMove::obey_throttle() {
    CHECK(!holds_, "appends never wait for the throttle");
    size_t bytes = std::exchange(unthrottled_bytes_, 0);
    if (bytes == 0 || wanted_.observer == nullptr) co_return Status();
    while (true) {
        const Duration wait = co_await wanted_.observer->throttle(std::exchange(bytes, 0));
        if (wait <= Duration()) co_return may_go_on();
        const Instant until = runtime().now() + wait;
        while (runtime().now() < until) {
            CO_TRY_STATUS(may_go_on());
            co_await pause(until - runtime().now());
        }
    }
}

/// The log's truncations, its start and its high watermark.
Task<Status> LogMove::follow() {
    CHECK(!swapped_, "only the copy follows the log");
    while (cut_) {
        const Offset end = *std::exchange(cut_, std::nullopt);
        if (end < to().state().ends().end())
            CO_TRY_STATUS(co_await copy_->truncate_to(std::max(end, to().state().ends().start())));
    }
    while (log_.has_remote_part() && copy_->log_end() < log_.local_log_start()) {
        CO_TRY(RemoteState base, co_await remote_state_of(from()));
        CO_TRY_STATUS(co_await restart_behind_remote(*copy_, std::move(base)));
    }
    const Offset start = std::min(log_.log_start(), to().state().ends().durable());
    if (start > copy_->log_start()) CO_TRY_STATUS(copy_->delete_before(start));
    copy_->note_high_watermark(
        std::min(from().state().ends().high_watermark(), to().state().ends().end()));
    co_return Status();
}

/// What the flusher has not written yet is bounded, and who appends comes first where room is short.
Task<bool> LogMove::has_room(size_t bytes) {
    DirectoryContext& home = to().directory();
    if (to().host().flusher().is_pressed()) co_await pause(kGiveWay);
    const bool behind = to().state().flush().has_work(
        std::min<uint64_t>(kMostUnflushed, home.settings().chunk_budget_bytes / 4),
        to().state().ends().durable());
    if (behind) {
        home.listener().on_pressure();
        co_await pause(kGiveWay);
        co_return false;
    }
    FairAccount account{.client = ClientKey::of("moves", "")};
    JournalAdmission& admission = to().host().admission();
    if (!admission.try_enter(bytes)) co_await admission.wait(account, bytes);
    if (to().host().space().has_room_for_copy(bytes)) co_return true;
    co_await pause(kGiveWay);
    co_return false;
}

Task<Status> LogMove::copy_piece(Offset upper) {
    const Offset end = to().state().ends().end();
    const Offset first = std::max(end, from().state().ends().start());
    exhausted_ = first >= upper;
    if (exhausted_) co_return Status();
    const size_t most = std::min(kPieceBytes, to().directory().settings().flush_piece_bytes);
    auto slice = log_.read(first, most, upper, true);
    if (!slice && slice.error().code == ErrorCode::would_block) {
        slice = co_await log_.read_cold(first, most, upper, true);
    }
    // Its start or a truncation went past it.
    if (!slice && slice.error().code == ErrorCode::offset_out_of_range) co_return Status();
    if (!slice) co_return std::unexpected(slice.error());
    const size_t bytes = slice->bytes.size();
    exhausted_ = bytes == 0 && !cut_;
    while (bytes > 0) {
        const bool room = co_await has_room(bytes);
        CO_TRY_STATUS(may_go_on());
        // Nothing that was read before a truncation is appended behind it.
        if (cut_ || to().state().ends().end() != end) co_return Status();
        if (room) break;
    }
    if (cut_) co_return Status();
    // The log's start went past all that the copy has, and over what it never had: a producer's last batch
    // perhaps, or the end of a transaction.
    if (first > end) to().state().forget_producers();
    unthrottled_bytes_ += bytes;
    co_return append_all(*slice);
}

Status LogMove::append_all(const LogSlice& slice) {
    CHECK(!cut_, "nothing that was read before a truncation is appended after it");
    for (const Buffer& piece : slice.bytes.pieces()) {
        BatchCursor cursor(piece.span());
        while (cursor.next() == BatchStep::batch) {
            AppendRequest request;
            request.batch = cursor.batch().bytes();
            request.mode = AppendMode::follower;
            const auto appended = copy_->append(request);
            if (appended) continue;
            // The rest with the next piece.
            const ErrorCode why = appended.error().code;
            if (why == ErrorCode::would_block || why == ErrorCode::no_space) return {};
            return std::unexpected(appended.error());
        }
    }
    return {};
}

// The swap.

void LogMove::release() {
    CHECK(holds_, "appends are released once");
    if (!swapped_) from().state().set_move_role(MoveRole::source);
    holds_ = false;
    released_.notify_all();
}

/// would_block: not now, try again.
Task<Status> LogMove::swap() {
    CHECK(permitted_ && !swapped_, "the copy takes over once, and only with permission");
    LogInstance& old = from();
    CO_TRY_STATUS(co_await sync_copy());
    CO_TRY_STATUS(co_await old.shape().take(1));
    old.state().set_move_role(MoveRole::held_source);
    holds_ = true;
    Status ready = co_await level();
    if (ready) ready = co_await finish_copy();
    if (ready) ready = may_go_on();
    if (ready && !is_level()) ready = std::unexpected(not_yet());
    if (ready) ready = co_await commit();
    release();
    old.shape().give_back(1);
    co_return ready;
}

/// So that little is left to be synced while appends wait.
Task<Status> LogMove::sync_copy() {
    LogInstance& own = to();
    CO_TRY_STATUS(co_await own.files().queue().take());
    Status done = co_await own.files().queue().run();
    if (done) done = co_await own.files().folder().write_small_files();
    if (done) done = co_await own.files().sync(SyncBy::each);
    own.files().queue().give_back();
    if (done) co_return done;
    co_return target_failed(done.error());
}

bool LogMove::is_level() {
    const LogInstance& own = from();
    const LogInstance& other = to();
    // Behind a truncation that the copy has not followed yet the log may be as long as it was.
    return !cut_ && own.state().ends().durable() == own.state().ends().end() &&
           other.state().ends().end() == own.state().ends().end() &&
           other.state().ends().durable() == other.state().ends().end() &&
           other.state().ends().start() == own.state().ends().start() &&
           other.state().ends().log_start() == own.state().ends().log_start();
}

Task<Status> LogMove::level() {
    const Instant deadline = runtime().now() + kMostHeld;
    while (!is_level()) {
        CO_TRY_STATUS(may_go_on());
        if (runtime().now() > deadline) co_return std::unexpected(not_yet());
        CO_TRY_STATUS(co_await follow());
        const Offset before = to().state().ends().end();
        const Offset upper = from().state().ends().durable();
        if (before < upper) CO_TRY_STATUS(co_await copy_piece(upper));
        const bool all_durable =
            from().state().ends().durable() == from().state().ends().end() && !cut_;
        // The cleaner left nothing up to there, or the log was emptied.
        if (all_durable && before < upper && exhausted_ &&
            to().host().space().has_room_for_copy(1)) {
            to().state().copy_state_of(from().state());  // Which the snapshot there describes.
            to().state().roll_to(upper);
            copy_->note_high_watermark(from().state().ends().high_watermark());
        }
        if (to().state().ends().end() == before && !is_level()) co_await pause(1ms);
    }
    co_return Status();
}

/// What no record says is level too, and everything is in synced files: the copy may get another name.
Task<Status> LogMove::finish_copy() {
    CHECK(holds_, "the log does not grow while its state is copied");
    LogInstance& own = to();
    to().state().copy_state_of(from().state());
    Journal& journal = own.directory().journal();
    const bool durable =
        co_await own.host().space().becomes_durable(journal.progress().newest_group);
    if (!durable) co_return std::unexpected(not_yet());
    // Behind the move before it, if this process or the one before made that.
    CO_TRY(const MoveCount before,
           co_await count_moves(from().directory().files(), from().state().identity().path));
    CO_TRY_STATUS(co_await own.files().queue().take());
    const Status done = co_await finish_files(before.moves + 1);
    own.files().queue().give_back();
    if (done) co_return done;
    co_return target_failed(done.error());
}

Status LogMove::target_failed(const Error& why) {
    if (why.code == ErrorCode::no_space || why.code == ErrorCode::would_block) {
        return std::unexpected(not_yet());
    }
    to().directory().fail_with(why);
    return std::unexpected(why);
}

Task<Status> LogMove::finish_files(uint64_t moves) {
    CHECK(to().files().queue().is_taken(), "the copy's files have one writer");
    LogInstance& own = to();
    FileSystem& files = own.directory().files();
    CO_TRY_STATUS(co_await own.files().queue().run());
    if (own.files().queue().has_work() || !own.files().folder().exists())
        co_return std::unexpected(not_yet());
    if (own.state().snapshots().newest() != own.state().ends().end()) {
        own.state().snapshots().add(own.state().ends().end());
        Buffer snapshot = own.state().producers().snapshot();
        CO_TRY_STATUS(
            co_await own.files().folder().write_snapshot(own.state().ends().end(), snapshot));
    }
    const Buffer text =
        Buffer::copy_of(move_count_text(own.directory().served().generation_id, moves));
    if (!own.directory().settings().faults.planted("forget-move-mark")) {
        CO_TRY_STATUS(co_await files.put(own.state().path_of(kMovedFile), text));
        own.files().folder().note_unsynced(std::string(kMovedFile));
    }
    CO_TRY_STATUS(co_await own.files().folder().write_small_files());
    CO_TRY_STATUS(co_await own.files().sync(SyncBy::each));
    co_return co_await own.directory().syncs().sync_folder(own.directory().path());
}

/// There is no way back from the entry on.
Task<Status> LogMove::commit() {
    CHECK(holds_ && is_level(), "the copy is committed only with all records of the log");
    LogInstance& own = to();
    JournalGroup& entry = own.state().commit_rename(log_directory_name(log_.name()));
    Status durable = co_await own.directory().journal().wait_durable(entry.sequence);
    if (durable) durable = co_await take_over();
    if (durable) own.directory().journal().effect_done(entry);
    change_places();
    co_return durable;
}

/// The folder has the log's name, for certain.
Task<Status> LogMove::take_over() {
    LogInstance& own = to();
    FileSystem& files = own.directory().files();
    const std::string name = log_directory_name(log_.name());
    const std::string path = join_path(own.directory().path(), name);
    CO_TRY_STATUS(co_await own.files().queue().take());
    Status renamed = co_await files.rename(own.state().identity().path, path);
    Backoff backoff = space_backoff(runtime(), own.directory().settings());
    while (!renamed && renamed.error().code == ErrorCode::no_space && !own.directory().error() &&
           stop_ == Stop::no) {
        co_await pause(backoff.next());
        renamed = co_await files.rename(own.state().identity().path, path);
    }
    if (renamed) own.state().take_name(name);
    if (renamed) renamed = co_await own.directory().syncs().sync_folder(own.directory().path());
    own.files().queue().give_back();
    if (!renamed) own.directory().fail_with(renamed.error());
    co_return renamed;
}

void LogMove::change_places() {
    LogInstance& old = from();
    LogInstance& fresh = to();
    fresh.observe(old.observer());
    old.observe(nullptr);
    fresh.state().succeed(old.state());
    old.set_move(nullptr);
    log_.exchange(*copy_);
    swapped_ = true;
    // Waiters of the old instance's shape and users go on with the log.
    if (fresh.directory().error()) {
        fresh.report_failure(*fresh.directory().error());
        return;
    }
    fresh.files().folder().request_sync();
    if (old.state().ends().log_start() > fresh.state().ends().log_start())
        static_cast<void>(log_.delete_before(old.state().ends().log_start()));
}

Task<Status> LogMove::erase_copy() {
    FileSystem& files = to().directory().files();
    // Readers that are still in what the log was read on; new ones come to where it is.
    if (swapped_) co_await to().users().close();
    CO_TRY(const auto gone, co_await erase_log(to()));
    copy_.reset();
    if (gone) CO_TRY_STATUS(co_await remove_log_directory(files, *gone));
    co_return Status();
}

/// Of the two the one that nobody needs any more goes.
Task<Status> LogMove::finish(Status how) {
    CHECK(!holds_, "a move that ends holds no appends");
    // Whoever finds the copy, Kafka say, finds nothing in it that the log has not.
    if (!swapped_ && stop_ == Stop::leave && from().state().usable() && to().state().usable()) {
        static_cast<void>(co_await follow());
    }
    if (!swapped_) {
        from().set_move(nullptr);
        to().observe(nullptr);
    }
    // A log whose directory failed keeps its copy for the next start; so does a clean stop.
    const bool stays =
        !swapped_ && (stop_ == Stop::leave || from().directory().error().has_value());
    const bool in_doubt = swapped_ && !how;
    if (stays || in_doubt || to().directory().error()) co_return how;
    const Status erased = co_await erase_copy();
    // What it was is in the way of nobody: the next start removes it (interrupted_moves.h).
    if (!erased && swapped_) co_return Status();
    co_return how;
}

}  // namespace ottla::storage
