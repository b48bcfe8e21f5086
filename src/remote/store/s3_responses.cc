// SPDX-License-Identifier: Apache-2.0
#include "remote/store/s3_responses.h"

#include <fmt/format.h>

#include <cstdint>
#include <utility>

#include "base/iso_time.h"
#include "base/numbers.h"
#include "base/printable.h"
#include "remote/store/xml.h"

namespace ottla::remote {

namespace {

struct KnownS3Error {
    std::string_view code;
    ErrorCode ours;
    std::string_view meaning;
    bool is_of_credentials = false;
};
constexpr KnownS3Error kKnownS3Errors[] = {
    {"NoSuchKey", ErrorCode::not_found, "the object does not exist"},
    {"NoSuchBucket", ErrorCode::invalid_config, "the bucket does not exist"},
    {"InvalidBucketName", ErrorCode::invalid_config, "the bucket's name is invalid"},
    {"InvalidAccessKeyId", ErrorCode::invalid_config, "the access key is unknown", true},
    {"SignatureDoesNotMatch", ErrorCode::invalid_config, "the secret key is wrong", true},
    {"ExpiredToken", ErrorCode::invalid_config, "the session token has expired", true},
    {"InvalidToken", ErrorCode::invalid_config, "the session token is invalid", true},
    {"AccessDenied", ErrorCode::invalid_config, "the credentials lack the permission", true},
    {"RequestTimeTooSkewed", ErrorCode::invalid_config,
     "this node's clock differs too much from the store's"},
    {"AuthorizationHeaderMalformed", ErrorCode::invalid_config,
     "the region is wrong, or the access key is malformed"},
    {"PermanentRedirect", ErrorCode::invalid_config, "the bucket is in another region"},
    {"InvalidObjectState", ErrorCode::invalid_config,
     "the object was moved to an archive storage class"},
    {"SlowDown", ErrorCode::throttling_quota_exceeded, "the store is throttling requests"},
    {"RequestTimeout", ErrorCode::request_timed_out, "the upload was too slow"},
    {"BadDigest", ErrorCode::io_error, "the upload was corrupted on its way"},
    {"IncompleteBody", ErrorCode::io_error, "the upload was cut off"},
};
constexpr size_t kMaxErrorCodeLength = 48;

XmlElement error_document(const HttpResponse& response) {
    return parse_xml(response.body.text()).value_or(XmlElement());
}

/// It names the missing permission, which may be one of KMS.
std::string message_of(const XmlElement& error, const AwsCredentials& credentials) {
    constexpr size_t kMaxLength = 600;
    constexpr std::string_view kHidden = "[hidden]";
    std::string text = error.find("Message");
    for (const std::string& secret :
         {credentials.session_token, credentials.secret_key, credentials.access_key}) {
        if (secret.empty()) continue;
        for (size_t at = text.find(secret); at != std::string::npos;
             at = text.find(secret, at + kHidden.size()))
            text.replace(at, secret.size(), kHidden);
    }
    return text.empty() ? text : ": " + printable(text, kMaxLength);
}

}  // namespace

std::string status_and_code(const HttpResponse& response) {
    const std::string code = printable(error_document(response).find("Code"), kMaxErrorCodeLength);
    return fmt::format("HTTP {}{}{}", response.status, code.empty() ? "" : " ", code);
}

S3Error classify_s3_error(const HttpResponse& response,
                          std::string_view region,
                          const AwsCredentials& credentials) {
    const XmlElement document = error_document(response);
    const auto error = [&](ErrorCode code, std::string_view meaning) {
        return Error{code, fmt::format("{} ({}{})", meaning, status_and_code(response),
                                       message_of(document, credentials))};
    };
    const int status = response.status;
    const auto header = response.headers.find("x-amz-bucket-region");
    const std::string actual =
        header != response.headers.end() ? header->second : document.find("Region");
    if (status <= 400 && is_region_name(actual) && actual != region)
        return {error(ErrorCode::invalid_config,
                      fmt::format("the bucket is in region {}, not in {}", actual, region)),
                actual};
    const std::string code = document.find("Code");
    for (const KnownS3Error& known : kKnownS3Errors) {
        if (known.code == code)
            return {error(known.ours, known.meaning), "", known.is_of_credentials};
    }
    if (status == 429)
        return {error(ErrorCode::throttling_quota_exceeded, "the store is throttling requests")};
    if (status == 501)
        return {error(ErrorCode::invalid_config, "the store does not support this request")};
    if (status >= 500 || status == 408 || status == 409)
        return {error(ErrorCode::io_error, "the store is unavailable")};
    // A 404 without S3's code may come from a proxy, and says nothing about the object.
    return {error(ErrorCode::invalid_config, code.empty() ? "the endpoint does not respond like S3"
                                                          : "the request was rejected")};
}

Result<ObjectPage> parse_object_list(std::string_view xml, std::string_view prefix) {
    TRY(const XmlElement root, parse_xml(xml));
    const auto invalid = [] {
        return fail(ErrorCode::io_error, "the response is not a valid list of objects");
    };
    if (root.name != "ListBucketResult") return invalid();
    ObjectPage page;
    for (const XmlElement& entry : root.children) {
        if (entry.name != "Contents") continue;
        const std::string key = entry.find("Key");
        const auto size = whole_number<uint64_t>(entry.find("Size"));
        const auto modified = parse_date_time(entry.find("LastModified"));
        if (!size || !modified || !key.starts_with(prefix)) return invalid();
        // Web consoles and some servers represent a folder as an empty object.
        if (!key.ends_with('/'))
            page.objects.push_back({key.substr(prefix.size()), *size, *modified});
    }
    if (root.find("IsTruncated") != "true") return page;
    page.next = root.find("NextContinuationToken");
    if (page.next.empty()) return invalid();
    return page;
}

Status check_delete_result(std::string_view xml) {
    TRY(const XmlElement root, parse_xml(xml));
    if (root.name != "DeleteResult")
        return fail(ErrorCode::io_error, "the store failed to delete objects");
    for (const XmlElement& entry : root.children) {
        const std::string code = entry.find("Code");
        if (entry.name != "Error" || code == "NoSuchKey") continue;
        return fail(code == "AccessDenied" ? ErrorCode::invalid_config : ErrorCode::io_error,
                    fmt::format("failed to delete {}: {}", in_quotes(entry.find("Key")),
                                printable(code, kMaxErrorCodeLength)));
    }
    return {};
}

Result<Buffer> range_of(HttpResponse response, ObjectRange range) {
    if (response.status == 416) return Buffer();
    const uint64_t size = response.body.size();
    // Servers may send a whole object that lies within the range.
    if (response.status == 200 && range.position == 0) return std::move(response.body);
    const uint64_t end = range.position + size;
    const std::string expected =
        fmt::format("bytes {}-{}/", range.position, static_cast<int64_t>(end) - 1);
    const std::string& actual = response.headers["content-range"];
    const bool is_exact = size == range.max_bytes ? actual.starts_with(expected)
                                                  : actual == expected + std::to_string(end);
    if (response.status == 206 && is_exact) return std::move(response.body);
    return fail(ErrorCode::io_error, "the store returned other bytes than the requested range");
}

}  // namespace ottla::remote
