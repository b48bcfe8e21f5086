// SPDX-License-Identifier: Apache-2.0
// JournalEraser: after records were removed from a log, it erases their copies from the files of one journal, from its
// pending file and from the shared commit file (docs/adr/0260). It does not look for those records. A pass erases
// everything that is older than the removal, in these steps and with the default settings:
//
//   5 s      Further removals gather. Then the journal begins a section, which a replay can start with.
//   30 s     Checkpoints sync the older groups to their segments, and a busy journal overwrites most of them by itself.
//            A durable group records that the section is where replay starts. An idle journal commits empty groups for that.
//   <= 90 s  What is left of the older blocks is overwritten with zeros, in small pieces that are spread over this time.
//
// A removal that comes during a pass waits for the next one, so the bound is two passes, or 250 s.
//
// Invariants: only blocks are erased that no replay needs, whichever of the zeros survive a power cut. Without a removal,
// nothing is written and no timer runs.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/background.h"
#include "storage/journal/journal_files.h"
#include "storage/journal/pending_file.h"
#include "storage/journal/shared_writer.h"
#include "storage/segment/log_config.h"

namespace ottla::storage {

class JournalEraser {
public:
    /// The journal.
    class Source {
    public:
        /// The next group begins a section. Returns its sequence.
        virtual uint64_t begin_section() = 0;
        /// If a further group would move the start of replay to the newest section, and none is coming, commits an empty one.
        virtual void request_group() = 0;
        [[nodiscard]] virtual bool has_shared_commits() const = 0;
        virtual void fail_with(const Error& why) = 0;

    protected:
        ~Source() = default;
    };

    struct Files {
        JournalFiles& journal;
        PendingFile& pending;
        SharedCommits& shared;
    };

    JournalEraser(Runtime& runtime, const StorageSettings& settings, Source& source, Files files);

    /// A group has become durable that removes records from a log.
    void note_removal();
    /// Nothing more is erased.
    void stop() { background_.stop(); }
    /// Also waits for the write that is on its way.
    Task<> close() { return background_.close(); }

private:
    enum class Target : uint8_t { journal, pending, shared };

    Task<> run();
    Task<Status> run_pass();
    Task<Status> erase(Target target, uint64_t before, Duration within);
    /// Returns how many pieces are left. would_block: the blocks are still needed.
    Task<Result<size_t>> erase_piece(Target target, uint64_t before);

    Runtime& runtime_;
    const StorageSettings& settings_;
    Source& source_;
    const Files files_;
    Background background_;
    /// A removal is newer than the newest section.
    bool has_removal_ = false;
    bool is_running_ = false;
};

}  // namespace ottla::storage
