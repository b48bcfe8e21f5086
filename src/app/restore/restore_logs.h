// SPDX-License-Identifier: Apache-2.0
// LogRestorer: the local log of each kind of partition. All replicas get the same bytes, so all start in sync.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "app/restore/group_positions.h"
#include "app/restore/log_writer.h"
#include "app/restore/restore_context.h"
#include "app/restore/restore_plan.h"
#include "app/restore/schema_ids.h"
#include "records/codec.h"

namespace ottla::app::restore {

class LogRestorer {
public:
    LogRestorer(RestoreContext& context, const RestorePlan& plan);

    /// Creates `folder`, or continues the download of a tail in it. Returns the log end.
    Task<Result<Offset>> write(RestoredPartition& partition, FileSystem& files, std::string folder);
    /// Downloads and verifies a copy or a tail, without writing it.
    Task<Status> verify(RestoredPartition& partition);

private:
    Task<Status> end_transactions(const RestoredPartition& partition, LogWriter& log);
    Task<Status> write_events(const RestoredPartition& partition, LogWriter& log);
    Task<Status> write_copy(RestoredPartition& partition, LogWriter& log);
    Task<Status> write_tail(RestoredPartition& partition, LogWriter& log);
    /// `take` gets the batches of each extent that is intact, in their order.
    Task<Status> download(RestoredPartition& partition,
                          std::span<const remote::Extent> extents,
                          std::function<Task<Status>(Buffer)> take);
    /// `later_from`: only the batches from there on, which may be withheld.
    Task<Status> append_copied(const RestoredPartition& partition,
                               PositionRewriter& positions,
                               Buffer batches,
                               LogWriter& log,
                               std::optional<Offset> later_from = std::nullopt);

    RestoreContext& context_;
    const RestorePlan& plan_;
    /// By their partition of `__remote_log_metadata`.
    std::map<PartitionIndex, std::vector<const RestoredPartition*>> tiered_;
    SchemaIds schema_ids_;
    Codecs codecs_;
};

}  // namespace ottla::app::restore
