// SPDX-License-Identifier: Apache-2.0
// LogReplay: brings the folder of one log to what its ReplayPlan says. The order is `prepare`, `add` and `flush` for
// the entries, `finish`, a sync of the whole directory, and `check`. After a crash in the middle, the same steps lead
// to the same files.
//
// Without the guard it writes only where bytes are missing or already equal, because any other byte is another
// program's. A segment whose file is gone stays away, unless the journal has all of it: the load deals with that.
// Errors: corrupt, which names the file, and those of the file system.
#pragma once

#include <map>
#include <set>
#include <string>

#include "storage/directory/replay_plan.h"
#include "storage/directory/replayed_file.h"

namespace ottla::storage {

/// What the replays of all logs in one directory share.
struct ReplayContext {
    DirectorySync& syncs;
    std::string directory;
    bool is_guarded = false;
    TestFaults faults;
    ReplayDescriptors descriptors;
    /// The names of the folders in the directory.
    std::set<std::string> folders;
};

class LogReplay {
public:
    LogReplay(ReplayContext& context, ReplayPlan plan);

    [[nodiscard]] const ReplayPlan& plan() const { return plan_; }

    /// Deletes, renames or creates the folder.
    Task<Status> prepare();
    /// Whether `add` can take it without a `flush` first.
    [[nodiscard]] bool can_add(SegmentPosition at) const;
    void add(SegmentPosition at, Buffer bytes);
    [[nodiscard]] bool has_unwritten() const { return !unwritten_.empty(); }
    Task<Status> flush();
    /// Removes outdated files, and gives every segment its size.
    Task<Status> finish();
    Task<Status> check();
    [[nodiscard]] ReplayedLog result() const;

private:
    Task<Status> make_folder();
    Task<Status> finish_deletion();
    Task<Status> finish_rename();
    /// The open file of a segment that has at least the bytes up to `needed`. Null: the segment is absent.
    Task<Result<ReplayedFile*>> open(SegmentPosition needed);
    Task<Status> check_tail(ReplayedFile& file, uint64_t end) const;
    Task<Result<bool>> is_foreign(Offset base);
    Task<Status> remove_outdated();

    ReplayContext& context_;
    FileSystem& files_;
    const ReplayPlan plan_;
    std::string path_;
    /// Slices of the journal that lie behind each other in one segment, from `unwritten_at_` on.
    Chain unwritten_;
    SegmentPosition unwritten_at_;
    std::map<Offset, ReplayedFile> segments_;
    std::set<Offset> absent_;
    bool has_written_metadata_ = false;
};

}  // namespace ottla::storage
