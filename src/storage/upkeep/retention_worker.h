// SPDX-License-Identifier: Apache-2.0
// RetentionWorker: looks at the logs of one directory of a shard every
// log.retention.check.interval.ms, does what retention.h decides, and forgets idle producers.
//
// It only moves log starts, through the journal; the lane of each log removes the files. A reader
// that has a file open keeps reading it (POSIX keeps an unlinked file while it is held), and one
// that has not finds that the log's generation moved, so names go at once: Kafka's wait of
// file.delete.delay.ms protects readers that we do not have, and would keep a full disk full.
// One log at a time, a turn of the run loop each: a shard with many logs is never held up.
#pragma once

#include <cstdint>
#include <map>

#include "ottla/op.h"
#include "ottla/result.h"
#include "ottla/task.h"
#include "ottla/types.h"
#include "storage/log/log_instance.h"

namespace ottla::storage {

struct LogFacts;

class RetentionWorker {
public:
    explicit RetentionWorker(LogHost& host) : home_(host.context()), logs_(host.logs()) {}

    /// Until the directory closes or fails.
    Task<> run();
    /// One look at every log.
    Task<> check_all();

private:
    Task<Status> check(uint64_t instance, LogInstance& log);
    void check_future_timestamps(uint64_t instance, const LogInstance& log, const LogFacts& facts);
    void forget_blocked(uint64_t instance);

    DirectoryContext& home_;
    const LogRegistry<LogInstance>& logs_;
    /// The logs that a future timestamp holds up, by instance, with the time of their next warning.
    std::map<uint64_t, Instant> blocked_;
};

}  // namespace ottla::storage
