// SPDX-License-Identifier: Apache-2.0
// LoadingLog: write access to the contents of a log that is not served yet. It lives only as long as load_log runs.
#pragma once

#include <algorithm>
#include <optional>

#include "storage/load/found_log.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

struct LoadingLog {
    LoadingLog(LogInstance& log, bool is_configured)
        : state(log.state()),
          directory(log.directory()),
          files(log.files()),
          reader(log.reader()),
          ends(state.loading().ends),
          segments(state.loading().segments),
          epochs(state.loading().epochs),
          producers(state.loading().producers),
          has_topic_config(is_configured) {}

    /// The segments are loaded, and their records end at `log_end`.
    void set_ends(const FoundLog& found, Offset log_end) {
        const Offset start = std::max({found.log_start, segments.front()->base(), Offset{0}});
        // If the log start is above every record, the log was emptied and continues there.
        const Offset end = std::max(log_end, start);
        const Offset log_start = std::min(tiered_start(found).value_or(start), start);
        ends = LogEnds(log_start, end, std::clamp(found.high_watermark, start, end));
        ends.move_local_start(start);
        state.set_cleaned_end(std::min(found.cleaned, end));
    }

    /// The log start, if the log may have a remote part. Without a catalogue or a checkpoint the leader epochs tell,
    /// which go back to the log start.
    [[nodiscard]] std::optional<Offset> tiered_start(const FoundLog& found) const {
        const bool is_tiered = state.config().tiering.is_enabled;
        // Turning tiering off moves no log start: the partition's leader decides that.
        if (!is_tiered && (has_topic_config || found.entry)) return found.tiered_start;
        const Offset known = found.tiered_start.value_or(found.log_start);
        if (known >= Offset{0}) return known;
        if (const auto earliest = epochs.table().earliest()) return earliest->start;
        return is_tiered ? std::optional(Offset{0}) : std::nullopt;
    }

    LogState& state;
    DirectoryContext& directory;
    LogFiles& files;
    LogReader& reader;
    LogEnds& ends;
    SegmentList& segments;
    LogEpochs& epochs;
    ProducerState& producers;
    bool has_topic_config;
};

}  // namespace ottla::storage
