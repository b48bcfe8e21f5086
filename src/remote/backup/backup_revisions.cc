// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/backup_revisions.h"

#include <algorithm>
#include <utility>

#include "ottla/check.h"

namespace ottla::remote {

bool BackupRevisions::follow(const PartitionBackupPtr& stored, bool is_own) {
    if (!stored) return false;
    // The last report of the previous leader may reach a point after this one has begun.
    bool replaces =
        stored->version() != base_->version() || stored->history_start != base_->history_start;
    // So may one that this leader wrote before its backup of the partition was turned off and on.
    if (is_own && latest_ != base_)
        replaces = stored->revision > latest_->revision ||
                   (stored->revision == latest_->revision &&
                    stored->records_end() != latest_->records_end());
    if (replaces) base_ = latest_ = stored;
    return replaces;
}

void BackupRevisions::add(PartitionBackup next) {
    CHECK(next.end >= latest_->end || next.history_start > latest_->history_start ||
              !next.has_form_of(*latest_) || next.generation != latest_->generation,
          "a backup gets shorter only with a new history");
    next.revision = last_revision_ = std::max(last_revision_, latest_->revision) + 1;
    latest_ = std::make_shared<const PartitionBackup>(std::move(next));
}

}  // namespace ottla::remote
