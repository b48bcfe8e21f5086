// SPDX-License-Identifier: Apache-2.0
// Holds the rows of `--reset-offsets --from-file` against the command line and the cluster.
#pragma once

#include <string>
#include <vector>

#include "app/cli/cli.h"
#include "app/cli/offset_reset.h"
#include "app/kafka_tools/offset_csv.h"

namespace ottla::app {

struct OffsetFile {
    std::vector<OffsetRow> rows;

    /// It fails for a row outside `topics`, unless that is empty.
    static Result<OffsetFile> read(const std::string& path,
                                   const std::optional<std::string>& only_group,
                                   const std::vector<TopicChoice>& topics);
    /// The offsets of `groups`. It fails for a partition that does not exist. A row of another group is
    /// an error if `groups` are all that exist, and otherwise a notice.
    [[nodiscard]] Task<Result<OffsetsByGroup>> select(Session session,
                                                      std::vector<std::string> groups,
                                                      bool are_all) const;
};

}  // namespace ottla::app
