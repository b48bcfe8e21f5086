// SPDX-License-Identifier: Apache-2.0
// How a log comes back at a start: from the picture that a catalogue has of it (log_catalogue.cc),
// without opening a file, or from its files (log_load.cc). Afterwards everything it has is in
// files, and its ends, epochs and producers are what their batches say.
#pragma once

#include <memory>
#include <vector>

#include "ottla/task.h"
#include "storage/directory/log_store.h"
#include "storage/segment/segment.h"

namespace ottla::storage {

/// Nobody uses the log yet.
Task<Status> load_log(LogParts& log, FoundLog found);
/// What a cleaning that a crash ended has left; nothing if the folder was listed before.
Task<Status> remove_leftovers(LogParts& log);

// Between the two ways.
/// `corrupt`: the picture does not fit, and the log is as if nobody had tried.
Task<Status> load_from_catalogue(LogParts& log, FoundLog found);
/// Segments are there, and records end at `log_end`: every other end.
void set_loaded_ends(LogParts& log, const FoundLog& found, Offset log_end);
/// The index files of closed segments that were walked.
Task<Status> finish_recovered(LogParts& log, std::vector<std::shared_ptr<Segment>> closed);
/// An index or picture that does not fit its log is made anew, a log that cannot be read is an
/// error.
bool is_rebuildable(const Error& why);

}  // namespace ottla::storage
