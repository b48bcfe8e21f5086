// SPDX-License-Identifier: Apache-2.0
#include "storage/directory/direct_check.h"

#include "base/crc32c.h"
#include "storage/load/folder_listing.h"
#include "storage/segment/zero_sectors.h"

namespace ottla::storage {

Task<Result<DirectWriteState>> verify_direct_write(DirectorySync& syncs,
                                                   std::string path,
                                                   JournalEntry entry,
                                                   TestFaults faults) {
    using enum DirectWriteState;
    auto file = co_await syncs.files().open(path, {.write = true});
    // The name was durable before the write, so this is no torn write. Replay reports that the file is gone.
    if (!file && file.error().code == ErrorCode::not_found) co_return whole;
    if (!file) co_return std::unexpected(file.error());
    const uint64_t size = (*file)->opened_size();
    if (size < entry.written_to) {
        CO_TRY(const bool is_placeholder,
               co_await stands_for_missing_records(syncs.files(), path, size, entry.offset));
        co_return is_placeholder ? whole : torn;
    }
    const size_t length = entry.written_to - entry.position;
    const BlockRef block = make_block(length);
    CO_TRY(const size_t got, co_await (*file)->read(entry.position, length, block));
    const Buffer bytes{block, 0, got};
    if (got != length) co_return torn;
    if (crc32c(crc32c(0, bytes.span()), entry.batch) != entry.crc)
        co_return has_sector_of_zeros(bytes.span(), entry.position) ? torn : corrupt;
    if (faults.planted("trust-direct-write-in-cache")) co_return whole;
    // Written again, because a failed sync may have left them in the page cache only.
    CO_TRY([[maybe_unused]] size_t written, co_await (*file)->write(entry.position, bytes));
    CO_TRY_STATUS(co_await syncs.resize_and_sync(**file, size));
    co_return whole;
}

}  // namespace ottla::storage
