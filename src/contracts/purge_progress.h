// SPDX-License-Identifier: Apache-2.0
// PurgeProgress: how far `topic purge` has come in the remote store, as this broker sees it.
// Implemented by features/backup, and called on shard 0.
#pragma once

#include <string>

#include "ottla/task.h"
#include "ottla/types.h"

namespace ottla::broker {

class PurgeProgress {
public:
    /// What is left to do. Empty once the topic's segments are deleted, and no restore brings it back.
    virtual Task<std::string> purge_backlog(Uuid topic) = 0;

protected:
    ~PurgeProgress() = default;
};

}  // namespace ottla::broker
