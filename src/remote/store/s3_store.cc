// SPDX-License-Identifier: Apache-2.0
#include "remote/store/s3_store.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "base/recent.h"
#include "base/uri.h"
#include "ottla/fan_out.h"
#include "ottla/workers.h"
#include "remote/store/credential_chain.h"
#include "remote/store/s3_responses.h"
#include "remote/store/s3_signature.h"
#include "remote/store/xml.h"
#include "security/md5.h"

namespace ottla::remote {

namespace {

constexpr size_t kMaxXmlResponseBytes = 4U << 20U;
/// More than this is hashed or parsed on a worker thread.
constexpr size_t kMaxInlineBytes = 16U << 10U;
constexpr size_t kParallelDeletes = 8;

class S3Store final : public ObjectStore {
public:
    S3Store(Runtime& runtime,
            FileSystem& files,
            std::unique_ptr<HttpClient> http,
            const StoreConfig& config)
        : runtime_(runtime),
          http_(std::move(http)),
          config_(*config.s3),
          prefix_(config.prefix),
          region_(config_.region.empty() ? "us-east-1" : config_.region),
          credentials_(runtime, files, *http_, config_) {}

    Task<Status> put(std::string key, ObjectBody& body, Instant deadline) override {
        HttpRequest request = request_for("PUT", key);
        const Instant began = runtime_.now();
        std::string checksum = std::exchange(throttled_checksums_[key], {});
        if (checksum.empty()) {
            CO_TRY(checksum, co_await read_checksum(body, request.body));
        }
        if (deadline != kNever) deadline = deadline + (runtime_.now() - began);
        const bool is_streamed = request.body.size() != body.size();
        if (is_streamed) request.stream = &body;
        add_checksum(request, checksum);
        request.headers["content-type"] = "application/octet-stream";
        request.headers["x-amz-content-sha256"] = "UNSIGNED-PAYLOAD";
        // Cheaper classes charge a minimum size and lifetime, which only the records reach.
        if (key.ends_with(".log") && config_.storage_class != "STANDARD")
            request.headers["x-amz-storage-class"] = config_.storage_class;
        const Result<HttpResponse> response = co_await send(std::move(request), deadline);
        if (!response) {
            if (is_streamed && response.error().code == ErrorCode::throttling_quota_exceeded)
                throttled_checksums_[key] = std::move(checksum);
            co_return std::unexpected(response.error());
        }
        // Local segments are deleted on the strength of this response, and a proxy's page may have status 200.
        if (!response->headers.contains("etag"))
            co_return fail(ErrorCode::io_error,
                           "the response to an upload has no ETag, so it is not from S3");
        co_return Status();
    }

    Task<Result<Buffer>> get(std::string key, ObjectRange range, Instant deadline) override {
        HttpRequest request = request_for("GET", key);
        request.headers["range"] =
            fmt::format("bytes={}-{}", range.position, range.position + range.max_bytes - 1);
        request.max_response_bytes = range.max_bytes;
        CO_TRY(HttpResponse response, co_await send(std::move(request), deadline));
        co_return range_of(std::move(response), range);
    }

    Task<Result<ObjectPage>> list(std::string folder, std::string page, Instant deadline) override {
        std::map<std::string, std::string> query{{"list-type", "2"}, {"prefix", prefix_ + folder}};
        if (!page.empty()) query["continuation-token"] = page;
        HttpRequest request = request_for("GET", "/");
        request.url += '?' + canonical_query(query);
        CO_TRY(const HttpResponse response, co_await send(std::move(request), deadline));
        auto parse = [&] { return parse_object_list(response.body.text(), prefix_); };
        co_return co_await run_on_worker(runtime_, parse, response.body.size() > kMaxInlineBytes);
    }

    Task<Status> remove(std::vector<std::string> keys, Instant deadline) override {
        if (keys.empty()) co_return Status();
        const Instant began = runtime_.now();
        if (began >= deletes_singly_until_) {
            const Status removed = co_await remove_together(keys, deadline);
            if (removed || (removed.error().code != ErrorCode::invalid_config &&
                            removed.error().code != ErrorCode::not_found))
                co_return removed;
        }
        // Stores without DeleteObjects reject it in many ways.
        auto remove_next = [&](size_t i) {
            return remove_one(keys[i],
                              deadline == kNever ? kNever : deadline + (runtime_.now() - began));
        };
        CO_TRY_STATUS(co_await fan_out(runtime_, keys.size(), kParallelDeletes, remove_next));
        if (began >= deletes_singly_until_) deletes_singly_until_ = began + std::chrono::hours(1);
        co_return Status();
    }

    void close() override {
        is_closed_ = true;
        http_->close();
    }

private:
    /// A body of one piece is left in `whole`.
    Task<Result<std::string>> read_checksum(ObjectBody& body, Buffer& whole) {
        security::Md5 md5;
        for (uint64_t position = 0; position < body.size();) {
            if (is_closed_) co_return fail(ErrorCode::cancelled);
            CO_TRY(const Buffer piece, co_await body.read(position));
            auto hash = [&] {
                md5.update(piece.text());
                return piece.size();
            };
            position += co_await run_on_worker(runtime_, hash, piece.size() > kMaxInlineBytes);
            if (piece.size() == body.size()) whole = piece;
        }
        co_return md5.finish();
    }

    Task<Status> remove_one(std::string key, Instant deadline) {
        const auto response = co_await send(request_for("DELETE", key), deadline);
        if (response || response.error().code == ErrorCode::not_found) co_return Status();
        co_return std::unexpected(response.error());
    }

    Task<Status> remove_together(const std::vector<std::string>& keys, Instant deadline) {
        std::string xml = "<Delete><Quiet>true</Quiet>";
        for (const std::string& key : keys)
            xml += fmt::format("<Object><Key>{}</Key></Object>", xml_escaped(full_key(key)));
        xml += "</Delete>";
        HttpRequest request = request_for("POST", "/");
        request.url += "?delete=";
        request.body = Buffer::copy_of(xml);
        request.headers["content-type"] = "application/xml";
        security::Md5 md5;
        md5.update(xml);
        add_checksum(request, md5.finish());
        CO_TRY(const HttpResponse response, co_await send(std::move(request), deadline));
        co_return check_delete_result(response.body.text());
    }

    static void add_checksum(HttpRequest& request, const std::string& md5) {
        if (!md5.empty()) request.headers["content-md5"] = to_base64(md5);
    }

    [[nodiscard]] std::string full_key(const std::string& key) const {
        return key.starts_with('/') ? key.substr(1) : prefix_ + key;
    }

    /// Its URL is relative to the bucket's.
    [[nodiscard]] HttpRequest request_for(std::string method, const std::string& key) const {
        HttpRequest request;
        request.method = std::move(method);
        if (key != "/" || !config_.is_path_style)
            request.url = '/' + uri_encoded(full_key(key), "/");
        request.max_response_bytes = kMaxXmlResponseBytes;
        request.limits_only_stalls = true;
        request.verifies_certificate = config_.verifies_certificate;
        return request;
    }

    [[nodiscard]] std::string bucket_url() const {
        std::string url = config_.endpoint.empty() ? aws_endpoint("s3", region_) : config_.endpoint;
        if (config_.is_path_style) return url + '/' + config_.bucket;
        return url.insert(url.find("://") + 3, config_.bucket + '.');
    }

    Task<Result<HttpResponse>> send(HttpRequest request, Instant deadline) {
        const std::string region = region_;
        auto response = co_await send_once(request, deadline);
        if (!response && region != region_) response = co_await send_once(request, deadline);
        if (!response) {
            const std::string path = request.url.substr(0, request.url.find('?'));
            response.error().detail = fmt::format("{} {}{}: {}", request.method, bucket_url(), path,
                                                  response.error().detail);
        }
        co_return response;
    }

    Task<Result<HttpResponse>> send_once(HttpRequest request, Instant deadline) {
        if (is_closed_) co_return fail(ErrorCode::cancelled);
        CO_TRY(const AwsCredentials keys, co_await credentials_.get(deadline));
        const std::string region = region_;
        const bool has_range = request.headers.contains("range");
        request.url.insert(0, bucket_url());
        sign_s3_request(request, keys, region, runtime_.wall_time());
        CO_TRY(HttpResponse response, co_await http_->send(std::move(request), deadline));
        if (response.status / 100 == 2 || (has_range && response.status == 416)) co_return response;
        S3Error failure = classify_s3_error(response, region, keys);
        if (config_.region.empty() && !failure.region.empty()) region_ = failure.region;
        if (failure.is_of_credentials) {
            credentials_.expire();
            failure.error.detail +=
                fmt::format("; the credentials are from {}", credentials_.source_name());
        }
        co_return std::unexpected(std::move(failure.error));
    }

    Runtime& runtime_;
    const std::unique_ptr<HttpClient> http_;
    const S3Config config_;
    const std::string prefix_;
    std::string region_;
    CredentialChain credentials_;
    /// By key, so that the retry of an upload does not read its body twice again.
    Recent<std::string, std::string> throttled_checksums_{1024};
    Instant deletes_singly_until_;
    bool is_closed_ = false;
};

}  // namespace

std::unique_ptr<ObjectStore> make_s3_store(Runtime& runtime,
                                           FileSystem& files,
                                           std::unique_ptr<HttpClient> http,
                                           const StoreConfig& config) {
    return std::make_unique<S3Store>(runtime, files, std::move(http), config);
}

}  // namespace ottla::remote
