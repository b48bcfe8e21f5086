// SPDX-License-Identifier: Apache-2.0
// What S3's responses mean. Of an error only the code and the message are quoted, without the credentials that it may repeat.
#pragma once

#include <string>
#include <string_view>

#include "base/http_client.h"
#include "ottla/object_store.h"
#include "remote/store/store_config.h"

namespace ottla::remote {

struct S3Error {
    Error error;
    std::string region{};  ///< where the bucket is, if the request went to another region
    bool is_of_credentials = false;
};

/// For a status of 300 or more. `region` and `credentials` are those of the request.
S3Error classify_s3_error(const HttpResponse& response,
                          std::string_view region,
                          const AwsCredentials& credentials = {});
/// "HTTP 403 AccessDenied"
std::string status_and_code(const HttpResponse& response);
/// ListObjectsV2. The keys lose `prefix`.
Result<ObjectPage> parse_object_list(std::string_view xml, std::string_view prefix);
/// DeleteObjects reports failed keys with status 200.
Status check_delete_result(std::string_view xml);
/// The bytes of `range`, if the response has exactly those.
Result<Buffer> range_of(HttpResponse response, ObjectRange range);

}  // namespace ottla::remote
