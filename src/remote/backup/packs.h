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

/// Invariant: an extent is stored once a later `flush` has succeeded. No report names it before.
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
    /// After an error, the next call writes what is left.
    Task<Status> flush(BackupStore& store);

private:
    static constexpr size_t kParallelWrites = 3;

    struct Pack {
        std::string key;
        Chain bytes;
        PackIndex index;
    };

    static Task<Status> write(BackupStore& store, Pack& pack);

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
