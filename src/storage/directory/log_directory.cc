// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/log_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <tuple>

#include "base/json.h"
#include "base/json_writer.h"
#include "base/time_slice.h"
#include "base/uuid.h"
#include "storage/directory/kept_folder.h"
#include "storage/directory/recovery.h"
#include "storage/directory/salvage.h"
#include "storage/directory/torn_copy.h"
#include "storage/directory/visible_catalogues.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/journal/journal_replay.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMostProperties = 64ULL * 1024;
constexpr uint64_t kMostCheckpoint = 256ULL * 1024 * 1024;
constexpr size_t kMaxRemovalsBeforeStart = 32;
constexpr uint64_t kMuchSpace = 1024ULL * 1024 * 1024;

std::string clean_shutdown_text(BrokerEpoch epoch) {
    JsonWriter out;
    out.open('{').key("version").number(0).key("brokerEpoch").number(epoch.value());
    return out.close('}').take();
}

BrokerEpoch parse_clean_shutdown(std::string_view text) {
    const Result<Json> json = Json::parse(text);
    return BrokerEpoch{json ? json->integer("brokerEpoch").value_or(-1) : -1};
}

Uuid random_id(Runtime& runtime) {
    const uint64_t high = runtime.random();
    const uint64_t low = runtime.random();
    return make_uuid(high, low);
}

std::vector<std::string> catalogues_among(const StateLocation& location,
                                          std::span<const DirectoryEntry> entries) {
    std::vector<std::string> names;
    for (const DirectoryEntry& entry : entries) {
        if (!entry.is_directory && is_catalogue_file(location.name_of(entry.name)))
            names.push_back(entry.name);
    }
    return names;
}

/// The next start tries again.
Task<> remove_files(FileSystem& files, std::vector<std::string> paths) {
    for (const std::string& path : paths) std::ignore = co_await remove_file(files, path);
}

/// Ends early when the owner drops `paths`. The next start tries again.
Task<> remove_directories(FileSystem& files, std::weak_ptr<std::vector<std::string>> paths) {
    while (const auto left = paths.lock()) {
        if (left->empty()) co_return;
        std::ignore = co_await remove_log_directory(files, left->back());
        left->pop_back();
    }
}

}  // namespace

bool tells_of_logs(const DirectoryEntry& entry) {
    const bool log = entry.is_directory && parse_log_directory(entry.name).has_value();
    return log || entry.name == kMetaPropertiesFile || entry.name == kGuardFolder;
}

LogDirectory::LogDirectory(Ports ports, std::string path, StorageSettings settings)
    : ports_(ports), path_(std::move(path)), settings_(settings), syncs_(ports.files) {}
LogDirectory::~LogDirectory() = default;

std::string LogDirectory::file(std::string_view name) const { return join_path(path_, name); }

ServedDirectory LogDirectory::served() const {
    return {path_, meta_ ? meta_->directory_id : Uuid{}, sums_.generation_id, {}, syncs_.state()};
}

Task<Result<std::unique_ptr<LogDirectory>>> LogDirectory::open(Ports ports,
                                                               std::string path,
                                                               StorageSettings settings) {
    const Status made = co_await ports.files.make_directory(path);
    if (!made && made.error().code != ErrorCode::already_exists) {
        co_return std::unexpected(made.error());
    }
    std::unique_ptr<LogDirectory> directory(new LogDirectory(ports, std::move(path), settings));
    auto lock = co_await ports.files.lock(directory->file(kLockFile));
    if (!lock && lock.error().code == ErrorCode::locked) {
        co_return fail(ErrorCode::locked, fmt::format("already in use: {}", lock.error().detail));
    }
    if (!lock) co_return std::unexpected(lock.error());
    directory->lock_ = *std::move(lock);
    CO_TRY_STATUS(co_await directory->read_state());
    co_return directory;
}

Task<Status> LogDirectory::read_state() {
    const auto properties =
        co_await read_file(ports_.files, file(kMetaPropertiesFile), kMostProperties);
    if (properties) {
        auto parsed = parse_meta_properties(properties->text());
        if (!parsed) {
            co_return fail(ErrorCode::corrupt, fmt::format("{}: {}", path_, parsed.error().detail));
        }
        meta_ = *std::move(parsed);
    } else if (properties.error().code != ErrorCode::not_found) {
        co_return std::unexpected(properties.error());
    }
    CO_TRY(const auto entries, co_await ports_.files.list(path_));
    has_cleaner_offsets_ =
        std::ranges::count(entries, kCleanerOffsetFile, &DirectoryEntry::name) > 0;
    empty_ = std::ranges::none_of(entries, tells_of_logs);
    only_lock_ = entries.size() == 1 && entries.front().name == kLockFile;
    CO_TRY(guard_, co_await find_guard(ports_.files, path_, entries));
    if (empty_) guard_.state = GuardState::none;
    const auto shutdown =
        co_await read_file(ports_.files, file(kCleanShutdownFile), kMostProperties);
    clean_ = shutdown.has_value() && !empty_;
    previous_broker_epoch_ = clean_ ? parse_clean_shutdown(shutdown->text()) : BrokerEpoch{-1};
    const std::string_view shutdown_text = clean_ ? shutdown->text() : "";
    CO_TRY_STATUS(co_await read_sums(shutdown_text));
    // One that is gone is told as that, by whoever needs it (raft/format.h).
    if (!meta_) co_return Status();
    CO_TRY(const FileStatus status, co_await ports_.files.status(file(kMetaPropertiesFile)));
    formatted_ = status.modified;
    is_copy_ = (guard_.state == GuardState::visible && !ours_) ||
               (is_guarded() && sums_.formatted.value_or(formatted_) != formatted_);
    if (!ours_) co_return Status();
    CO_TRY(const bool is_replaced, co_await has_replaced_files(entries));
    if (is_replaced) {
        warnings_.push_back(fmt::format(
            "log directory {}: the visible files have been replaced, as by a restored copy. "
            "Discarded the hidden files of the earlier ones, and starting as after a crash",
            path_));
        CO_TRY_STATUS(co_await discard(StaleState::proofs));
        co_return co_await read_state();
    }
    if (sums_.agrees(kMetaPropertiesFile, properties->text())) co_return Status();
    co_return fail(
        ErrorCode::corrupt,
        fmt::format("{}: checksum mismatch (recorded in {}): the file is corrupt or was edited by "
                    "hand; remove {} to accept it as it is",
                    file(kMetaPropertiesFile), kDirectorySumsFile, file(kDirectorySumsFile)));
}

/// Whether the visible files are others than those for which `sums_` were written. One file that differs is
/// corruption, unless it is the stamp of a clean stop, whose loss costs only a scan.
Task<Result<bool>> LogDirectory::has_replaced_files(std::span<const DirectoryEntry> entries) {
    std::set<std::string_view> changed;
    size_t missing = 0;
    for (const std::string_view name :
         {kMetaPropertiesFile, kStampFile, kRecoveryPointFile, kLogStartFile, kHighWatermarkFile}) {
        if (!sums_.files.contains(name)) continue;
        // The stamp alone decides for the checkpoint files, which are large.
        const bool is_checkpoint = name != kMetaPropertiesFile && name != kStampFile;
        if (is_checkpoint && sums_.files.contains(kStampFile)) continue;
        const auto text = co_await read_file(ports_.files, file(name), kMostCheckpoint);
        if (text && !sums_.agrees(name, text->text())) changed.insert(name);
        if (!text && text.error().code == ErrorCode::not_found) {
            if (!is_checkpoint) changed.insert(name);
            ++missing;
        }
    }
    has_wrong_stamp_ = changed.contains(kStampFile);
    if (changed.contains(kMetaPropertiesFile)) {
        const auto is_topic = [](const DirectoryEntry& entry) {
            const auto name = parse_log_directory(entry.name);
            return name && name->log.topic != kMetadataTopic;
        };
        const bool is_stamped_otherwise =
            !sums_.files.contains(kStampFile) &&
            (std::ranges::count(entries, kStampFile, &DirectoryEntry::name) > 0 ||
             std::ranges::none_of(entries, is_topic));
        co_return changed.size() + missing > 1 || is_stamped_otherwise;
    }
    co_return is_stop_untouched_ && (changed.contains(kStampFile) || changed.size() > 1);
}

Task<Status> LogDirectory::discard(StaleState what) {
    auto discarding = discard_stale_state(syncs_, path_, what, ports_.runtime.wall_time());
    CO_TRY(const SetAsideWarning warning, co_await std::move(discarding));
    if (warning) warnings_.push_back(*warning);
    co_return Status();
}

Task<> LogDirectory::leave_as_found() {
    if (!only_lock_ || meta_) co_return;
    // Before the lock goes: whoever takes it then finds a file without a name (FileSystem::lock).
    (void)co_await ports_.files.unlink(file(kLockFile));
    lock_.reset();
}

void LogDirectory::note_damage(std::string_view name, std::string_view what) {
    const std::string path = file(name);
    damage_.push_back({Damage::Kind::state, path, 0, fmt::format("{}: {}", path, what)});
}

Task<Status> LogDirectory::read_sums(std::string_view shutdown) {
    const auto text = co_await read_file(ports_.files, file(kDirectorySumsFile), kMostProperties);
    const bool is_there = text && !empty_;
    auto parsed = is_there ? parse_directory_sums(text->text()) : fail(ErrorCode::not_found);
    if (is_there && !parsed) note_damage(kDirectorySumsFile, parsed.error().detail);
    is_stop_untouched_ = false;
    if (parsed && clean_ && parsed->stopped) {
        CO_TRY(const FileStatus stop, co_await ports_.files.status(file(kCleanShutdownFile)));
        is_stop_untouched_ = stop.modified == *parsed->stopped;
    }
    const bool was_closed = is_stop_untouched_ && !is_guarded();
    ours_ =
        parsed && (is_guarded() || (was_closed && parsed->agrees(kCleanShutdownFile, shutdown)));
    if (was_closed && !ours_) note_damage(kCleanShutdownFile, "checksum mismatch");
    metadata_end_ = was_closed && ours_ ? parsed->metadata : std::nullopt;
    has_lost_guard_ = parsed && !clean_ && !is_guarded();
    if (has_lost_guard_ && parsed->files.contains(kStampFile)) {
        const auto stamp = co_await read_file(ports_.files, file(kStampFile), kMostProperties);
        // A first start writes the sums before it makes the guard.
        has_lost_guard_ = parsed->stopped || !stamp || !parsed->agrees(kStampFile, stamp->text());
        if (!stamp && stamp.error().code == ErrorCode::not_found) {
            warnings_.push_back(fmt::format(
                "log directory {}: the node has not shut down cleanly, but {} and {} are gone, so "
                "files were removed or replaced. Acknowledged records may be missing",
                path_, kGuardFolder, kStampFile));
        }
    }
    if (ours_) {
        sums_ = *std::move(parsed);
    } else {
        sums_ = {.generation_id = random_id(ports_.runtime)};
    }
    co_return Status();
}

/// Of the checkpoint files as they are now, with a new stamp; `stopped`: after the clean-shutdown file.
Task<Status> LogDirectory::write_sums(bool stopped, std::optional<MetadataEnd> metadata) {
    DirectorySums sums;
    sums.generation_id = sums_.generation_id;
    sums.metadata = metadata;
    sums.formatted = formatted_;
    const Buffer stamp = Buffer::copy_of(to_string(random_id(ports_.runtime)) + "\n");
    CO_TRY_STATUS(co_await syncs_.write_file(file(kStampFile), stamp));
    sums.files.emplace(kStampFile, sum_of(stamp.span()));
    std::vector<std::string> names{std::string(kMetaPropertiesFile)};
    if (stopped) {
        CO_TRY(const auto entries, co_await ports_.files.list(path_));
        names = catalogues_among(StateLocation::hidden(path_), entries);
        for (const std::string_view name :
             {kMetaPropertiesFile, kRecoveryPointFile, kLogStartFile, kHighWatermarkFile,
              kCleanerOffsetFile, kCleanShutdownFile}) {
            names.emplace_back(name);
        }
    }
    for (const std::string& name : names) {
        const auto text = co_await read_file(ports_.files, file(name), kMostCheckpoint);
        if (text) sums.files.emplace(name, sum_of(text->span()));
    }
    if (stopped) {
        CO_TRY(const FileStatus stop, co_await ports_.files.status(file(kCleanShutdownFile)));
        sums.stopped = stop.modified;
    }
    Buffer text = Buffer::copy_of(to_text(sums));
    co_return co_await syncs_.replace_file(file(kDirectorySumsFile), text);
}

/// A missing file is an empty one, and so is a damaged one: what they say can be found again.
Task<Result<OffsetCheckpoint>> LogDirectory::read_checkpoint(std::string_view name) {
    const auto text = co_await read_file(ports_.files, file(name), kMostCheckpoint);
    if (!text && text.error().code == ErrorCode::not_found) co_return OffsetCheckpoint{};
    if (!text) co_return std::unexpected(text.error());
    auto parsed = parse_offset_checkpoint(text->text());
    const bool agrees = !clean_ || sums_.agrees(name, text->text());
    if (parsed && agrees) co_return *std::move(parsed);
    if (clean_) {
        note_damage(name, parsed ? "checksum mismatch; ignoring the file"
                                 : parsed.error().detail + "; ignoring the file");
    }
    co_return OffsetCheckpoint{};
}

Task<Status> LogDirectory::format(MetaProperties meta) {
    CHECK(empty_, "only an empty directory is formatted");
    // Made here, or by a process that ended before it came to this.
    CO_TRY_STATUS(co_await syncs_.sync_folder(parent_path(path_)));
    CO_TRY_STATUS(co_await discard(StaleState::everything));
    meta_ = meta;
    empty_ = false;
    Buffer text = Buffer::copy_of(to_text(meta));
    CO_TRY_STATUS(co_await syncs_.replace_file(file(kMetaPropertiesFile), text));
    CO_TRY(const FileStatus status, co_await ports_.files.status(file(kMetaPropertiesFile)));
    formatted_ = status.modified;
    co_return Status();
}

Task<Status> LogDirectory::recover() {
    CO_TRY_STATUS(co_await replay());
    co_return co_await finish_recovery();
}

Task<Status> LogDirectory::replay() {
    Status replayed = co_await replay_journals();
    const bool is_refused = !replayed && replayed.error().code == ErrorCode::corrupt;
    // The node may have acknowledged more records after the copy was made.
    if (is_refused || !damage_.empty() || is_copy_ || has_lost_guard_)
        CO_TRY_STATUS(co_await remove_incarnation());
    if (is_refused) {
        replayed.error().detail += fmt::format(
            ". The log directory is damaged, or was copied while its node was running. Restore it "
            "from a complete copy, or run `ottla storage close {} --accept-loss` to continue with "
            "the records that its segments have",
            path_);
    }
    // Without the guard what opens the logs may cut what the journals would bring again.
    if (replayed && !is_guarded()) replayed = co_await finish_recovery();
    co_return replayed;
}

Task<Status> LogDirectory::remove_incarnation() {
    CO_TRY_STATUS(co_await remove_file(ports_.files, file(kIncarnationFile)));
    co_return co_await syncs_.sync_folder(path_);
}

Task<Status> LogDirectory::salvage() {
    recovery_.reset();
    auto salvaging = salvage_directory(ports_, syncs_, path_, served().directory_id, guard_);
    CO_TRY(const auto lines, co_await std::move(salvaging));
    warnings_.insert(warnings_.end(), lines.begin(), lines.end());
    co_return Status();
}

Task<Status> LogDirectory::replay_journals() {
    const Instant began = ports_.runtime.now();
    CO_TRY(const auto names, co_await ports_.files.list(path_));
    JournalSearch search{.location = guard_.journals,
                         .directory_id = served().directory_id,
                         .names = names,
                         .most_held = Recovery::most_held(settings_),
                         .faults = settings_.faults};
    if (guard_.journals.folder != path_) {
        CO_TRY(search.names, co_await list_location(ports_.files, guard_.journals));
    }
    const bool is_visible = guard_.state == GuardState::visible;
    if (is_visible && search.names.empty()) {
        co_return fail(ErrorCode::corrupt,
                       fmt::format("{} is missing or empty, although the node has not shut down "
                                   "cleanly: it may have held acknowledged records",
                                   guard_.journals.folder));
    }
    CO_TRY(FoundJournals found, co_await find_journals(ports_, search));
    clean_ = clean_ && !is_guarded() && found.chains.empty();
    const std::vector<DirectoryEntry>& beside_catalogues = is_visible ? search.names : names;
    CO_TRY_STATUS(co_await read_catalogues(beside_catalogues));
    CO_TRY_STATUS(check_journals(found));
    restart_.finding = ports_.runtime.now() - began;
    recovery_ =
        std::make_unique<Recovery>(ports_.runtime, syncs_, path_, is_guarded(), known_, settings_);
    note_journals(found);
    if (!found.chains.empty()) {
        CO_TRY_STATUS(co_await recovery_->replay(std::move(found.chains), names));
    }
    if (!clean_) previous_broker_epoch_ = BrokerEpoch{-1};
    CO_TRY(const auto entries, co_await ports_.files.list(path_));
    CO_TRY_STATUS(co_await find_logs(entries));
    CO_TRY_STATUS(co_await find_copies(entries));
    if (is_guarded()) CO_TRY_STATUS(co_await check_not_torn(ports_, logs_, is_copy_));
    restart_.replaying = ports_.runtime.now() - began - restart_.finding;
    co_return Status();
}

void LogDirectory::note_journals(const FoundJournals& found) {
    journal_paths_ = found.paths;
    for (const JournalChain& chain : found.chains) {
        journals_[chain.shard] = chain.journal_id;
        restart_.groups += chain.groups.size();
        for (const ReplayGroup& group : chain.groups) {
            restart_.journal_bytes += group.header.blocks_bytes();
        }
    }
}

Task<Status> LogDirectory::finish_recovery() {
    if (recovery_ == nullptr) co_return Status();
    if (guard_.state == GuardState::visible) CO_TRY_STATUS(co_await sync_barrier(syncs_, path_));
    CO_TRY_STATUS(co_await remove_leftovers());
    // Also of what only Kafka's checkpoint files knew: after a crash no checksum would cover them.
    recovered_ = co_await encode_recovered();
    // First what was learnt is where it stays, then what told it goes.
    if (is_guarded()) {
        const std::string path = guard_.catalogues.path(kRecoveredCatalogue);
        CO_TRY_STATUS(co_await syncs_.replace_file(path, recovered_));
    } else if (!journals_.empty()) {
        CO_TRY_STATUS(co_await write_checkpoints(checkpoints_of_found()));
    }
    if (is_guarded() || !journals_.empty()) CO_TRY_STATUS(co_await remove_catalogues());
    CO_TRY_STATUS(co_await retire_journals());
    if (guard_.state == GuardState::visible)
        CO_TRY_STATUS(co_await discard(StaleState::hidden_guard));
    if (guard_.state == GuardState::hidden) CO_TRY_STATUS(co_await enter_guard());
    if (is_guarded()) recovered_ = {};
    TimeSlice slice(ports_.runtime);
    while (recovery_->forget_one() || known_.forget_one()) {
        if (slice.is_over()) co_await slice.yield();
    }
    recovery_.reset();
    known_ = KnownLogs();
    co_return Status();
}

/// From the first marker on a crash may leave any subset of the files: they count as applied.
Task<Status> LogDirectory::retire_journals() {
    const StateLocation& location = guard_.journals;
    for (const auto& [shard, journal_id] : journals_) {
        CO_TRY(Intact proof, syncs_.prove_intact());
        CO_TRY_STATUS(
            co_await retire_journal(syncs_, location, shard, journal_id, std::move(proof)));
    }
    // The guard replaces whatever else a clean stop has left.
    if (!is_guarded() && journal_paths_.empty()) co_return Status();
    CO_TRY(Intact proof, syncs_.prove_intact());
    CO_TRY_STATUS(co_await drop_journals(std::exchange(journal_paths_, {}), std::move(proof)));
    co_return co_await remove_retired_markers(ports_.files, location);
}

/// A file of a journal that is missing, or has become zeros, is one that was never used, as far as the rest of the
/// journal can tell; the catalogue knows better. A stop that was cut off has retired markers.
Status LogDirectory::check_journals(const FoundJournals& found) const {
    if (!is_guarded()) return {};
    std::map<uint64_t, uint64_t> newest;
    for (const JournalChain& chain : found.chains) {
        const GroupHeader& last = chain.groups.back().header;
        newest[chain.journal_id] = last.sequence;
        const std::optional<uint64_t> covered = known_.covered_through(chain.journal_id);
        // Older releases told the operator to remove the catalogues.
        const bool was_removed = covered == 0 && guard_.state == GuardState::hidden;
        if (!covered || was_removed || *covered + 1 >= last.oldest_needed) continue;
        return fail(ErrorCode::corrupt,
                    fmt::format("{} is missing or older than its journal, which no longer has the "
                                "groups {} to {}: acknowledged records may be missing",
                                guard_.catalogues.path(catalogue_file_name(chain.shard)),
                                *covered + 1, last.oldest_needed - 1));
    }
    for (const uint64_t id : found.retired) newest[id] = std::numeric_limits<uint64_t>::max();
    const auto shortened = known_.find_shortened(newest);
    if (!shortened) return {};
    const std::string there = shortened->end == 0
                                  ? std::string("it is now missing")
                                  : fmt::format("it now ends at group {}", shortened->end);
    return fail(
        ErrorCode::corrupt,
        fmt::format("{}*: journal {:016x} had reached group {} when its catalogue was written, but "
                    "{}: acknowledged records are missing",
                    guard_.journals.path(kJournalPrefix), shortened->journal_id, shortened->group,
                    there));
}

/// Their blocks are freed behind the start (5 to 20 ms a file), unless somebody may need them.
Task<Status> LogDirectory::drop_journals(std::vector<std::string> paths, Intact /*proof*/) {
    const StateLocation& location = guard_.journals;
    CO_TRY(const auto entries, co_await ports_.files.list(location.folder));
    std::set<std::string> dropped;
    for (const DirectoryEntry& entry : entries) {
        if (location.name_of(entry.name).starts_with(kDroppedPrefix))
            dropped.insert(join_path(location.folder, entry.name));
    }
    uint64_t bytes = 0;
    for (std::string& path : paths) {
        CO_TRY(const FileStatus status, co_await ports_.files.status(path));
        bytes += status.size;
        const std::string name = location.path(fmt::format("{}{}", kDroppedPrefix, dropped.size()));
        const Status renamed = co_await ports_.files.rename(path, name);
        if (renamed) dropped.insert(name);
        // A new name may want space that there is not.
        if (!renamed) CO_TRY_STATUS(co_await remove_file(ports_.files, path));
    }
    CO_TRY_STATUS(co_await syncs_.sync_folder(location.folder));
    if (dropped.empty()) co_return Status();
    CO_TRY(const DiskSpace space, co_await ports_.files.space(path_));
    auto removing = remove_files(ports_.files, {dropped.begin(), dropped.end()});
    if (space.free < kMuchSpace + bytes) {
        co_await std::move(removing);
    } else {
        ports_.runtime.spawn(std::move(removing));
    }
    co_return Status();
}

/// Without a proof that nobody else has been here they are worth nothing: the guard folder after a crash,
/// after a clean stop the sums of that stop, which name them all. A copy has a proof of its own.
Task<Status> LogDirectory::read_catalogues(std::span<const DirectoryEntry> entries) {
    const StateLocation& location = guard_.catalogues;
    const std::vector<std::string> names = catalogues_among(location, entries);
    known_ = KnownLogs(settings_.faults);
    if (!is_guarded() && !ours_) {
        auto reading = read_visible_catalogues(ports_.files, path_, served().directory_id);
        CO_TRY(std::vector<Catalogue> visible, co_await std::move(reading));
        for (Catalogue& catalogue : visible) known_.add(std::move(catalogue));
        co_return Status();
    }
    std::vector<std::string> summed;
    for (const auto& [name, sum] : sums_.files) {
        if (is_catalogue_file(StateLocation::hidden(path_).name_of(name))) summed.push_back(name);
    }
    // A start that ended before it made the guard may have removed some.
    if (!is_guarded() && !std::ranges::is_permutation(summed, names)) co_return Status();
    for (const std::string& name : names) {
        const std::string path = join_path(location.folder, name);
        const std::string relative = path.substr(path_.size() + 1);
        CO_TRY(const Buffer bytes, co_await read_file(ports_.files, path, kMaxCatalogueBytes));
        auto parsed = parse_catalogue(bytes);
        const bool said = is_guarded() || sums_.agrees(name, bytes.text());
        if (parsed && said && parsed->directory_id == served().directory_id) {
            if (parsed->damage)
                note_damage(relative, *parsed->damage + "; loading its logs from their segments");
            known_.add(*std::move(parsed));
            continue;
        }
        note_damage(relative, parsed ? "checksum mismatch; ignoring the file"
                                     : parsed.error().detail + "; ignoring the file");
        known_ = KnownLogs(settings_.faults);
        known_.give_up();
        co_return Status();
    }
    co_return Status();
}

/// The catalogues and journals of the previous run in one: it speaks for every log until a shard does, and
/// for those that nobody opens.
Task<Buffer> LogDirectory::encode_recovered() {
    std::set<uint64_t> replaced = known_.journals();
    for (const auto& [shard, journal_id] : journals_) replaced.insert(journal_id);
    CatalogueWriter writer(served().directory_id, 0, {replaced.begin(), replaced.end()});
    TimeSlice slice(ports_.runtime);
    for (const FoundLog& log : logs_) {
        if (slice.is_over()) co_await slice.yield();
        CatalogueEntry entry;
        if (log.entry) entry = *log.entry;
        if (!log.entry && log.epochs) {
            entry.epochs_known = true;
            entry.epochs = *log.epochs;
        }
        entry.log_end = log.end;
        entry.complete = log.complete;
        entry.snapshot_lost = log.snapshot_lost;
        entry.name = log.name;
        entry.topic_id = log.topic_id;
        entry.recovery_point = log.recovery_point;
        entry.log_start = log.log_start;
        entry.tiered_start = log.tiered_start;
        entry.high_watermark = log.high_watermark;
        entry.cleaned = log.cleaned;
        entry.instance = entry.group = 0;
        writer.add(entry);
    }
    co_return writer.finish();
}

/// Those of shards, and what a crash left of one that was being written.
Task<Status> LogDirectory::remove_catalogues() {
    const StateLocation& location = guard_.catalogues;
    CO_TRY(const auto entries, co_await ports_.files.list(location.folder));
    bool removed = false;
    for (const DirectoryEntry& entry : entries) {
        const std::string_view name = location.name_of(entry.name);
        if (entry.is_directory || !name.starts_with(kCataloguePrefix)) continue;
        if (name == kRecoveredCatalogue) continue;
        removed = true;
        CO_TRY_STATUS(co_await remove_file(ports_.files, location.path(name)));
    }
    if (removed) CO_TRY_STATUS(co_await syncs_.sync_folder(location.folder));
    co_return Status();
}

std::vector<LogCheckpoint> LogDirectory::checkpoints_of_found() const {
    std::vector<LogCheckpoint> all;
    for (const FoundLog& log : logs_) {
        LogCheckpoint checkpoint;
        checkpoint.name = log.name;
        checkpoint.recovery_point = std::max(log.recovery_point, Offset{0});
        checkpoint.log_start = log.tiered_start.value_or(log.log_start);
        checkpoint.high_watermark = std::max(log.high_watermark, Offset{0});
        checkpoint.cleaned = log.cleaned;
        all.push_back(std::move(checkpoint));
    }
    return all;
}

/// Directories of deleted logs that a crash or a shutdown left. Many of them do not delay the start,
/// unless their space may be needed.
Task<Status> LogDirectory::remove_leftovers() {
    CO_TRY(const auto entries, co_await ports_.files.list(path_));
    std::vector<std::string> paths;
    TimeSlice slice(ports_.runtime);
    for (const DirectoryEntry& entry : entries) {
        if (slice.is_over()) co_await slice.yield();
        const auto name = entry.is_directory ? parse_log_directory(entry.name) : std::nullopt;
        if (!name || name->kind != LogDirectoryKind::deleted) continue;
        if (parse_kept_folder(path_, entry.name)) continue;  // The trash decides.
        if (entry.name == deleted_directory_name(name->log, 0)) {
            // The next replay may need this name again.
            CO_TRY_STATUS(co_await remove_log_directory(ports_.files, file(entry.name)));
        } else {
            paths.push_back(file(entry.name));
        }
    }
    if (paths.size() > kMaxRemovalsBeforeStart) {
        CO_TRY(const DiskSpace space, co_await ports_.files.space(path_));
        if (space.free >= kMuchSpace) {
            leftovers_ = std::make_shared<std::vector<std::string>>(std::move(paths));
            ports_.runtime.spawn(remove_directories(ports_.files, leftovers_));
            co_return Status();
        }
    }
    for (const std::string& path : paths)
        CO_TRY_STATUS(co_await remove_log_directory(ports_.files, path));
    co_return Status();
}

Task<Status> LogDirectory::remove_log(TopicPartition name) {
    const std::string gone = file(deleted_directory_name(name, 0));
    CO_TRY_STATUS(co_await ports_.files.rename(file(log_directory_name(name)), gone));
    CO_TRY_STATUS(co_await syncs_.sync_folder(path_));
    std::erase_if(logs_, [&name](const FoundLog& log) { return log.name == name; });
    co_return co_await remove_log_directory(ports_.files, gone);
}

/// The journals of the previous run are gone, so one that is still in the guard's folder is stale: an older release
/// has run here since.
Task<Status> LogDirectory::enter_guard() {
    const Guard visible = Guard::visible(path_);
    auto setting = set_journals_aside(syncs_, path_, visible.journals, ports_.runtime.wall_time());
    CO_TRY(const SetAsideWarning warning, co_await std::move(setting));
    if (warning) warnings_.push_back(*warning);
    CO_TRY_STATUS(co_await remove_file(ports_.files, file(kVisibleCataloguesFile)));
    CO_TRY_STATUS(co_await raise_guard(syncs_, path_, recovered_));
    recovered_ = {};
    guard_ = visible;
    co_return co_await discard(StaleState::hidden_guard);
}

Task<Status> LogDirectory::begin_serving() {
    // The directory's generation is known before the guard vouches for it.
    if (!ours_) CO_TRY_STATUS(co_await write_sums(false));
    if (guard_.state == GuardState::none) CO_TRY_STATUS(co_await enter_guard());
    CO_TRY_STATUS(co_await remove_file(ports_.files, file(kCleanShutdownFile)));
    CO_TRY_STATUS(co_await syncs_.sync_folder(path_));
    if (!ours_ || (sums_.formatted == formatted_ && !has_wrong_stamp_)) co_return Status();
    const Status written = co_await write_sums(false);
    // A full disk must still serve. The next start writes them.
    co_return !written && written.error().code == ErrorCode::no_space ? Status() : written;
}

Task<Status> LogDirectory::write_checkpoints(std::vector<LogCheckpoint> logs) {
    OffsetCheckpoint points;
    OffsetCheckpoint starts;
    OffsetCheckpoint watermarks;
    OffsetCheckpoint cleaned;
    for (const LogCheckpoint& log : logs) {
        points[log.name] = log.recovery_point;
        if (log.log_start != kNoOffset) starts[log.name] = log.log_start;
        watermarks[log.name] = log.high_watermark;
        if (log.cleaned != kNoOffset) cleaned[log.name] = log.cleaned;
    }
    Buffer text = Buffer::copy_of(to_text(points));
    CO_TRY_STATUS(co_await syncs_.replace_file(file(kRecoveryPointFile), text));
    text = Buffer::copy_of(to_text(starts));
    CO_TRY_STATUS(co_await syncs_.replace_file(file(kLogStartFile), text));
    text = Buffer::copy_of(to_text(watermarks));
    CO_TRY_STATUS(co_await syncs_.replace_file(file(kHighWatermarkFile), text));
    has_cleaner_offsets_ = has_cleaner_offsets_ || !cleaned.empty();
    if (!has_cleaner_offsets_) co_return Status();
    text = Buffer::copy_of(to_text(cleaned));
    co_return co_await syncs_.replace_file(file(kCleanerOffsetFile), text);
}

/// What a replay leaves of a copy is not complete, and Kafka, told about a clean stop, would go on with it.
/// There still are those whose log is in no directory of this run.
Task<Status> LogDirectory::drop_copies() {
    if (clean_) co_return Status();
    for (const FoundCopy& copy : copies_) {
        CO_TRY_STATUS(co_await remove_log_directory(ports_.files, copy.path));
    }
    co_return Status();
}

Task<Status> LogDirectory::close(std::vector<LogCheckpoint> logs,
                                 BrokerEpoch broker_epoch,
                                 std::optional<MetadataEnd> metadata) {
    leftovers_.reset();
    if (guard_.state != GuardState::visible)
        co_return fail(ErrorCode::kafka_storage_error, path_ + " has not finished its recovery");
    CO_TRY_STATUS(co_await write_checkpoints(std::move(logs)));
    CO_TRY_STATUS(co_await drop_copies());
    // The journals are gone for certain before anything says that this was a clean stop.
    const StateLocation guard = StateLocation::guard(path_);
    CO_TRY_STATUS(co_await remove_file(ports_.files, guard.path(kSharedCommitFile)));
    CO_TRY_STATUS(co_await syncs_.sync_folder(guard.folder));
    CO_TRY_STATUS(co_await keep_catalogues(syncs_, path_));
    Buffer text = Buffer::copy_of(clean_shutdown_text(broker_epoch));
    CO_TRY_STATUS(co_await syncs_.replace_file(file(kCleanShutdownFile), text));
    CO_TRY_STATUS(co_await write_visible_catalogues(syncs_, path_));
    CO_TRY_STATUS(co_await write_sums(true, metadata));
    co_return co_await lower_guard(syncs_, path_);
}

}  // namespace ottla::storage
