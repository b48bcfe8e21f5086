// SPDX-License-Identifier: Apache-2.0
// How far a restore has come, by the empty objects that its nodes leave in
// `.ottla/restores/<generation>-<id>/`. Nobody can answer for a cluster whose power is off, so a
// restore holds the store only provisionally at first.
//
// Invariant: a cluster takes its store back by itself only from restores that were not forced, have
// run on at most half of their brokers, and have written no restore point.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "remote/backup/backup_store.h"

namespace ottla::remote {

enum class RestoreMark : uint8_t {
    brokers,   ///< with their number; written before the owner, unless that is forced
    restored,  ///< this and the next two: with a node id
    forced,
    voter,  ///< it is the only voter of the new quorum
    /// With the next minute since 1970: `--reclaim` has made this owner, so it may lack earlier segments.
    reclaimed,
};

std::string restore_mark_key(const StoreOwner& restore, RestoreMark mark, int32_t number);
/// The numbers of one kind of a restore's marks.
Task<Result<std::set<int32_t>>> read_restore_marks(BackupStore& store,
                                                   StoreOwner restore,
                                                   RestoreMark mark);
/// `marks`: the objects below `.ottla/restores/`.
[[nodiscard]] bool is_provisional(const StoreOwner& restore, const std::vector<ObjectInfo>& marks);

/// The owners of a store since one cluster last was its owner.
struct LaterOwners {
    StoreOwner own;
    /// In ascending order.
    std::vector<StoreOwner> later;
};
/// Nothing if the cluster with this id never was.
Task<Result<std::optional<LaterOwners>>> find_later_owners(BackupStore& store, Uuid id);
/// Only for restores that have written no point.
Task<Status> undo_restores(BackupStore& store, std::vector<StoreOwner> restores);
/// Returns whether it has given the store back to the cluster with this id.
Task<Result<bool>> undo_provisional_restores(BackupStore& store, Uuid id);

}  // namespace ottla::remote
