// SPDX-License-Identifier: Apache-2.0
// Broker settings: the store of tiered storage. Those under `rsm.config.` have the names of Aiven's plugin.
#include "base/settings/object_store.h"

#include <span>

#include "base/settings/backup.h"
#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kObjectStoreRows[] = {
    {kOttlaBackupCompactedEnable, boolean, "true", "", kDynamic,
     "Whether compacted topics are copied to the remote store for a restore. Committed offsets are "
     "copied in any case."},
    {kOttlaBackupContinuous, string, kUnset, "all|tiered|off", kDynamic,
     "Which records the backup has besides remote segments and compacted topics: those of all "
     "topics, the ends of tiered topics, or none. The default is `all` in a cluster that Ottla 0.5 "
     "or later has created, and otherwise `tiered`."},
    {kOttlaBackupIntervalMs, int32, kUnset, "1..", kDynamic,
     "How often a restore point gets the new records, committed offsets and remote segments. The "
     "default is remote.log.manager.task.interval.ms, but at most 20 s."},
    {kOttlaBackupKey, password, kUnset, "", kStatic,
     "Encrypts SCRAM credentials and delegation tokens in the remote store. Without it they are "
     "not backed up. Use the same key on all nodes."},
    {kOttlaBackupRetentionMs, int64, "86400000", "0..", kDynamic,
     "How long a restore point stays after a newer one was written, with every object that it "
     "names. The newest whole point never expires."},
    {kOttlaRemoteRetentionPaused, boolean, "false", "", kDynamic,
     "Suspends retention.ms and retention.bytes of tiered and compacted topics, of all others too "
     "with ottla.backup.continuous=all, and the expiry of restore points. A restore sets it if the "
     "backup does not have the topics' retention."},
    {kOttlaRemoteStorage, string, kUnset, "", kStatic,
     "Turns tiered storage on, in `s3://BUCKET/PREFIX` or in a folder that all brokers share. Set "
     "it on every node, including controllers."},
    {kRemoteLogMetadataManagerClassName, string,
     "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager", "",
     kStatic, "Only the default is supported."},
    {kRemoteLogMetadataManagerImplPrefix, string, "rlmm.config.", "", kStatic,
     "Settings with this prefix are read, and reported, as those with the default prefix."},
    {kRemoteLogStorageManagerClassName, string, kUnset, "", kStatic,
     "Only `io.aiven.kafka.tieredstorage.RemoteStorageManager` is supported, and it is built in. "
     "Not needed with ottla.remote.storage."},
    {kRemoteLogStorageManagerImplPrefix, string, "rsm.config.", "", kStatic,
     "Settings with this prefix are read, and reported, as those with the default prefix."},
    {"rsm.config.chunk.size",
     int32,
     kUnset,
     "",
     kStatic,
     {},
     "Segments are stored unchanged, and read by byte ranges."},
    {"rsm.config.compression.enabled", boolean, "false", "", kStatic, {}},
    {"rsm.config.custom.metadata.fields.include", list, "", "", kStatic, {}},
    {kRsmEncryptionEnabled, boolean, "false", "", kStatic,
     "Must be false. Use the bucket's own encryption instead."},
    {"rsm.config.fetch.chunk.cache.class",
     string,
     kUnset,
     "",
     kStatic,
     {},
     "The cache is a part of ottla.memory.bytes."},
    {"rsm.config.fetch.chunk.cache.path",
     string,
     kUnset,
     "",
     kStatic,
     {},
     "The cache is a part of ottla.memory.bytes."},
    {"rsm.config.fetch.chunk.cache.prefetch.max.size",
     string,
     kUnset,
     "",
     kStatic,
     {},
     "The cache is a part of ottla.memory.bytes."},
    {"rsm.config.fetch.chunk.cache.size",
     string,
     kUnset,
     "",
     kStatic,
     {},
     "The cache is a part of ottla.memory.bytes."},
    {kRsmKeyPrefix, string, "", "", kStatic, "The text in front of every object key."},
    {kRsmSegmentFormat, string, "kafka", "", kStatic, "Must be `kafka`: Iceberg is not supported."},
    {kRsmAccessKeyId, password, kUnset, "", kStatic,
     "The access key for S3. Without it, the usual sources of AWS credentials are tried."},
    {kRsmCertificateCheck, boolean, "true", "", kStatic,
     "Whether the S3 endpoint's TLS certificate is verified."},
    {kRsmCredentialsFile, string, kUnset, "", kStatic,
     "A properties file with the access key, the secret key and the session token, under the names "
     "of their settings. It is read again every minute."},
    {kRsmCredentialsProvider, string, kUnset, "", kStatic,
     "Restricts the sources of credentials to that of one standard provider class of the AWS SDK."},
    {kRsmSecretAccessKey, password, kUnset, "", kStatic, "The secret key for S3."},
    {kRsmSessionToken, password, kUnset, "", kStatic,
     "The session token of a temporary access key."},
    {kRsmBackendClass, string, kUnset, "", kStatic,
     "Aiven's class S3Storage or FileSystemStorage. Not needed with ottla.remote.storage."},
    {"rsm.config.storage.overwrite.enabled",
     boolean,
     "false",
     "",
     kStatic,
     {},
     "No key is written twice."},
    {kRsmRoot, string, kUnset, "", kStatic, "The folder of FileSystemStorage."},
    {kRsmBucket, string, kUnset, "", kStatic, "The bucket of S3Storage."},
    {kRsmEndpoint, string, kUnset, "", kStatic,
     "The URL of an S3-compatible server. The default is AWS_ENDPOINT_URL_S3, then "
     "AWS_ENDPOINT_URL, then AWS."},
    {"rsm.config.storage.s3.multipart.upload.part.size",
     int32,
     kUnset,
     "",
     kStatic,
     {},
     "A segment is uploaded in one request."},
    {kRsmPathStyle, boolean, kUnset, "", kStatic,
     "Whether the bucket is named in the path instead of the host name. The default is true with "
     "an endpoint URL."},
    {kRsmRegion, string, kUnset, "", kStatic,
     "The bucket's region. The default is AWS_REGION, then AWS_DEFAULT_REGION, then what the "
     "server reports."},
    {kRsmStorageClass, string, "STANDARD", "", kStatic,
     "The storage class of the segments' records. It must allow immediate reads."},
    {"rsm.config.upload.rate.limit.bytes.per.second", int64, kUnset, "", kStatic, {}},
};

}  // namespace

std::span<const Setting> object_store_rows() { return kObjectStoreRows; }

}  // namespace ottla::setting
