// SPDX-License-Identifier: Apache-2.0
#include "storage/flush/catalogue_entry.h"

namespace ottla::storage {

CatalogueEntry basic_catalogue_entry(const LogState& log) {
    CatalogueEntry entry;
    entry.name = log.identity().name;
    entry.topic_id = log.identity().topic_id;
    entry.recovery_point = log.ends().synced();
    entry.log_start = log.ends().start();
    if (log.ends().has_remote_part()) entry.tiered_start = log.ends().log_start();
    entry.high_watermark = log.ends().high_watermark();
    entry.cleaned = log.cleaned_end();
    entry.instance = log.identity().instance;
    entry.group = log.directory().journal().progress().newest_group;
    entry.complete = true;
    return entry;
}

CatalogueEntry catalogue_entry(const LogState& log) {
    // Above this, a start reads the files instead.
    constexpr size_t kMaxInlinedBytes = 1024UZ * 1024;
    CatalogueEntry entry = basic_catalogue_entry(log);
    if (log.is_deleted()) return entry;
    // Of a log that is read from its files only these say where it ends and who led it: no checksum covers
    // the offset of a last batch, or the file of the epochs.
    entry.log_end = log.ends().end();
    entry.epochs = log.epochs().table().entries();
    entry.epochs_known = true;
    // While segments change places the files are neither as they were nor as they will be.
    if (log.is_swapping()) return entry;
    entry.end = log.ends().end();
    size_t inlined = 0;
    for (const auto& segment : log.segments()) {
        entry.segments.push_back(segment->entry(segment == log.segments().back()));
        const SegmentEntry& added = entry.segments.back();
        inlined += added.offsets.size() + added.times.size() + added.transactions.size();
    }
    entry.epochs_changed = log.epochs().is_file_due();
    entry.snapshots = log.snapshots().possible(log.effects().snapshots(), log.ends().end());
    if (log.producers().size() <= log.directory().settings().catalogue_max_producers) {
        entry.producers = log.producers().image();
    }
    entry.whole = inlined <= kMaxInlinedBytes;
    if (entry.whole) entry.log_end.reset();
    entry.epochs_known = !entry.whole;
    return entry;
}

}  // namespace ottla::storage
