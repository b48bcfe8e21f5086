// SPDX-License-Identifier: Apache-2.0
#include "io/http_fetch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "io/curl_handle.h"

namespace ottla::io {

namespace {

constexpr size_t kMaxBodyBytes = 1024UZ * 1024;
constexpr int kMaxRedirects = 5;

std::unexpected<Error> failure(std::string why) {
    return fail(ErrorCode::network_exception, std::move(why));
}

struct Response {
    long status = 0;
    std::string body;
    std::string location;
    curl_off_t retry_after = 0;
};

size_t take_bytes(char* bytes, size_t /*one*/, size_t size, void* into) {
    std::string& body = *static_cast<std::string*>(into);
    if (body.size() + size > kMaxBodyBytes) return 0;
    body.append(bytes, size);
    return size;
}

int check_abandoned(void* flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<const std::atomic<bool>*>(flag)->load() ? 1 : 0;
}

Result<Response> fetch_once(const Curl& curl,
                            CurlHandle& handle,
                            Duration timeout,
                            const std::atomic<bool>& is_abandoned) {
    Response response;
    const long milliseconds = std::chrono::ceil<std::chrono::milliseconds>(timeout).count();
    handle.set(CURLOPT_TIMEOUT_MS, std::max(milliseconds, 1L));
    handle.set(CURLOPT_ACCEPT_ENCODING, "");
    handle.add_header("Accept: application/json, application/jwk-set+json, */*;q=0.1");
    handle.set(CURLOPT_WRITEFUNCTION, &take_bytes);
    handle.set(CURLOPT_WRITEDATA, &response.body);
    handle.set(CURLOPT_NOPROGRESS, 0L);
    handle.set(CURLOPT_XFERINFOFUNCTION, &check_abandoned);
    handle.set(CURLOPT_XFERINFODATA, &is_abandoned);
    TRY_STATUS(handle.check_options());
    const CURLcode code = curl.easy_perform(handle.get());
    if (code == CURLE_WRITE_ERROR) return failure("the response is larger than 1 MiB");
    if (code != CURLE_OK) return failure(handle.error_text(code));
    const char* location = nullptr;
    curl.easy_getinfo(handle.get(), CURLINFO_REDIRECT_URL, &location);
    if (location != nullptr) response.location = location;
    response.status = handle.status();
    curl.easy_getinfo(handle.get(), CURLINFO_RETRY_AFTER, &response.retry_after);
    return response;
}

}  // namespace

Result<std::string> http_fetch(WebRequest request,
                               const WebDefaults& defaults,
                               Duration timeout,
                               const std::atomic<bool>& is_abandoned) {
    const Result<Curl>& curl = curl_library();
    if (!curl) return std::unexpected(curl.error());
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    bool was_https = false;
    for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
        TRY(const WebAddress address, parse_web_address(*curl, request.url));
        if (std::exchange(was_https, address.is_https) && !address.is_https) {
            return failure("a redirect from https to http is not followed");
        }
        if (address.is_https && request.trusted.empty() && defaults.read_trusted) {
            TRY(request.trusted, defaults.read_trusted());
        }
        CurlHandle handle(*curl, request.url);
        if (request.form) {
            handle.add_header("Authorization: " + request.form->authorization);
            if (!request.form->body.empty())
                handle.set(CURLOPT_POSTFIELDS, request.form->body.c_str());
        }
        for (const std::string& line : request.headers) handle.add_header(line);
        const std::string proxy = "http://" + request.proxy;
        handle.set_proxy(address,
                         request.proxy.empty() ? defaults : WebDefaults{proxy, proxy, {}, {}});
        if (address.is_https) handle.set_tls(request);
        TRY(Response response,
            fetch_once(*curl, handle, deadline - std::chrono::steady_clock::now(), is_abandoned));
        if (response.status == 200) return std::move(response.body);
        if (response.location.empty() || request.form || !request.headers.empty()) {
            const std::string delay = response.retry_after > 0
                                          ? fmt::format("{}{}", kRetryAfter, response.retry_after)
                                          : "";
            return failure(
                fmt::format("the server returned HTTP status {}{}", response.status, delay));
        }
        request.url = std::move(response.location);
    }
    return failure(fmt::format("more than {} redirects", kMaxRedirects));
}

}  // namespace ottla::io
