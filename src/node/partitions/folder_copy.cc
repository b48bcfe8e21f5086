// SPDX-License-Identifier: Apache-2.0
#include "node/partitions/folder_copy.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "config/node_facts.h"
#include "shard/requested_moves.h"
#include "storage/segment/file_names.h"

namespace ottla::node {
namespace {

constexpr uint64_t kChunkBytes = 512ULL << 10U;
/// A sync of more would delay the journal on the same disk.
constexpr uint64_t kMaxUnsyncedBytes = 16 * kChunkBytes;

Task<Status> copy_file(const broker::Services& services,
                       Background& background,
                       storage::DirectorySync& syncs,
                       std::string from,
                       std::string to,
                       const std::move_only_function<bool() const>& is_wanted) {
    CO_TRY(const auto source, co_await syncs.files().open(from, {}));
    CO_TRY(const auto target, co_await syncs.files().open(to, {.write = true, .create = true}));
    for (uint64_t position = 0; position < source->opened_size();) {
        const size_t length = std::min(kChunkBytes, source->opened_size() - position);
        const Duration pause = co_await services.log_moves.throttle(length);
        if (pause > Duration() || background.is_stopped())
            CO_TRY_STATUS(co_await background.sleep_for(pause));
        if (!is_wanted()) co_return fail(ErrorCode::cancelled, "the copy is no longer needed");
        BlockRef block = make_block(length);
        CO_TRY(const size_t read, co_await source->read(position, length, block));
        if (read != length) co_return fail(ErrorCode::io_error, from + " has become shorter");
        CO_TRY_STATUS(co_await target->write(position, Chain(Buffer(std::move(block), 0, length))));
        position += length;
        if (position % kMaxUnsyncedBytes == 0) CO_TRY_STATUS(co_await syncs.sync_file(*target));
    }
    if (services.node.faults.planted("move-trash-unsynced")) co_return Status();
    co_return co_await syncs.sync_file(*target);
}

}  // namespace

Task<Status> copy_folder(const broker::Services& services,
                         Background& background,
                         storage::DirectorySync& syncs,
                         std::string from,
                         std::string to,
                         std::move_only_function<bool() const> is_wanted) {
    CO_TRY(const auto entries, co_await syncs.files().list(from));
    CO_TRY_STATUS(co_await syncs.files().make_directory(to));
    for (const DirectoryEntry& entry : entries) {
        CO_TRY_STATUS(co_await copy_file(services, background, syncs,
                                         storage::join_path(from, entry.name),
                                         storage::join_path(to, entry.name), is_wanted));
    }
    co_return co_await syncs.sync_folder(to);
}

}  // namespace ottla::node
