// SPDX-License-Identifier: Apache-2.0
// DirectWriter: chooses the logs of a journal group whose batches go straight to their segments, and writes them
// while the journal writes the rest (docs/adr/0107). Such batches reach the disk once.
//
// The planner (journal/commit_planner.h) says how many bytes a log needs for that. Such a log is chosen if its lane is
// free, and its files lag by only a few groups.
// Any other log's batches go into the journal, so this never waits for a lane; it
// asks the flusher to get the log ready for a later group.
//
// Invariant: the lanes of the chosen logs are held from `begin` to `finish`, and their bytes count as flushed
// only once the group is durable.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "storage/flush/flusher.h"
#include "storage/journal/direct_group.h"
#include "storage/state/flush_state.h"

namespace ottla::storage {

class DirectWriter final : public DirectWrites, public DirectSegment::Listener {
public:
    DirectWriter(DirectoryContext& directory, LogRegistry<LogFiles>& logs, Flusher& flusher)
        : directory_(directory), logs_(logs), flusher_(flusher) {}

    std::vector<DirectRun> begin(const JournalGroup& group,
                                 uint64_t durable_section,
                                 std::optional<size_t> min_run_bytes) override;
    Task<Status> write() override;
    void finish(bool is_durable) override;

    /// The log's DirectSegment is open.
    void note_opened(uint64_t instance, DirectSegment& segment) override;

private:
    struct Chosen {
        LogFiles* log = nullptr;
        FlushRun run;
        size_t batch_bytes = 0;
        std::shared_ptr<File> file;
        Chain bytes;
        Status result{};
    };

    void consider(LogFiles& log, const GroupMark& mark, uint64_t durable_section);
    static Task<Status> write_run(Chosen& one);
    void request_preparation(LogFiles& log);
    Task<> watch_idle_logs();

    DirectoryContext& directory_;
    const LogRegistry<LogFiles>& logs_;
    Flusher& flusher_;
    const JournalGroup* group_ = nullptr;
    std::vector<Chosen> chosen_;
    /// Instances of logs whose DirectSegment is open, or was until recently.
    std::set<uint64_t> open_logs_;
    uint64_t announced_section_ = 0;
    bool is_watching_ = false;
};

}  // namespace ottla::storage
