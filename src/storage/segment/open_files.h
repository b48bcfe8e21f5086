// SPDX-License-Identifier: Apache-2.0
// OpenFiles: the segment files that one shard keeps open in one log directory. A file is opened when
// somebody reads or writes it and stays open for the next one; when too many are, the one that was
// idle longest is closed. So an idle log holds no descriptor, and a process none beyond its limit.
//
// Never closed: a dirty file (what its write-back failed at is told to the descriptors that were open
// then, later ones may learn nothing), one that somebody holds by a copy of the pointer (an operation
// under way), a pinned one (its name is gone, nothing could open it again). Hence the bound can be
// passed by what is in use; that it is not passed by dirty files is up to the flusher, which asks
// for a checkpoint when `is_crowded` and makes no more of them dirty when `is_full`. When the process
// is short of descriptors, `shed` closes files early. Belongs to one shard.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>

#include "ottla/file.h"
#include "ottla/sync.h"
#include "storage/segment/directory_sync.h"

namespace ottla::storage {

class KeptFile;

class OpenFiles {
public:
    /// At least two: a cleaning may keep one dirty until it is done.
    explicit OpenFiles(size_t most) : files_(std::make_shared<Files>(std::max<size_t>(most, 2))) {}

    [[nodiscard]] size_t most() const { return files_->most; }
    [[nodiscard]] size_t count() const { return files_->open; }
    [[nodiscard]] size_t dirty() const { return files_->dirty; }
    /// A sync would give back many.
    [[nodiscard]] bool is_crowded() const { return files_->dirty * 2 >= files_->most; }
    [[nodiscard]] bool is_full() const { return files_->dirty >= files_->most; }
    void close_idle() { files_->close_idle(0); }
    /// Closes some files that are not in use: clean ones, else dirty ones after a sync (also a failed one), else pinned ones.
    /// It needs no descriptor and no lane, since their holders may be waiting for it.
    Task<> shed(Runtime& runtime, DirectorySync& syncs);

private:
    friend class KeptFile;
    /// Shared with the kept files: whoever still reads one may outlive its directory.
    struct Files {
        explicit Files(size_t limit) : most(limit) {}
        void close_idle(size_t keep);

        const size_t most;
        size_t open = 0;
        size_t dirty = 0;
        /// Clean ones, the longest unused first.
        LinkList<KeptFile> idle;
        LinkList<KeptFile> unsynced;
        LinkList<KeptFile> pinned;
    };

    std::shared_ptr<Files> files_;
};

/// One file's place among them, and the file while it is open.
class KeptFile : public Link {
public:
    /// Null: it stays open until `release`.
    explicit KeptFile(OpenFiles* among) : among_(among == nullptr ? nullptr : among->files_) {}
    ~KeptFile();

    /// Null while it is closed. Counts as a use.
    [[nodiscard]] std::shared_ptr<File> use();
    /// It was opened. Closes others.
    void keep(std::shared_ptr<File> file);
    [[nodiscard]] bool is_open() const { return file_ != nullptr; }

    /// While OpenFiles::shed syncs it, nobody may use it: only one sync would learn of a failed write.
    [[nodiscard]] Event* pending_sync() const { return shedding_ ? &shedding_->done : nullptr; }

    void note_dirty();
    [[nodiscard]] bool is_dirty() const { return dirty_; }
    /// It changes with every note_dirty.
    [[nodiscard]] uint64_t version() const { return version_; }
    /// A sync that began at `version` has succeeded. The file is clean unless it has changed since.
    void note_synced(uint64_t version);

    /// From here on it is closed only by `release`, or in a shortage.
    void pin();
    /// Lets go, dirty or not: nobody needs its bytes any more.
    void release();

private:
    friend class OpenFiles;
    friend struct OpenFiles::Files;
    struct Shedding {
        Event done;
        /// Null once it is destroyed.
        KeptFile* file = nullptr;
    };
    /// To the end of the idle ones if it is one of them.
    void update_place();
    /// It stays dirty.
    void close();

    const std::shared_ptr<OpenFiles::Files> among_;
    std::shared_ptr<File> file_;
    std::shared_ptr<Shedding> shedding_;
    uint64_t version_ = 0;
    bool dirty_ = false;
    bool pinned_ = false;
};

}  // namespace ottla::storage
