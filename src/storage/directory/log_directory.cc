// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/log_directory.h"

#include <fmt/format.h>

#include <set>

#include "base/time_slice.h"
#include "storage/directory/directory_catalogues.h"
#include "storage/directory/recovery.h"
#include "storage/directory/salvage.h"
#include "storage/directory/torn_copy.h"
#include "storage/journal/journal_replay.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

void count_journals(const FoundJournals& found, RestartFigures& figures) {
    for (const JournalChain& chain : found.chains) {
        figures.groups += chain.groups.size();
        for (const ReplayGroup& group : chain.groups)
            figures.journal_bytes += group.header.blocks_bytes();
    }
}

}  // namespace

LogDirectory::LogDirectory(Ports ports, std::string path, StorageSettings settings)
    : ports_(ports),
      settings_(settings),
      syncs_(ports.files),
      state_(ports, syncs_, std::move(path)) {}
LogDirectory::~LogDirectory() = default;

Task<Result<std::unique_ptr<LogDirectory>>> LogDirectory::open(Ports ports,
                                                               std::string path,
                                                               StorageSettings settings) {
    const Status made = co_await ports.files.make_directory(path);
    if (!made && made.error().code != ErrorCode::already_exists) {
        co_return std::unexpected(made.error());
    }
    std::unique_ptr<LogDirectory> directory(new LogDirectory(ports, std::move(path), settings));
    auto lock = co_await ports.files.lock(directory->state_.file(kLockFile));
    if (!lock && lock.error().code == ErrorCode::locked) {
        co_return fail(ErrorCode::locked, fmt::format("already in use: {}", lock.error().detail));
    }
    if (!lock) co_return std::unexpected(lock.error());
    directory->lock_ = *std::move(lock);
    CO_TRY_STATUS(co_await directory->state_.read());
    co_return directory;
}

Task<> LogDirectory::leave_as_found() {
    if (!state_.has_only_lock() || meta()) co_return;
    // Before the lock goes: whoever takes it then finds a file without a name (FileSystem::lock).
    (void)co_await ports_.files.unlink(state_.file(kLockFile));
    lock_.reset();
}

Task<Status> LogDirectory::recover() {
    CO_TRY_STATUS(co_await replay());
    co_return co_await finish_recovery();
}

Task<Status> LogDirectory::replay() {
    Status replayed = co_await replay_journals();
    const bool is_refused = !replayed && replayed.error().code == ErrorCode::corrupt;
    // The node may have acknowledged more records after the copy was made.
    if (is_refused || !damage().empty() || state_.is_copy() || state_.has_lost_guard())
        CO_TRY_STATUS(co_await remove_incarnation());
    if (is_refused) {
        replayed.error().detail += fmt::format(
            ". The log directory is damaged, or was copied while its node was running. Restore it "
            "from a complete copy, or run `ottla storage close {} --accept-loss` to continue with "
            "the records that its segments have",
            path());
    }
    // Without the guard what opens the logs may cut what the journals would bring again.
    if (replayed && !state_.is_guarded()) replayed = co_await finish_recovery();
    co_return replayed;
}

Task<Status> LogDirectory::remove_incarnation() {
    CO_TRY_STATUS(co_await remove_file(ports_.files, state_.file(kIncarnationFile)));
    co_return co_await syncs_.sync_folder(path());
}

Task<Status> LogDirectory::salvage() {
    recovery_.reset();
    auto salvaging =
        salvage_directory(ports_, syncs_, path(), served().directory_id, state_.guard());
    CO_TRY(auto lines, co_await std::move(salvaging));
    for (std::string& line : lines) state_.warn(std::move(line));
    co_return Status();
}

Task<Status> LogDirectory::replay_journals() {
    const Instant began = ports_.runtime.now();
    CO_TRY(const auto names, co_await ports_.files.list(path()));
    JournalSearch search{.location = state_.guard().journals,
                         .directory_id = served().directory_id,
                         .names = names,
                         .most_held = Recovery::most_held(settings_),
                         .faults = settings_.faults};
    if (state_.guard().journals.folder != path()) {
        CO_TRY(search.names, co_await list_location(ports_.files, state_.guard().journals));
    }
    const bool is_visible = state_.guard().state == GuardState::visible;
    if (is_visible && search.names.empty()) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{} is missing or empty, although the node has not shut down "
                                   "cleanly: it may have held acknowledged records",
                                   state_.guard().journals.folder));
    }
    CO_TRY(FoundJournals found, co_await find_journals(ports_, search));
    state_.note_journals(!found.chains.empty());
    const std::vector<DirectoryEntry>& beside_catalogues = is_visible ? search.names : names;
    CO_TRY(known_,
           co_await read_catalogues(ports_.files, state_, beside_catalogues, settings_.faults));
    CO_TRY_STATUS(check_journals(found, known_, state_.guard()));
    restart_.finding = ports_.runtime.now() - began;
    recovery_ = std::make_unique<Recovery>(ports_.runtime, syncs_, path(), state_.is_guarded(),
                                           known_, settings_);
    journals_ = ReplayedJournals(found);
    count_journals(found, restart_);
    if (!found.chains.empty()) {
        CO_TRY(const auto corrupt, co_await recovery_->read(found.chains));
        for (const std::string& segment : corrupt) {
            warn(
                fmt::format("the last write to {} is corrupt and is dropped, although its records "
                            "may have been acknowledged",
                            segment));
        }
        // Before the replay cuts those segments, which leaves no trace of the corruption.
        if (!corrupt.empty()) CO_TRY_STATUS(co_await remove_incarnation());
        CO_TRY_STATUS(co_await recovery_->replay(std::move(found.chains), names));
    }
    CO_TRY(found_, co_await find_logs(ports_, state_, known_, *recovery_));
    if (state_.is_guarded())
        CO_TRY_STATUS(co_await check_not_torn(ports_, found_.logs, state_.is_copy()));
    restart_.replaying = ports_.runtime.now() - began - restart_.finding;
    co_return Status();
}

Task<Status> LogDirectory::finish_recovery() {
    if (recovery_ == nullptr) co_return Status();
    if (state_.guard().state == GuardState::visible)
        CO_TRY_STATUS(co_await sync_barrier(syncs_, path()));
    CO_TRY_STATUS(co_await leftovers_.remove(ports_, path()));
    // Also of what only Kafka's checkpoint files knew: after a crash no checksum would cover them.
    std::set<uint64_t> replaced = known_.journals();
    for (const auto& [shard, journal_id] : journals_.ids()) replaced.insert(journal_id);
    auto encoding = encode_recovered(ports_.runtime, served().directory_id, std::move(replaced),
                                     found_.logs, found_.absent);
    recovered_ = co_await std::move(encoding);
    // First what was learnt is where it stays, then what told it goes.
    if (state_.is_guarded()) {
        const std::string file = state_.guard().catalogues.path(kRecoveredCatalogue);
        CO_TRY_STATUS(co_await syncs_.replace_file(file, recovered_));
    } else if (!journals_.ids().empty()) {
        CO_TRY_STATUS(co_await write_checkpoints(checkpoints_of(found_.logs)));
    }
    if (state_.is_guarded() || !journals_.ids().empty())
        CO_TRY_STATUS(co_await remove_catalogues(syncs_, state_.guard().catalogues));
    CO_TRY_STATUS(co_await journals_.retire(ports_.runtime, syncs_, state_.guard()));
    if (state_.guard().state == GuardState::visible)
        CO_TRY_STATUS(co_await state_.discard(StaleState::hidden_guard));
    if (state_.guard().state == GuardState::hidden)
        CO_TRY_STATUS(co_await state_.enter_guard(recovered_));
    if (state_.is_guarded()) recovered_ = {};
    TimeSlice slice(ports_.runtime);
    while (recovery_->forget_one() || known_.forget_one()) {
        if (slice.is_over()) co_await slice.yield();
    }
    recovery_.reset();
    known_ = KnownLogs();
    co_return Status();
}

void LogDirectory::forget_absent_logs_except(const std::set<TopicPartition>& names) {
    std::erase_if(found_.absent,
                  [&names](const FoundLog& log) { return !names.contains(log.name); });
}

Task<Status> LogDirectory::remove_log(TopicPartition name) {
    const std::string gone = state_.file(deleted_directory_name(name, 0));
    CO_TRY_STATUS(co_await ports_.files.rename(state_.file(log_directory_name(name)), gone));
    CO_TRY_STATUS(co_await syncs_.sync_folder(path()));
    std::erase_if(found_.logs, [&name](const FoundLog& log) { return log.name == name; });
    co_return co_await remove_log_directory(ports_.files, gone);
}

Task<Status> LogDirectory::begin_serving() {
    CO_TRY_STATUS(co_await state_.begin_serving(recovered_));
    recovered_ = {};
    co_return Status();
}

/// What a replay leaves of a copy is not complete, and Kafka, told about a clean stop, would go on with it.
/// There still are those whose log is in no directory of this run.
Task<Status> LogDirectory::drop_copies() {
    if (was_clean()) co_return Status();
    for (const FoundCopy& copy : found_.copies) {
        CO_TRY_STATUS(co_await remove_log_directory(ports_.files, copy.path));
    }
    co_return Status();
}

/// The shards' catalogues have only the logs that were opened.
Task<Status> LogDirectory::record_absent_logs() {
    if (found_.absent.empty()) co_return Status();
    auto encoding = encode_recovered(ports_.runtime, served().directory_id, {}, {}, found_.absent);
    const Buffer catalogue = co_await std::move(encoding);
    const std::string file = StateLocation::hidden(path()).path(kRecoveredCatalogue);
    co_return co_await syncs_.write_file(file, catalogue);
}

Task<Status> LogDirectory::close(std::vector<LogCheckpoint> logs,
                                 BrokerEpoch broker_epoch,
                                 std::optional<MetadataEnd> metadata) {
    leftovers_.stop();
    if (state_.guard().state != GuardState::visible)
        co_return fail(ErrorCode::kafka_storage_error, path() + " has not finished its recovery");
    CO_TRY_STATUS(co_await write_checkpoints(std::move(logs)));
    CO_TRY_STATUS(co_await drop_copies());
    CO_TRY_STATUS(co_await record_absent_logs());
    co_return co_await state_.close(broker_epoch, metadata);
}

}  // namespace ottla::storage
