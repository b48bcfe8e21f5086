// SPDX-License-Identifier: Apache-2.0
// Summary: what the health check and the metrics keep of a mirror's findings. Its size does not depend
// on the number of topics, groups or ACLs.
// pure
#pragma once

#include <map>
#include <string>
#include <vector>

#include "features/mirroring/findings/findings.h"
#include "health/node.h"

namespace ottla::mirroring {

struct Summary {
    /// `findings` are those of `view`.
    static Summary of(const MirrorView& view, const Findings& findings);

    /// The first few of each kind. A busy mirror always lags a little, so those of the severity `lag`
    /// count only once it is a minute behind.
    Findings shown;
    size_t omitted = 0;
    int64_t losses = 0;
    /// Those that are ahead or have moved.
    int64_t groups = 0;
    int64_t offsets_after_promotion = 0;
};

/// The gravest findings of all mirrors, and one line that counts the others. `summaries` are by mirror.
std::vector<health::Condition> warnings_of(const std::map<std::string, const Summary*>& summaries);

}  // namespace ottla::mirroring
