// SPDX-License-Identifier: Apache-2.0
// The ObjectStore of an S3 bucket, for one shard. An object is one PUT with Content-MD5, so no multipart upload can be
// left behind.
#pragma once

#include <memory>

#include "base/http_client.h"
#include "ottla/file.h"
#include "ottla/object_store.h"
#include "ottla/runtime.h"
#include "remote/store/store_config.h"

namespace ottla::remote {

/// `config` has `s3`. This sends no request.
std::unique_ptr<ObjectStore> make_s3_store(Runtime& runtime,
                                           FileSystem& files,
                                           std::unique_ptr<HttpClient> http,
                                           const StoreConfig& config);

}  // namespace ottla::remote
