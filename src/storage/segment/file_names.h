// SPDX-License-Identifier: Apache-2.0
// The names in a log directory, Kafka's and ours: one place that makes and reads them.
//
//   <topic>-<partition>                      a log; with .<32 hex>-delete, -future, -stray behind
//   %020d.log .index .timeindex .txnindex .snapshot    inside it
//   ottla-journal/journal-<shard>-<n>        in the guard (directory/guard.h); dropped-<n> is one that is done with
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ottla/types.h"

namespace ottla::storage {

inline constexpr std::string_view kLogSuffix = ".log";
inline constexpr std::string_view kOffsetIndexSuffix = ".index";
inline constexpr std::string_view kTimeIndexSuffix = ".timeindex";
inline constexpr std::string_view kTransactionIndexSuffix = ".txnindex";
inline constexpr std::string_view kSnapshotSuffix = ".snapshot";
inline constexpr std::string_view kLeaderEpochFile = "leader-epoch-checkpoint";
inline constexpr std::string_view kPartitionMetadataFile = "partition.metadata";
inline constexpr std::string_view kMetaPropertiesFile = "meta.properties";
inline constexpr std::string_view kCleanShutdownFile = ".kafka_cleanshutdown";
inline constexpr std::string_view kLockFile = ".lock";
inline constexpr std::string_view kGuardFolder = "ottla-journal";
/// No topic has such a name.
inline constexpr std::string_view kBarrierFolder = "ottla+needs-0.6.0-999999";
/// The guard of releases before 0.6.0.
inline constexpr std::string_view kHiddenGuardFolder = ".ottla";
inline constexpr std::string_view kHiddenPrefix = ".ottla-";
inline constexpr std::string_view kSetAsidePrefix = "ottla-set-aside-";
inline constexpr std::string_view kAuditOutboxFile = ".ottla-audit-outbox";
/// Shows that the directory has every record that it acknowledged (docs/adr/0089).
inline constexpr std::string_view kIncarnationFile = ".ottla-incarnation";
inline constexpr std::string_view kRecoveryPointFile = "recovery-point-offset-checkpoint";
inline constexpr std::string_view kLogStartFile = "log-start-offset-checkpoint";
inline constexpr std::string_view kHighWatermarkFile = "replication-offset-checkpoint";
inline constexpr std::string_view kCleanerOffsetFile = "cleaner-offset-checkpoint";
/// Names in a StateLocation. The first is of journal files that nobody needs: removed when there is time.
inline constexpr std::string_view kDroppedPrefix = "dropped-";
inline constexpr std::string_view kPendingPrefix = "pending-";
inline constexpr std::string_view kSharedCommitFile = "commits";
inline constexpr std::string_view kJournalPrefix = "journal-";
inline constexpr std::string_view kRetiredPrefix = "retired-";
/// In the folder of a log that came from another directory (interrupted_moves.h).
inline constexpr std::string_view kMovedFile = ".ottla-moved";
inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";

/// "a" and "b" give "a/b".
std::string join_path(std::string_view directory, std::string_view name);

/// Where the journals or the catalogues of a log directory are: in the guard, or beside the logs as hidden files.
struct StateLocation {
    std::string folder;
    std::string_view prefix;

    static StateLocation guard(std::string_view directory);
    static StateLocation hidden(std::string_view directory);
    [[nodiscard]] std::string path(std::string_view name) const;
    /// The name of an entry of the folder, without the prefix. It is empty if the entry lacks that.
    [[nodiscard]] std::string_view name_of(std::string_view entry) const;
};

/// "%020d" and the suffix.
std::string offset_file_name(Offset offset, std::string_view suffix);
/// The offset of a name made so; nothing for any other name.
std::optional<Offset> parse_offset_file(std::string_view name, std::string_view suffix);

std::string log_directory_name(const TopicPartition& log);
enum class LogDirectoryKind : uint8_t { log, deleted, future, stray };
struct LogDirectoryName {
    LogDirectoryKind kind = LogDirectoryKind::log;
    TopicPartition log;
};
/// Nothing for a directory that is not a log's, such as the barrier.
std::optional<LogDirectoryName> parse_log_directory(std::string_view name);
/// What a log's directory is renamed to before its files go.
std::string deleted_directory_name(const TopicPartition& log, uint64_t unique);
/// Of a copy that is on its way to take the log's place. Nothing if a file name has no room for it.
std::optional<std::string> future_directory_name(const TopicPartition& log,
                                                 uint64_t unique_high,
                                                 uint64_t unique_low);

std::string journal_file_name(ShardIndex shard, uint64_t number);
struct JournalFileName {
    ShardIndex shard;
    uint64_t number = 0;
};
std::optional<JournalFileName> parse_journal_file(std::string_view name);

std::string pending_file_name(ShardIndex shard);
std::optional<ShardIndex> parse_pending_file(std::string_view name);

}  // namespace ottla::storage
