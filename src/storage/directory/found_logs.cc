// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/found_logs.h"

#include <algorithm>
#include <utility>

#include "ottla/fan_out.h"
#include "storage/directory/kept_folder.h"
#include "storage/directory/recovery.h"
#include "storage/disk/offset_checkpoint.h"
#include "storage/segment/atomic_file.h"
#include "storage/segment/file_names.h"

namespace ottla::storage {
namespace {

constexpr uint64_t kMostMetadata = 64ULL * 1024;
constexpr size_t kFilesAtOnce = 16;

Offset value_of(const OffsetCheckpoint& entries, const TopicPartition& log) {
    const auto at = entries.find(log);
    return at == entries.end() ? kNoOffset : at->second;
}

class LogFinder {
public:
    LogFinder(Ports ports, DirectoryState& state, const KnownLogs& known, const Recovery& recovery)
        : ports_(ports), state_(state), known_(known), recovery_(recovery) {}

    Task<Status> find_logs(std::span<const DirectoryEntry> entries);
    Task<Status> find_copies(std::span<const DirectoryEntry> entries);
    FoundLogs take() { return std::move(found_); }

private:
    void note_absent_logs();
    [[nodiscard]] KnownLogs::Entry absent_at_clean_stop(const TopicPartition& name) const;
    [[nodiscard]] bool look_up(FoundLog& found) const;
    Task<Status> read_checkpoints(std::vector<FoundLog*> unknown);
    Task<Status> read_topic_id(FoundLog& found);

    Ports ports_;
    DirectoryState& state_;
    const KnownLogs& known_;
    const Recovery& recovery_;
    FoundLogs found_;
};

Task<Status> LogFinder::find_logs(std::span<const DirectoryEntry> entries) {
    for (const DirectoryEntry& entry : entries) {
        if (!entry.is_directory) continue;
        const auto name = parse_log_directory(entry.name);
        if (name && name->kind != LogDirectoryKind::log) {
            if (auto kept = parse_kept_folder(state_.path(), entry.name))
                found_.kept.push_back(*std::move(kept));
        }
        if (!name || name->kind != LogDirectoryKind::log || name->log.topic == kMetadataTopic) {
            continue;
        }
        FoundLog found;
        found.name = name->log;
        found.log_dir = state_.path();
        found.clean = state_.was_clean();
        found_.logs.push_back(std::move(found));
    }
    std::sort(found_.logs.begin(), found_.logs.end(),
              [](const FoundLog& a, const FoundLog& b) { return a.name < b.name; });
    note_absent_logs();
    // On a file system that ignores case, such a name can lead to the folder of another log.
    for (FoundLog& log : std::exchange(found_.absent, {})) {
        const auto folder = co_await ports_.files.status(state_.file(log_directory_name(log.name)));
        if (!folder) found_.absent.push_back(std::move(log));
    }
    std::vector<FoundLog*> unknown;
    for (FoundLog& log : found_.logs) {
        // Such a folder was added after that stop, and may belong to another topic.
        const KnownLogs::Entry absent = absent_at_clean_stop(log.name);
        if (absent) CO_TRY_STATUS(co_await read_topic_id(log));
        const bool is_other = absent && !log.topic_id.is_zero() && log.topic_id != absent->topic_id;
        if (is_other || !look_up(log)) unknown.push_back(&log);
    }
    if (!unknown.empty()) CO_TRY_STATUS(co_await read_checkpoints(std::move(unknown)));
    for (FoundLog& log : found_.logs) {
        const ReplayedLog* const replayed = recovery_.find(log.name);
        if (replayed == nullptr) continue;
        log.absent_segments = replayed->absent_segments;
        log.tiered_start =
            std::max(log.tiered_start.value_or(log.log_start), replayed->tiered_start);
        log.log_start = std::max(log.log_start, replayed->log_start);
        if (log.tiered_start >= log.log_start) log.tiered_start.reset();
        // The records that replace lost or truncated ones are not committed yet.
        if (log.end) log.high_watermark = std::min(log.high_watermark, *log.end);
        if (!replayed->cut) continue;
        log.high_watermark = std::min(log.high_watermark, *replayed->cut);
        log.recovery_point = std::min(log.recovery_point, *replayed->cut);
        log.cleaned = std::min(log.cleaned, *replayed->cut);
    }
    co_return Status();
}

void LogFinder::note_absent_logs() {
    for (const TopicPartition& name : known_.names()) {
        if (std::ranges::binary_search(found_.logs, name, {}, &FoundLog::name)) continue;
        const KnownLogs::Entry known = known_.of_quiet(name, recovery_.gone());
        if (known == nullptr ||
            known->recovery_point <= known->tiered_start.value_or(known->log_start))
            continue;
        FoundLog log{.name = name, .log_dir = state_.path(), .clean = state_.was_clean()};
        if (look_up(log)) found_.absent.push_back(std::move(log));
    }
}

KnownLogs::Entry LogFinder::absent_at_clean_stop(const TopicPartition& name) const {
    if (state_.is_guarded()) return nullptr;
    const KnownLogs::Entry known = known_.of_quiet(name, recovery_.gone());
    return known != nullptr && known->instance == 0 ? known : nullptr;
}

/// What catalogue and journal say about it; false: neither does.
bool LogFinder::look_up(FoundLog& found) const {
    const ReplayedLog* const replayed = recovery_.find(found.name);
    const auto known =
        replayed != nullptr ? replayed->known : known_.of_quiet(found.name, recovery_.gone());
    // The journal has entries of a log from when it was opened on.
    found.complete =
        state_.is_guarded() && (replayed != nullptr || (known != nullptr && known->complete));
    if (state_.is_guarded() && replayed != nullptr) found.end = replayed->end;
    if (known == nullptr) {
        const bool created = replayed != nullptr && replayed->created;
        if (created) found.topic_id = replayed->topic_id;
        return created;
    }
    found.topic_id = known->topic_id;
    found.recovery_point = known->recovery_point;
    found.log_start = known->log_start;
    found.tiered_start = known->tiered_start;
    found.high_watermark = known->high_watermark;
    found.cleaned = known->cleaned;
    found.snapshot_lost = known->snapshot_lost;
    if (known->whole) found.entry = known;
    if (replayed == nullptr) found.end = known->known_end();
    if (replayed != nullptr) found.epochs = replayed->epochs;
    if (replayed == nullptr && known->epochs_known) found.epochs = known->epochs;
    return true;
}

Task<Status> LogFinder::read_checkpoints(std::vector<FoundLog*> unknown) {
    CO_TRY(const auto points, co_await state_.read_checkpoint(kRecoveryPointFile));
    CO_TRY(const auto starts, co_await state_.read_checkpoint(kLogStartFile));
    CO_TRY(const auto watermarks, co_await state_.read_checkpoint(kHighWatermarkFile));
    CO_TRY(const auto cleaned, co_await state_.read_checkpoint(kCleanerOffsetFile));
    // If nobody else has been here, a catalogue had these logs.
    const bool is_unvouched = state_.is_unvouched() || state_.was_ours();
    for (FoundLog* const found : unknown) {
        // Without the catalogue nobody knows about truncations since: nothing is below a recovery point.
        if (!state_.is_guarded() || !known_.is_damaged())
            found->recovery_point = value_of(points, found->name);
        found->snapshot_lost = known_.is_damaged() || is_unvouched;
        found->log_start = value_of(starts, found->name);
        found->high_watermark = value_of(watermarks, found->name);
        found->cleaned = known_.is_damaged() ? kNoOffset : value_of(cleaned, found->name);
    }
    auto each = [this, &unknown](size_t i) { return read_topic_id(*unknown[i]); };
    auto reading = fan_out(ports_.runtime, unknown.size(), kFilesAtOnce, each);
    co_return co_await std::move(reading);
}

Task<Status> LogFinder::read_topic_id(FoundLog& found) {
    const std::string name = join_path(log_directory_name(found.name), kPartitionMetadataFile);
    const auto text = co_await read_file(ports_.files, state_.file(name), kMostMetadata);
    if (!text && text.error().code == ErrorCode::not_found)
        co_return Status();  // Before Kafka 2.8.
    if (!text) co_return std::unexpected(text.error());
    const auto id = parse_partition_metadata(text->text());
    if (!id && state_.was_clean()) {
        state_.note_damage(
            name, id.error().detail + "; identifying the topic by the directory name instead");
    }
    found.topic_id = id.value_or(Uuid{});
    co_return Status();
}

Task<Status> LogFinder::find_copies(std::span<const DirectoryEntry> entries) {
    for (const DirectoryEntry& entry : entries) {
        const auto name = entry.is_directory ? parse_log_directory(entry.name) : std::nullopt;
        if (!name || name->kind != LogDirectoryKind::future) continue;
        FoundCopy copy{name->log, {}, state_.path(), state_.file(entry.name)};
        const std::string metadata = join_path(copy.path, kPartitionMetadataFile);
        const auto text = co_await read_file(ports_.files, metadata, kMostMetadata);
        if (text) copy.topic_id = parse_partition_metadata(text->text()).value_or(Uuid{});
        found_.copies.push_back(std::move(copy));
    }
    co_return Status();
}

}  // namespace

Task<Result<FoundLogs>> find_logs(Ports ports,
                                  DirectoryState& state,
                                  const KnownLogs& known,
                                  const Recovery& recovery) {
    CO_TRY(const auto entries, co_await ports.files.list(state.path()));
    LogFinder finder(ports, state, known, recovery);
    CO_TRY_STATUS(co_await finder.find_logs(entries));
    CO_TRY_STATUS(co_await finder.find_copies(entries));
    co_return finder.take();
}

std::vector<LogCheckpoint> checkpoints_of(std::span<const FoundLog> logs) {
    std::vector<LogCheckpoint> all;
    for (const FoundLog& log : logs) {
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

}  // namespace ottla::storage
