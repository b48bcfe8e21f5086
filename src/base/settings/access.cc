// SPDX-License-Identifier: Apache-2.0
// Broker settings: authorization and audit.
#include "base/settings/access.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kAccessRows[] = {
    {kAllowEveryoneIfNoAclFound, boolean, "false", "", kStatic,
     "Whether the authorizer allows everyone to access a resource that has no ACL."},
    {kAlterConfigPolicyClassName, class_name, kUnset, "", kStatic,
     "Not supported, because Java plugins cannot be loaded: the node does not start if this is "
     "set."},
    {kAuthorizerClassName, string, "", "", kStatic,
     "org.apache.kafka.metadata.authorizer.StandardAuthorizer enforces ACLs; empty disables "
     "authorization."},
    {kCreateTopicPolicyClassName, class_name, kUnset, "", kStatic,
     "Not supported, because Java plugins cannot be loaded: the node does not start if this is "
     "set."},
    {"early.start.listeners", list, kUnset, "", kStatic, {}},
    {kOttlaAuditFile, string, "", "", kStatic,
     "Write the audit log to this file (docs/AUDIT.md); its directory must exist."},
    {kOttlaAuditFileBytes, int64, "67108864", "1024..", kStatic,
     "The size at which the audit file is rotated."},
    {kOttlaAuditFileCount, int32, "16", "1..", kStatic,
     "The number of rotated audit files to keep."},
    {kOttlaAuditKey, password, kUnset, "", kStatic,
     "The key for the audit log's hashes, which are then HMACs: lines cannot be forged without "
     "it."},
    {kOttlaAuditQueueBytes, int32, "4194304", "1024..16777216", kStatic,
     "The size of each shard's audit event queue. Events that do not fit are dropped and counted."},
    {kOttlaAuditSampleMs, int64, "60000", "0..", kStatic,
     "Identical authorization decisions for data requests within this interval are logged as one "
     "audit line and a count; 0 logs each one."},
    {kOttlaAuditTopic, string, "", "", kStatic,
     "Write the audit log to this topic instead of a file; it is created if it is missing."},
    {kOttlaSensitiveSettings, list, "", "", kStatic,
     "Broker settings whose values DescribeConfigs hides like passwords. Settings that refer to "
     "config.providers are added at startup."},
    {"principal.builder.class", class_name,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder", "", kPerBroker,
     "Only Kafka's built-in class is accepted, because Java plugins cannot be loaded."},
    {kSuperUsers, string, "", "", kStatic,
     "Principals that the authorizer allows to do everything, such as User:alice;User:bob."},
};

}  // namespace

std::span<const Setting> access_rows() { return kAccessRows; }

}  // namespace ottla::setting
