// SPDX-License-Identifier: Apache-2.0
// HistoryStore: reads and replaces the history file, in the first log directory that is online. Nothing depends on the
// file, so a failure is only logged. Belongs to shard 0; encoding and decoding run on a worker.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "features/console/history/history_file.h"
#include "shard/services.h"

namespace ottla::console::history {

class HistoryStore {
public:
    explicit HistoryStore(const broker::Services& services) : services_(services) {}

    /// Nothing if there is no file, or if it is corrupt or another broker's.
    Task<std::optional<SavedHistory>> load();
    /// Returns the size of the file, also if it could not be written.
    Task<size_t> save(SavedHistory history);

private:
    /// Nothing if all are offline.
    [[nodiscard]] std::optional<std::string> directory() const;
    Task<Result<SavedHistory>> read(std::string path);
    Task<Status> write(std::string folder, Buffer content);

    const broker::Services& services_;
    bool has_failed_ = false;
};

}  // namespace ottla::console::history
