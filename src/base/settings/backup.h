// SPDX-License-Identifier: Apache-2.0
// The keys of the settings that say which topics the backup has. Their rows are in object_store.cc and topic.cc.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr TextKey kOttlaBackupContinuous{"ottla.backup.continuous"};

}  // namespace ottla::setting

namespace ottla::topic_setting {

inline constexpr TopicFlagKey kOttlaBackupEnable{"ottla.backup.enable"};

}  // namespace ottla::topic_setting
