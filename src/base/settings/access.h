// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in access.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kAllowEveryoneIfNoAclFound{"allow.everyone.if.no.acl.found"};
inline constexpr TextKey kAlterConfigPolicyClassName{"alter.config.policy.class.name"};
inline constexpr TextKey kAuthorizerClassName{"authorizer.class.name"};
inline constexpr TextKey kCreateTopicPolicyClassName{"create.topic.policy.class.name"};
inline constexpr TextKey kOttlaAuditFile{"ottla.audit.file"};
inline constexpr NumberKey kOttlaAuditFileBytes{"ottla.audit.file.bytes"};
inline constexpr NumberKey kOttlaAuditFileCount{"ottla.audit.file.count"};
inline constexpr TextKey kOttlaAuditKey{"ottla.audit.key"};
inline constexpr NumberKey kOttlaAuditQueueBytes{"ottla.audit.queue.bytes"};
inline constexpr NumberKey kOttlaAuditSampleMs{"ottla.audit.sample.ms"};
inline constexpr TextKey kOttlaAuditTopic{"ottla.audit.topic"};
inline constexpr ListKey kOttlaSensitiveSettings{"ottla.sensitive.settings"};
inline constexpr TextKey kSuperUsers{"super.users"};

}  // namespace ottla::setting
