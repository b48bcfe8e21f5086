// SPDX-License-Identifier: Apache-2.0
// Packs: the objects that extents lie in. Small extents of any partitions share one, so that the
// number of requests grows with the bytes. Its index lets single extents be erased in it:
//
//   extents | frame (heads.h) of: CRC-32C of the extents, [topic id, size] | int32 size of the frame
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "remote/backup/backup_store.h"

namespace ottla::remote {

/// The topic and the size of each extent.
using PackIndex = std::vector<std::pair<Uuid, uint32_t>>;

/// What a shared pack has besides its extents.
inline constexpr size_t kEmptyPackBytes = 18;
inline constexpr size_t kPackIndexEntryBytes = sizeof(Uuid) + sizeof(uint32_t);

struct Pack {
    std::string key;
    Chain bytes;
    /// Empty unless the pack is shared, and `bytes` lacks its index.
    PackIndex index;
};
/// After an error, the same pack can be written again.
Task<Status> write_pack(BackupStore& store, Pack& pack);

/// Invariant: an extent is stored once its pack is written. No report names it before.
class PackWriter {
public:
    PackWriter(uint64_t writer, size_t pack_bytes)
        : last_{.writer = writer}, pack_bytes_(pack_bytes) {}

    [[nodiscard]] uint64_t writer() const { return last_.writer; }
    [[nodiscard]] size_t pack_bytes() const { return pack_bytes_; }
    /// An extent of this size gets its own object.
    [[nodiscard]] size_t large_bytes() const { return pack_bytes_ / 4; }
    [[nodiscard]] bool is_full() const { return sealed_.size() >= kParallelWrites; }

    /// Also for this process's reports, so that the serials tell their order.
    BackupName next_name(uint32_t generation, WallTime now);
    /// The caller fills in the hash and what follows it.
    Extent add(const Uuid& topic, Buffer bytes, uint32_t generation, WallTime now);
    /// The same as an object of its own, whatever its size.
    Extent add_object(const Uuid& topic, Buffer bytes, uint32_t generation, WallTime now);
    [[nodiscard]] bool has_sealed() const { return !sealed_.empty(); }
    /// No further extent goes into the current shared pack.
    void seal();
    std::vector<Pack> take_sealed() { return std::exchange(sealed_, {}); }
    /// Writes all packs. They are lost after an error.
    Task<Status> flush(BackupStore& store);

private:
    static constexpr size_t kParallelWrites = 3;

    BackupName last_;
    const size_t pack_bytes_;
    Pack shared_;
    std::vector<Pack> sealed_;
};

/// `tail`: the end of a shared pack. The result also has the checksum of the extents.
Result<std::pair<PackIndex, uint32_t>> decode_pack_index(const Buffer& tail);
struct ErasedExtents {
    const std::map<Uuid, WallTime>& topics;
    /// If set, also all that are not at one of these sorted positions.
    const std::optional<std::vector<uint32_t>>& kept;

    [[nodiscard]] bool contains(const Uuid& topic, uint32_t position) const;
};
/// Overwrites those extents in a shared pack with zeros. The other extents stay as they are, so a reader may
/// get either version. Errors: corrupt, and those of the store.
Task<Status> erase_in_pack(BackupStore& store, ObjectInfo pack, ErasedExtents erased);

}  // namespace ottla::remote
