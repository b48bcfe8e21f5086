// SPDX-License-Identifier: Apache-2.0
// SourceReader: reads the source's group offsets, then its topics, then their ends, and keeps the SyncState's part about
// them up to date. It creates the topics and partitions that are new there before it reads the ends.
//
// Invariant: the ends of a reading cover all that the source had acknowledged when its offsets were read.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "features/mirroring/findings/view.h"
#include "features/mirroring/sync/group_sync.h"
#include "features/mirroring/sync/progress_watch.h"
#include "features/mirroring/sync/sync_context.h"
#include "features/mirroring/sync/topic_sync.h"

namespace ottla::mirroring {

/// The subject of the problem that some groups could not be read.
inline constexpr const char* kReadingOffsets = "reading group offsets";
/// Whether a problem is that of one topic.
bool is_topic_subject(std::string_view subject);

struct SourceSnapshot {
    SourceMetadata cluster;
    OffsetReading reading;
};

class SourceReader {
public:
    /// With `stable`, it also finds the offsets in open transactions.
    enum class Groups : uint8_t { none, committed, stable };

    SourceReader(const SyncContext& context, Source& source, TopicSync& topics, GroupSync& groups)
        : context_(context), source_(source), topics_(topics), groups_(groups) {}

    Task<Result<SourceSnapshot>> read(Groups which, const Survey& survey);
    /// Sets SyncState::first_unexpired.
    Task<> read_expired(const SourceMetadata& cluster, const Topics& topics);

    /// Every reading is reported to it.
    [[nodiscard]] ProgressWatch& watch() { return watch_; }
    [[nodiscard]] Instant ends_read_at() const { return ends_read_at_; }
    /// The time of the last reading that had a new copy of a topic which is not new at the source.
    [[nodiscard]] Instant backfill_at() const { return backfill_at_; }

private:
    /// False if a topic or partition of the source could not be created here.
    Task<Result<bool>> add_topics(const SourceMetadata& cluster, const Survey& survey);
    Task<> read_ends(SourceSnapshot& snapshot);
    /// Called before SyncState::source_topics has the topics of that snapshot.
    Task<> find_backfill(const SourceSnapshot& snapshot);

    const SyncContext& context_;
    Source& source_;
    TopicSync& topics_;
    GroupSync& groups_;
    ProgressWatch watch_;
    Instant ends_read_at_ = kLongAgo;
    Instant backfill_at_ = kLongAgo;
    /// The source's topics in the last reading, sorted.
    std::optional<std::vector<std::string>> listed_;
    /// When SyncState::first_unexpired was read, and for which topics and retention.
    Instant expired_read_at_ = kLongAgo;
    std::map<int64_t, std::vector<TopicPartition>> expired_read_for_;
};

}  // namespace ottla::mirroring
