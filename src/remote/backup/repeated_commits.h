// SPDX-License-Identifier: Apache-2.0
// RepeatedCommits: leaves out of a copy of `__consumer_offsets` the batches that commit the same
// offsets again, as idle consumers do every few seconds. A restore renews the commit times anyway.
//
// Invariant: it knows only records that the copy has. So it is replaced when the copy is cut back.
// pure
#pragma once

#include <map>
#include <string>

#include "records/batch.h"
#include "records/codec.h"

namespace ottla::remote {

class RepeatedCommits {
public:
    /// `batches` are whole and committed.
    Buffer filter(const Buffer& batches);

private:
    bool changes_something(const BatchView& batch, Codecs& codecs);

    /// By record key: the last value, without its time.
    std::map<std::string, std::string> values_;
    size_t bytes_ = 0;
};

}  // namespace ottla::remote
