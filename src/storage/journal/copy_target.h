// SPDX-License-Identifier: Apache-2.0
// CopyTarget: the file that an EarlyCopy (early_copy.h) writes its pieces to.
#pragma once

#include <cstdint>

#include "ottla/buffer.h"
#include "ottla/task.h"
#include "storage/journal/pending_format.h"

namespace ottla::storage {

class CopyTarget {
public:
    /// True if a written piece survives a power cut.
    [[nodiscard]] virtual bool is_synced() const = 0;
    /// False if the file could not be created. That may be tried again.
    virtual Task<bool> open() = 0;
    /// False if the piece is refused or could not be written.
    virtual Task<bool> write(PendingHeader header, Buffer entries) = 0;
    /// The journal's own files have its groups up to this one, so their pieces may be overwritten.
    virtual Task<> release(uint64_t durable_group) = 0;

protected:
    ~CopyTarget() = default;
};

}  // namespace ottla::storage
