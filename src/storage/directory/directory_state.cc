// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/directory_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/json.h"
#include "base/json_writer.h"
#include "base/uuid.h"
#include "storage/directory/visible_catalogues.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/catalogue.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMaxPropertiesBytes = 64ULL * 1024;
constexpr uint64_t kMaxCheckpointBytes = 256ULL * 1024 * 1024;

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

}  // namespace

bool tells_of_logs(const DirectoryEntry& entry) {
    const bool log = entry.is_directory && parse_log_directory(entry.name).has_value();
    return log || entry.name == kMetaPropertiesFile || entry.name == kGuardFolder;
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

std::string DirectoryState::file(std::string_view name) const { return join_path(path_, name); }

ServedDirectory DirectoryState::served() const {
    return {
        path_, meta_ ? meta_->directory_id : Uuid{}, checksums_.generation_id, {}, syncs_.state()};
}

Task<Status> DirectoryState::read() {
    const auto properties =
        co_await read_file(ports_.files, file(kMetaPropertiesFile), kMaxPropertiesBytes);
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
        co_await read_file(ports_.files, file(kCleanShutdownFile), kMaxPropertiesBytes);
    clean_ = shutdown.has_value() && !empty_;
    previous_broker_epoch_ = clean_ ? parse_clean_shutdown(shutdown->text()) : BrokerEpoch{-1};
    const std::string_view shutdown_text = clean_ ? shutdown->text() : "";
    CO_TRY_STATUS(co_await read_checksums(shutdown_text));
    // One that is gone is told as that, by whoever needs it (raft/format.h).
    if (!meta_) co_return Status();
    CO_TRY(const FileStatus status, co_await ports_.files.status(file(kMetaPropertiesFile)));
    formatted_ = status.modified;
    is_copy_ = (guard_.state == GuardState::visible && !ours_) ||
               (is_guarded() && checksums_.formatted.value_or(formatted_) != formatted_);
    if (!ours_) co_return Status();
    CO_TRY(const bool is_replaced, co_await has_replaced_files(entries));
    if (is_replaced) {
        warnings_.push_back(fmt::format(
            "log directory {}: the visible files have been replaced, as by a restored copy. "
            "Discarded the hidden files of the earlier ones, and starting as after a crash",
            path_));
        CO_TRY_STATUS(co_await discard(StaleState::proofs));
        co_return co_await read();
    }
    if (checksums_.agrees(kMetaPropertiesFile, properties->text())) co_return Status();
    co_return fail(
        ErrorCode::corrupt,
        fmt::format("{}: checksum mismatch (recorded in {}): the file is corrupt or was edited by "
                    "hand; remove {} to accept it as it is",
                    file(kMetaPropertiesFile), kDirectorySumsFile, file(kDirectorySumsFile)));
}

/// Whether the visible files are others than those for which `checksums_` were written. One file that differs is
/// corruption, unless it is the stamp of a clean stop, whose loss costs only a scan.
Task<Result<bool>> DirectoryState::has_replaced_files(std::span<const DirectoryEntry> entries) {
    std::set<std::string_view> changed;
    size_t missing = 0;
    for (const std::string_view name :
         {kMetaPropertiesFile, kStampFile, kRecoveryPointFile, kLogStartFile, kHighWatermarkFile}) {
        if (!checksums_.files.contains(name)) continue;
        // The stamp alone decides for the checkpoint files, which are large.
        const bool is_checkpoint = name != kMetaPropertiesFile && name != kStampFile;
        if (is_checkpoint && checksums_.files.contains(kStampFile)) continue;
        const auto text = co_await read_file(ports_.files, file(name), kMaxCheckpointBytes);
        if (text && !checksums_.agrees(name, text->text())) changed.insert(name);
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
            !checksums_.files.contains(kStampFile) &&
            (std::ranges::count(entries, kStampFile, &DirectoryEntry::name) > 0 ||
             std::ranges::none_of(entries, is_topic));
        co_return changed.size() + missing > 1 || is_stamped_otherwise;
    }
    co_return is_stop_untouched_ && (changed.contains(kStampFile) || changed.size() > 1);
}

Task<Status> DirectoryState::discard(StaleState what) {
    auto discarding = discard_stale_state(syncs_, path_, what, ports_.runtime.wall_time());
    CO_TRY(const SetAsideWarning warning, co_await std::move(discarding));
    if (warning) warnings_.push_back(*warning);
    co_return Status();
}

void DirectoryState::note_damage(std::string_view name, std::string_view what) {
    const std::string path = file(name);
    damage_.push_back({Damage::Kind::state, path, 0, fmt::format("{}: {}", path, what)});
}

bool DirectoryState::is_unvouched() const {
    const auto is_damaged = [this](std::string_view name) {
        return std::ranges::count(damage_, file(name), &Damage::path) != 0;
    };
    return clean_ && (is_damaged(kDirectorySumsFile) || is_damaged(kCleanShutdownFile));
}

void DirectoryState::note_journals(bool has_any) { clean_ = clean_ && !is_guarded() && !has_any; }

Task<Status> DirectoryState::read_checksums(std::string_view shutdown) {
    const auto text =
        co_await read_file(ports_.files, file(kDirectorySumsFile), kMaxPropertiesBytes);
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
        const auto stamp = co_await read_file(ports_.files, file(kStampFile), kMaxPropertiesBytes);
        // A first start writes the checksums before it makes the guard.
        has_lost_guard_ = parsed->stopped || !stamp || !parsed->agrees(kStampFile, stamp->text());
        if (!stamp && stamp.error().code == ErrorCode::not_found) {
            warnings_.push_back(fmt::format(
                "log directory {}: the node has not shut down cleanly, but {} and {} are gone, so "
                "files were removed or replaced. Acknowledged records may be missing",
                path_, kGuardFolder, kStampFile));
        }
    }
    if (ours_) {
        checksums_ = *std::move(parsed);
    } else {
        checksums_ = {.generation_id = random_id(ports_.runtime)};
    }
    co_return Status();
}

/// Of the checkpoint files as they are now, with a new stamp; `stopped`: after the clean-shutdown file.
Task<Status> DirectoryState::write_checksums(bool stopped, std::optional<MetadataEnd> metadata) {
    DirectorySums checksums;
    checksums.generation_id = checksums_.generation_id;
    checksums.metadata = metadata;
    checksums.formatted = formatted_;
    const Buffer stamp = Buffer::copy_of(to_string(random_id(ports_.runtime)) + "\n");
    CO_TRY_STATUS(co_await syncs_.write_file(file(kStampFile), stamp));
    checksums.files.emplace(kStampFile, sum_of(stamp.span()));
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
        const auto text = co_await read_file(ports_.files, file(name), kMaxCheckpointBytes);
        if (text) checksums.files.emplace(name, sum_of(text->span()));
    }
    if (stopped) {
        CO_TRY(const FileStatus stop, co_await ports_.files.status(file(kCleanShutdownFile)));
        checksums.stopped = stop.modified;
    }
    Buffer text = Buffer::copy_of(to_text(checksums));
    co_return co_await syncs_.replace_file(file(kDirectorySumsFile), text);
}

/// A missing file is an empty one, and so is a damaged one: what they say can be found again.
Task<Result<OffsetCheckpoint>> DirectoryState::read_checkpoint(std::string_view name) {
    const auto text = co_await read_file(ports_.files, file(name), kMaxCheckpointBytes);
    if (!text && text.error().code == ErrorCode::not_found) co_return OffsetCheckpoint{};
    if (!text) co_return std::unexpected(text.error());
    auto parsed = parse_offset_checkpoint(text->text());
    const bool agrees = !clean_ || checksums_.agrees(name, text->text());
    if (parsed && agrees) co_return *std::move(parsed);
    if (clean_) {
        note_damage(name, parsed ? "checksum mismatch; ignoring the file"
                                 : parsed.error().detail + "; ignoring the file");
    }
    co_return OffsetCheckpoint{};
}

Task<Status> DirectoryState::format(MetaProperties meta) {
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

/// The journals of the previous run are gone, so one that is still in the guard's folder is stale: an older release
/// has run here since.
Task<Status> DirectoryState::enter_guard(Buffer recovered) {
    const Guard visible = Guard::visible(path_);
    auto setting = set_journals_aside(syncs_, path_, visible.journals, ports_.runtime.wall_time());
    CO_TRY(const SetAsideWarning warning, co_await std::move(setting));
    if (warning) warnings_.push_back(*warning);
    CO_TRY_STATUS(co_await remove_file(ports_.files, file(kVisibleCataloguesFile)));
    CO_TRY_STATUS(co_await raise_guard(syncs_, path_, std::move(recovered)));
    guard_ = visible;
    co_return co_await discard(StaleState::hidden_guard);
}

Task<Status> DirectoryState::begin_serving(Buffer recovered) {
    // The directory's generation is known before the guard vouches for it.
    if (!ours_) CO_TRY_STATUS(co_await write_checksums(false));
    if (guard_.state == GuardState::none) CO_TRY_STATUS(co_await enter_guard(std::move(recovered)));
    CO_TRY_STATUS(co_await remove_file(ports_.files, file(kCleanShutdownFile)));
    CO_TRY_STATUS(co_await syncs_.sync_folder(path_));
    if (!ours_ || (checksums_.formatted == formatted_ && !has_wrong_stamp_)) co_return Status();
    const Status written = co_await write_checksums(false);
    // A full disk must still serve. The next start writes them.
    co_return !written && written.error().code == ErrorCode::no_space ? Status() : written;
}

Task<Status> DirectoryState::write_checkpoints(std::vector<LogCheckpoint> logs) {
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

Task<Status> DirectoryState::close(BrokerEpoch broker_epoch, std::optional<MetadataEnd> metadata) {
    // The journals are gone for certain before anything says that this was a clean stop.
    const StateLocation guard = StateLocation::guard(path_);
    CO_TRY_STATUS(co_await remove_file(ports_.files, guard.path(kSharedCommitFile)));
    CO_TRY_STATUS(co_await syncs_.sync_folder(guard.folder));
    CO_TRY_STATUS(co_await keep_catalogues(syncs_, path_));
    Buffer text = Buffer::copy_of(clean_shutdown_text(broker_epoch));
    CO_TRY_STATUS(co_await syncs_.replace_file(file(kCleanShutdownFile), text));
    CO_TRY_STATUS(co_await write_visible_catalogues(syncs_, path_));
    CO_TRY_STATUS(co_await write_checksums(true, metadata));
    co_return co_await lower_guard(syncs_, path_);
}

}  // namespace ottla::storage
