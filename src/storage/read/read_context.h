// SPDX-License-Identifier: Apache-2.0
// ReadContext: what a read from the segments of one log works with. Everything in it outlives the holders of `users`.
#pragma once

#include "storage/disk/directory_context.h"
#include "storage/read/log_damage.h"
#include "storage/read/log_view.h"
#include "storage/read/recent_reads.h"

namespace ottla::storage {

struct ReadContext {
    DirectoryContext& directory;
    RecentReads& recent_reads;
    /// StorageSettings::cold_read_bytes. Its holders wait for nothing but the disk.
    Budget& buffers;
    const LogView& view;
    IndexLoader& indexes;
    LogDamage& damage;
    Gate& users;
};

}  // namespace ottla::storage
