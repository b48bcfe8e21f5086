// SPDX-License-Identifier: Apache-2.0
// LogRestorer: the local log of each kind of partition. All replicas get the same bytes, so all start in sync.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/restore/log_writer.h"
#include "app/restore/restore_context.h"
#include "app/restore/restore_plan.h"
#include "app/restore/schema_ids.h"
#include "records/codec.h"

namespace ottla::app::restore {

class LogRestorer {
public:
    LogRestorer(RestoreContext& context, const RestorePlan& plan);

    /// Creates `folder`, and returns the log end.
    Task<Result<Offset>> write(RestoredPartition& partition, FileSystem& files, std::string folder);
    /// Downloads and verifies a copied log, without writing it.
    Task<Status> verify(RestoredPartition& partition);

private:
    Task<Status> end_transactions(const RestoredPartition& partition, LogWriter& log);
    Task<Status> write_events(const RestoredPartition& partition, LogWriter& log);
    /// `log` may be null.
    Task<Status> download(RestoredPartition& partition, LogWriter* log);
    Task<Status> append_copied(const RestoredPartition& partition, Buffer batches, LogWriter& log);

    RestoreContext& context_;
    const RestorePlan& plan_;
    /// By their partition of `__remote_log_metadata`.
    std::map<PartitionIndex, std::vector<const RestoredPartition*>> tiered_;
    SchemaIds schema_ids_;
    Codecs codecs_;
};

}  // namespace ottla::app::restore
