// SPDX-License-Identifier: Apache-2.0
// DirectorySync: every sync that storage makes in a log directory. tests/tidy refuses one anywhere else.
//
// After a failed sync the next one succeeds although the data is lost (ottla/file.h, contract 5). So the first failure,
// on any shard and for any reason, is final for the whole directory. Each shard has its own DirectorySync, and they
// share one SyncState.
//
// Invariants: once a sync has failed, no method reports success. Only `prove_intact` makes an `Intact`, which every
// function that drops a journal or a part of it takes. Errors: io_error once a sync has failed. Other errors, such as
// no_space or not_found, come from a step before the sync, and are not final.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "ottla/file.h"
#include "ottla/test_faults.h"

namespace ottla::storage {

/// Whether a sync of one log directory has failed in this process. Any thread may use it.
class SyncState {
public:
    void note_failure(const std::string& detail);
    [[nodiscard]] std::optional<Error> failure() const;

private:
    enum class Phase : uint8_t { intact, failing, failed };

    std::atomic<Phase> phase_ = Phase::intact;
    /// The first failure writes it, and nobody reads it before `failed`.
    std::string detail_;
};

/// The proof that no sync of a directory has failed so far. It serves for one call.
class Intact {
public:
    Intact(Intact&&) = default;
    Intact& operator=(Intact&&) = delete;

private:
    friend class DirectorySync;
    Intact() = default;
};

/// How written files become durable: by a sync of each, or by one sync of the file system, after which each is only
/// checked for errors (ottla/file.h, contract 4).
enum class SyncBy : uint8_t { each, syncfs };

class DirectorySync {
public:
    class Listener {
    public:
        /// It is called before the method returns that has met the failure.
        virtual void on_sync_failure(const Error& why) = 0;

    protected:
        ~Listener() = default;
    };

    explicit DirectorySync(FileSystem& files,
                           std::shared_ptr<SyncState> state = std::make_shared<SyncState>(),
                           TestFaults faults = {},
                           Listener* listener = nullptr)
        : files_(files), state_(std::move(state)), faults_(faults), listener_(listener) {}

    [[nodiscard]] FileSystem& files() const { return files_; }
    [[nodiscard]] const std::shared_ptr<SyncState>& state() const { return state_; }

    Task<Status> sync_file(File& file, SyncBy by = SyncBy::each);
    /// For a file that was written without a sync, and closed. A file that is gone is no error.
    Task<Status> sync_file(std::string path, SyncBy by = SyncBy::each);
    /// Makes the names directly in `path` durable.
    Task<Status> sync_folder(std::string path);
    /// Makes everything below `path` durable, but does not report the errors of single files.
    Task<Status> sync_tree(std::string path);
    /// Makes `size` durable, and what this process has written. A sync that failed in an earlier process may have left
    /// bytes and size in the page cache only. The caller has written such bytes again, and this changes the size.
    Task<Status> resize_and_sync(File& file, uint64_t size);

    enum class Scope : uint8_t { whole_file, these_bytes };
    /// A write and its sync in one request.
    Task<Status> write_synced(File& file, uint64_t position, Chain bytes, Scope scope);
    /// Creates or empties the file, and writes and syncs it. The caller syncs its folder.
    Task<Status> write_file(std::string path, Buffer content);
    /// After any crash the file has its old or its new content. The temporary name is `<path>.tmp`.
    Task<Status> replace_file(std::string path, Buffer content);

    [[nodiscard]] Result<Intact> prove_intact();

private:
    Status check_intact();
    /// Takes the result of a sync.
    Status conclude(const Status& result);

    FileSystem& files_;
    std::shared_ptr<SyncState> state_;
    TestFaults faults_;
    Listener* listener_;
};

}  // namespace ottla::storage
