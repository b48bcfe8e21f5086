// SPDX-License-Identifier: Apache-2.0
// DirectoryState: the small files of a log directory. They say how its previous run ended, and whether another program
// has been here since.
//
//   meta.properties           version, cluster.id, node.id, directory.id
//   .kafka_cleanshutdown      JSON with the broker epoch; only while nobody runs and all is clean
//   ottla-journal/            the guard (guard.h): from begin_serving to close
//   .ottla-sums, ottla-stamp  generation and checksums (directory_sums.h)
//   {recovery-point,log-start,replication,cleaner}-offset-checkpoint
//
// Invariant: hidden files count only beside the visible files that they were written for. The owner holds the lock.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ottla/ports.h"
#include "storage/directory/directory_sums.h"
#include "storage/directory/guard.h"
#include "storage/directory/log_store.h"
#include "storage/directory/meta_properties.h"
#include "storage/directory/stale_state.h"
#include "storage/disk/offset_checkpoint.h"

namespace ottla::storage {

class DirectoryState {
public:
    DirectoryState(Ports ports, DirectorySync& syncs, std::string path)
        : ports_(ports), syncs_(syncs), path_(std::move(path)) {}

    /// It changes nothing, except that it discards hidden files that were written for other visible files.
    Task<Status> read();
    /// A journal shows a crash, whatever the clean-shutdown file says.
    void note_journals(bool has_any);

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] std::string file(std::string_view name) const;
    [[nodiscard]] const std::optional<MetaProperties>& meta() const { return meta_; }
    [[nodiscard]] ServedDirectory served() const;
    [[nodiscard]] const Guard& guard() const { return guard_; }
    [[nodiscard]] bool is_guarded() const { return guard_.state != GuardState::none; }
    [[nodiscard]] bool is_empty() const { return empty_; }
    [[nodiscard]] bool has_only_lock() const { return only_lock_; }
    [[nodiscard]] bool was_clean() const { return clean_; }
    /// The guard, or the checksums of a clean stop, prove that nobody but Ottla has been here.
    [[nodiscard]] bool was_ours() const { return is_guarded() || ours_; }
    /// The guard was found in a copy of the directory.
    [[nodiscard]] bool is_copy() const { return is_copy_; }
    /// The checksums of an earlier run are there, but neither its guard nor its clean-shutdown file.
    [[nodiscard]] bool has_lost_guard() const { return has_lost_guard_; }
    /// After a clean stop only the checksums vouch for the catalogues, and the clean-shutdown file for the checksums. One of
    /// the two is damaged.
    [[nodiscard]] bool is_unvouched() const;
    [[nodiscard]] const DirectorySums& checksums() const { return checksums_; }
    [[nodiscard]] const std::optional<MetadataEnd>& metadata_end() const { return metadata_end_; }
    [[nodiscard]] BrokerEpoch previous_broker_epoch() const {
        return clean_ ? previous_broker_epoch_ : BrokerEpoch{-1};
    }

    /// `name` is relative to the directory.
    void note_damage(std::string_view name, std::string_view what);
    [[nodiscard]] const std::vector<Damage>& damage() const { return damage_; }
    void warn(std::string line) { warnings_.push_back(std::move(line)); }
    std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }

    Task<Status> format(MetaProperties meta);
    Task<Status> discard(StaleState what);
    Task<Result<OffsetCheckpoint>> read_checkpoint(std::string_view name);
    Task<Status> write_checkpoints(std::vector<LogCheckpoint> logs);
    /// Raises the visible guard, with `recovered` as its catalogue.
    Task<Status> enter_guard(Buffer recovered);
    /// `recovered` is needed only if there is no guard yet.
    Task<Status> begin_serving(Buffer recovered);
    /// The journals are retired, and the checkpoint files are written.
    Task<Status> close(BrokerEpoch broker_epoch, std::optional<MetadataEnd> metadata);

private:
    Task<Result<bool>> has_replaced_files(std::span<const DirectoryEntry> entries);
    Task<Status> read_checksums(std::string_view shutdown);
    Task<Status> write_checksums(bool stopped, std::optional<MetadataEnd> metadata = {});

    Ports ports_;
    DirectorySync& syncs_;
    const std::string path_;
    std::optional<MetaProperties> meta_;
    DirectorySums checksums_;
    Guard guard_;
    std::vector<Damage> damage_;
    std::vector<std::string> warnings_;
    /// The modification time of meta.properties.
    WallTime formatted_{};
    BrokerEpoch previous_broker_epoch_{-1};
    std::optional<MetadataEnd> metadata_end_;
    bool empty_ = false;
    bool only_lock_ = false;
    bool clean_ = false;
    bool is_copy_ = false;
    /// The clean-shutdown file has the modification time that `checksums_` give it.
    bool is_stop_untouched_ = false;
    bool has_lost_guard_ = false;
    /// If it stayed so, damage in one more file would be taken for a restored copy.
    bool has_wrong_stamp_ = false;
    /// Nobody but Ottla has been here since `checksums_` were written.
    bool ours_ = false;
    bool has_cleaner_offsets_ = false;
};

/// What only a log directory has: nobody formats, or closes, a folder for less.
bool tells_of_logs(const DirectoryEntry& entry);
/// The file names of the catalogues among the entries of the location's folder.
std::vector<std::string> catalogues_among(const StateLocation& location,
                                          std::span<const DirectoryEntry> entries);

}  // namespace ottla::storage
