// SPDX-License-Identifier: Apache-2.0
// ObjectFolder: objects as files below a root, by blocking calls from any thread. An object is written under a temporary
// name, synced and renamed. Errors are those of ottla/object_store.h.
//
// The root is never created, because its mount may be missing. For the same reason the folder counts as unavailable
// when its `.ottla` subfolder, once seen, has vanished.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "ottla/object_store.h"

namespace ottla::io {

class ObjectFolder {
public:
    /// An unfinished object. Its destructor removes the temporary file, and so may block.
    struct Upload {
        ~Upload();

        std::string path;
        std::string temporary_path;
        std::atomic<int> descriptor{-1};
        uint64_t unsynced_bytes = 0;
    };

    ObjectFolder(std::string root, std::string prefix)
        : root_(std::move(root)), prefix_(std::move(prefix)) {}

    /// Does not block. A key cannot leave the root.
    [[nodiscard]] Result<std::string> path_of(const std::string& key) const;
    Status append(Upload& upload, const Buffer& bytes, bool is_last);
    Status read(const std::string& key, ObjectRange range, Buffer& into);
    /// `after`: the last key of the previous page.
    Status list(const std::string& folder, const std::string& after, ObjectPage& into);
    Status remove(const std::vector<std::string>& keys);

private:
    Status check_root();
    Status create(Upload& upload);
    Status commit(Upload& upload);
    /// From the innermost to the root.
    [[nodiscard]] std::vector<std::string> parents_of(std::string path) const;
    Status list_below(const std::string& start, const std::string& after, ObjectPage& into) const;

    const std::string root_;
    const std::string prefix_;
    std::atomic<bool> has_seen_marker_{false};
};

}  // namespace ottla::io
