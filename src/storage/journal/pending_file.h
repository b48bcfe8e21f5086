// SPDX-License-Identifier: Apache-2.0
// PendingFile: the target of the early copy for relaxed logs (early_copy.h, docs/adr/0191). It is a ring of pieces in
// the page cache, and is never synced while it is written.
//
// Invariant: a piece is overwritten only once the group after its own is durable, because replay may need it in place
// of a torn direct write of the newest group. The same holds for erasing it.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "ottla/file.h"
#include "storage/journal/block_eraser.h"
#include "storage/journal/copy_target.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class PendingFile final : public CopyTarget {
public:
    PendingFile(Runtime& runtime,
                FileSystem& files,
                std::string path,
                const StorageSettings& settings);

    [[nodiscard]] bool is_synced() const override { return false; }
    Task<bool> open() override;
    Task<bool> write(PendingHeader header, Buffer entries) override;
    Task<> release(uint64_t durable_group) override;
    /// Erases a piece of what the file has of the groups below `durable_group`, and returns how many pieces are left.
    /// would_block: one of them is still being written.
    Task<Result<size_t>> erase_piece(uint64_t durable_group);

    // No write may be running for these two.
    void close() { file_.reset(); }
    Task<Status> remove();

private:
    /// Where the first piece of a group lies. Positions only rise, and count modulo the size of the file.
    struct GroupStart {
        uint64_t group = 0;
        uint64_t position = 0;
    };

    std::optional<uint64_t> allocate(const PendingHeader& header, size_t bytes);

    FileSystem& files_;
    const std::string path_;
    const TestFaults faults_;
    const uint64_t file_bytes_;
    std::unique_ptr<File> file_;
    bool may_exist_ = false;
    Buffer zeros_;
    std::deque<GroupStart> starts_;
    uint64_t end_ = 0;
    /// The group of the piece that is being written.
    std::optional<uint64_t> writing_group_;
    BlockEraser eraser_;
};

}  // namespace ottla::storage
