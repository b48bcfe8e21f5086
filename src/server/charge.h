// SPDX-License-Identifier: Apache-2.0
// What a request did is charged to the quota of whoever asked, if there is one (KIP-13, KIP-55, KIP-219): the answer
// goes at once and says for how long the client has to be quiet, and its connection holds it to that.
#pragma once

#include "metadata/quota_rules.h"
#include "server/context.h"

namespace ottla::server {

/// Nothing: whoever asks has no such quota.
std::optional<metadata::QuotaShare> quota_of(const Context& context, metadata::QuotaType type);
/// Charges `amount`, and gives the time to be quiet. A negative amount takes back what was charged.
Task<Duration> charge(Context context,
                      metadata::QuotaType type,
                      metadata::QuotaShare share,
                      double amount);

/// As answers tell it.
inline int32_t to_milliseconds(Duration pause) {
    return static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(pause).count());
}

}  // namespace ottla::server
