// SPDX-License-Identifier: Apache-2.0
// Which settings a tiered topic may have, and how tiering is switched off (KIP-405, KIP-950).
// pure
#pragma once

#include <string_view>

#include "ottla/result.h"
#include "ottla/settings.h"

namespace ottla::controller {

/// `before` is empty for a new topic. Errors: invalid_config.
Status check_tiering_settings(const Settings& settings,
                              std::string_view topic,
                              const TopicOverrides& before,
                              const TopicOverrides& after);

}  // namespace ottla::controller
