// SPDX-License-Identifier: Apache-2.0
// Broker settings: authorization and audit.
#include "base/settings/access.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kAccessRows[] = {
    {kAllowEveryoneIfNoAclFound, boolean, "false", "", kStatic,
     "With an authorizer: what no access rule covers is open to everybody."},
    {kAlterConfigPolicyClassName, class_name, kUnset, "", kStatic,
     "Refused when set: Java classes cannot run here."},
    {kAuthorizerClassName, string, "", "", kStatic,
     "org.apache.kafka.metadata.authorizer.StandardAuthorizer enforces access rules; empty: "
     "everybody may do "
     "everything."},
    {kCreateTopicPolicyClassName, class_name, kUnset, "", kStatic,
     "Refused when set: Java classes cannot run here."},
    {"early.start.listeners", list, kUnset, "", kStatic, {}},
    {kOttlaAuditFile, string, "", "", kStatic,
     "Write the audit log to this file (docs/AUDIT.md); its directory must exist."},
    {kOttlaAuditFileBytes, int64, "67108864", "1024..", kStatic,
     "The size at which the audit file is rotated."},
    {kOttlaAuditFileCount, int32, "16", "1..", kStatic, "Rotated audit files that are kept."},
    {kOttlaAuditKey, password, kUnset, "", kStatic,
     "Makes the hashes of the audit log HMACs: nobody without the key can forge a line."},
    {kOttlaAuditQueueBytes, int32, "4194304", "1024..16777216", kStatic,
     "Audit events that may wait on each shard; more are dropped and counted."},
    {kOttlaAuditSampleMs, int64, "60000", "0..", kStatic,
     "Equal decisions about data calls within this time are one audit line and a count. 0: a "
     "line "
     "for each."},
    {kOttlaAuditTopic, string, "", "", kStatic,
     "Write the audit log to this topic instead of a file; it is created if it is missing."},
    {kOttlaSensitiveSettings, list, "", "", kStatic,
     "Broker settings whose configured values DescribeConfigs hides like passwords. Those that "
     "refer to config.providers are added at the start."},
    {"principal.builder.class", class_name,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder", "", kPerBroker,
     "Refused unless it names Kafka's own class: Java classes cannot run here."},
    {kSuperUsers, string, "", "", kStatic,
     "With an authorizer: who may do everything, User:alice;User:bob."},
};

}  // namespace

std::span<const Setting> access_rows() { return kAccessRows; }

}  // namespace ottla::setting
