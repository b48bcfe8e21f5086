// SPDX-License-Identifier: Apache-2.0
// The one size limit on record batches that no setting raises.
// pure
#pragma once

#include <cstddef>

namespace ottla {

/// A leader accepts no batch that is larger, as stored or decompressed, so every reader must take this much. With their
/// headers, a journal group, a backup object and a fetch response that carry one such batch stay below 1 GiB.
inline constexpr size_t kMaxStoredBatchBytes = 1000UZ * 1024 * 1024;

}  // namespace ottla
