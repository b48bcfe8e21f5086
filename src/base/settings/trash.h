// SPDX-License-Identifier: Apache-2.0
// The key of the topic setting that the trash falls back on. Its row is in topic.cc.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::topic_setting {

inline constexpr TopicNumberKey kFileDeleteDelayMs{"file.delete.delay.ms"};

}  // namespace ottla::topic_setting
