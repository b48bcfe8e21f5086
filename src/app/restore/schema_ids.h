// SPDX-License-Identifier: Apache-2.0
// SchemaIds: makes a restored registry skip ids. The old one may have given out more than the backup has,
// and restored records or the caches of clients may still have them.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "records/records.h"

namespace ottla::app::restore {

class SchemaIds {
public:
    /// Of `_schemas`.
    Status note(const BatchView& batch, Codecs& codecs);
    /// The records that raise the highest id of each context, also above those of the clusters that were
    /// restored since the point.
    void append_gaps(BatchBuilder& builder, WallTime time, int64_t restores_since) const;

private:
    std::map<std::string, int64_t> max_ids_;
};

}  // namespace ottla::app::restore
