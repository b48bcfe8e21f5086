// SPDX-License-Identifier: Apache-2.0
// The keys of the broker settings in object_store.cc that code reads.
// pure
#pragma once

#include "ottla/setting_key.h"

namespace ottla::setting {

inline constexpr FlagKey kOttlaBackupCompactedEnable{"ottla.backup.compacted.enable"};
inline constexpr NumberKey kOttlaBackupIntervalMs{"ottla.backup.interval.ms"};
inline constexpr TextKey kOttlaBackupKey{"ottla.backup.key"};
inline constexpr NumberKey kOttlaBackupRetentionMs{"ottla.backup.retention.ms"};
inline constexpr FlagKey kOttlaRemoteRetentionPaused{"ottla.remote.retention.paused"};
inline constexpr TextKey kOttlaRemoteStorage{"ottla.remote.storage"};
inline constexpr TextKey kRemoteLogMetadataManagerClassName{
    "remote.log.metadata.manager.class.name"};
inline constexpr TextKey kRemoteLogMetadataManagerImplPrefix{
    "remote.log.metadata.manager.impl.prefix"};
inline constexpr TextKey kRemoteLogStorageManagerClassName{"remote.log.storage.manager.class.name"};
inline constexpr TextKey kRemoteLogStorageManagerImplPrefix{
    "remote.log.storage.manager.impl.prefix"};
inline constexpr FlagKey kRsmEncryptionEnabled{"rsm.config.encryption.enabled"};
inline constexpr TextKey kRsmKeyPrefix{"rsm.config.key.prefix"};
inline constexpr TextKey kRsmSegmentFormat{"rsm.config.segment.format"};
inline constexpr TextKey kRsmAccessKeyId{"rsm.config.storage.aws.access.key.id"};
inline constexpr FlagKey kRsmCertificateCheck{"rsm.config.storage.aws.certificate.check.enabled"};
inline constexpr TextKey kRsmCredentialsFile{"rsm.config.storage.aws.credentials.file"};
inline constexpr TextKey kRsmCredentialsProvider{
    "rsm.config.storage.aws.credentials.provider.class"};
inline constexpr TextKey kRsmSecretAccessKey{"rsm.config.storage.aws.secret.access.key"};
inline constexpr TextKey kRsmSessionToken{"rsm.config.storage.aws.session.token"};
inline constexpr TextKey kRsmBackendClass{"rsm.config.storage.backend.class"};
inline constexpr TextKey kRsmRoot{"rsm.config.storage.root"};
inline constexpr TextKey kRsmBucket{"rsm.config.storage.s3.bucket.name"};
inline constexpr TextKey kRsmEndpoint{"rsm.config.storage.s3.endpoint.url"};
inline constexpr FlagKey kRsmPathStyle{"rsm.config.storage.s3.path.style.access.enabled"};
inline constexpr TextKey kRsmRegion{"rsm.config.storage.s3.region"};
inline constexpr TextKey kRsmStorageClass{"rsm.config.storage.s3.storage.class"};

}  // namespace ottla::setting
