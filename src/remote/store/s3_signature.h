// SPDX-License-Identifier: Apache-2.0
// AWS Signature Version 4. libcurl's own signer does not canonicalize a query before its version 8.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/http_client.h"
#include "remote/store/store_config.h"
#include "security/aws_signature.h"

namespace ottla::remote {

using security::canonical_query;

/// Adds the headers of the signature. The URL has an encoded path and a canonical query, and header names are in lower
/// case. Without an `x-amz-content-sha256` header, it hashes the body.
void sign_s3_request(HttpRequest& request,
                     const AwsCredentials& credentials,
                     const std::string& region,
                     WallTime now,
                     const std::string& service = "s3");

}  // namespace ottla::remote
