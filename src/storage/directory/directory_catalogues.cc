// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/directory_catalogues.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/time_slice.h"
#include "storage/directory/visible_catalogues.h"
#include "storage/segment/atomic_file.h"

namespace ottla::storage {
namespace {

CatalogueEntry recovered_entry(const FoundLog& log) {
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
    return entry;
}

}  // namespace

/// Without a proof that nobody else has been here they are worth nothing: the guard folder after a crash,
/// after a clean stop the checksums of that stop, which name them all. A copy has a proof of its own.
Task<Result<KnownLogs>> read_catalogues(FileSystem& files,
                                        DirectoryState& state,
                                        std::span<const DirectoryEntry> entries,
                                        TestFaults faults) {
    const StateLocation& location = state.guard().catalogues;
    const std::vector<std::string> names = catalogues_among(location, entries);
    KnownLogs known(faults);
    if (!state.was_ours()) {
        auto reading = read_visible_catalogues(files, state.path(), state.served().directory_id);
        CO_TRY(std::vector<Catalogue> visible, co_await std::move(reading));
        for (Catalogue& catalogue : visible) known.add(std::move(catalogue));
        co_return known;
    }
    std::vector<std::string> summed;
    for (const auto& [name, sum] : state.checksums().files) {
        if (is_catalogue_file(StateLocation::hidden(state.path()).name_of(name)))
            summed.push_back(name);
    }
    // A start that ended before it made the guard may have removed some.
    if (!state.is_guarded() && !std::ranges::is_permutation(summed, names)) co_return known;
    for (const std::string& name : names) {
        const std::string path = join_path(location.folder, name);
        const std::string relative = path.substr(state.path().size() + 1);
        CO_TRY(const Buffer bytes, co_await read_file(files, path, kMaxCatalogueBytes));
        auto parsed = parse_catalogue(bytes);
        const bool said = state.is_guarded() || state.checksums().agrees(name, bytes.text());
        if (parsed && said && parsed->directory_id == state.served().directory_id) {
            if (parsed->damage)
                state.note_damage(relative,
                                  *parsed->damage + "; loading its logs from their segments");
            known.add(*std::move(parsed));
            continue;
        }
        state.note_damage(relative, parsed ? "checksum mismatch; ignoring the file"
                                           : parsed.error().detail + "; ignoring the file");
        known = KnownLogs(faults);
        known.give_up();
        co_return known;
    }
    co_return known;
}

Task<Buffer> encode_recovered(Runtime& runtime,
                              Uuid directory_id,
                              std::set<uint64_t> replaced,
                              std::span<const FoundLog> logs,
                              std::span<const FoundLog> absent) {
    CatalogueWriter writer(directory_id, 0, {replaced.begin(), replaced.end()});
    TimeSlice slice(runtime);
    for (size_t i = 0; i < logs.size() + absent.size(); ++i) {
        if (slice.is_over()) co_await slice.yield();
        writer.add(recovered_entry(i < logs.size() ? logs[i] : absent[i - logs.size()]));
    }
    co_return writer.finish();
}

Task<Status> remove_catalogues(DirectorySync& syncs, StateLocation location) {
    CO_TRY(const auto entries, co_await syncs.files().list(location.folder));
    bool removed = false;
    for (const DirectoryEntry& entry : entries) {
        const std::string_view name = location.name_of(entry.name);
        if (entry.is_directory || !name.starts_with(kCataloguePrefix)) continue;
        if (name == kRecoveredCatalogue) continue;
        removed = true;
        CO_TRY_STATUS(co_await remove_file(syncs.files(), location.path(name)));
    }
    if (removed) CO_TRY_STATUS(co_await syncs.sync_folder(location.folder));
    co_return Status();
}

}  // namespace ottla::storage
