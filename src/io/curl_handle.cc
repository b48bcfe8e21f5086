// SPDX-License-Identifier: Apache-2.0
#include "io/curl_handle.h"

#include <dlfcn.h>
#include <fnmatch.h>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/version.h"

namespace ottla::io {

namespace {

Result<Curl> load_curl() {
    void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (library == nullptr) {
        return fail(ErrorCode::network_exception,
                    fmt::format("libcurl is not installed (Debian: libcurl4): {}", ::dlerror()));
    }
    bool is_complete = true;
    const auto find = [&]<class Function>(Function& function, const char* name) {
        function = reinterpret_cast<Function>(::dlsym(library, name));
        is_complete = is_complete && function != nullptr;
    };
    Curl curl{};
    find(curl.global_init, "curl_global_init");
    find(curl.easy_init, "curl_easy_init");
    find(curl.easy_setopt, "curl_easy_setopt");
    find(curl.easy_perform, "curl_easy_perform");
    find(curl.easy_getinfo, "curl_easy_getinfo");
    find(curl.easy_strerror, "curl_easy_strerror");
    find(curl.easy_cleanup, "curl_easy_cleanup");
    find(curl.slist_append, "curl_slist_append");
    find(curl.slist_free_all, "curl_slist_free_all");
    find(curl.url, "curl_url");
    find(curl.url_set, "curl_url_set");
    find(curl.url_get, "curl_url_get");
    find(curl.url_cleanup, "curl_url_cleanup");
    find(curl.free, "curl_free");
    find(curl.easy_pause, "curl_easy_pause");
    find(curl.multi_init, "curl_multi_init");
    find(curl.multi_setopt, "curl_multi_setopt");
    find(curl.multi_add_handle, "curl_multi_add_handle");
    find(curl.multi_remove_handle, "curl_multi_remove_handle");
    find(curl.multi_perform, "curl_multi_perform");
    find(curl.multi_poll, "curl_multi_poll");
    find(curl.multi_wakeup, "curl_multi_wakeup");
    find(curl.multi_info_read, "curl_multi_info_read");
    find(curl.multi_cleanup, "curl_multi_cleanup");
    if (!is_complete || curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return fail(ErrorCode::network_exception,
                    "the installed libcurl cannot be used; 7.87 or newer is needed");
    }
    return curl;
}

/// libcurl's errors name a proxy's address without saying that it is one.
std::string proxy_hint() {
    for (const char* const name :
         {"https_proxy", "HTTPS_PROXY", "http_proxy", "all_proxy", "ALL_PROXY"}) {
        const char* const value = std::getenv(name);
        if (value != nullptr && *value != '\0')
            return fmt::format(" ({} is set; no_proxy exempts a host from it)", name);
    }
    return "";
}

}  // namespace

const Result<Curl>& curl_library() {
    static const Result<Curl> curl = load_curl();
    return curl;
}

Result<WebAddress> parse_web_address(const Curl& curl, const std::string& url) {
    const std::unique_ptr<CURLU, decltype(curl.url_cleanup)> parsed(curl.url(), curl.url_cleanup);
    const auto part = [&](CURLUPart which) {
        char* text = nullptr;
        std::string copy = curl.url_get(parsed.get(), which, &text, 0) == CURLUE_OK ? text : "";
        curl.free(text);
        return copy;
    };
    const bool is_valid = curl.url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
    const std::string scheme = is_valid ? part(CURLUPART_SCHEME) : "";
    if (scheme != "http" && scheme != "https")
        return fail(ErrorCode::network_exception, "not a valid http or https URL");
    return WebAddress{scheme == "https", part(CURLUPART_HOST)};
}

CurlHandle::CurlHandle(const Curl& curl, const std::string& url)
    : curl_(curl),
      handle_(curl.easy_init(), curl.easy_cleanup),
      headers_(nullptr, curl.slist_free_all) {
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_USERAGENT, fmt::format("ottla/{}", version()).c_str());
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_ERRORBUFFER, why_.data());
    // Where it exists, a DNS lookup that hangs is not waited for after the timeout.
    (void)curl_.easy_setopt(handle_.get(), CURLOPT_QUICK_EXIT, 1L);
}

void CurlHandle::add_header(const std::string& line) {
    headers_.reset(curl_.slist_append(headers_.release(), line.c_str()));
    set(CURLOPT_HTTPHEADER, headers_.get());
}

void CurlHandle::set_proxy(const WebAddress& address, const WebDefaults& defaults) {
    const std::string& proxy = address.is_https ? defaults.https_proxy : defaults.http_proxy;
    if (proxy.empty()) {
        // libcurl takes a proxy from the environment, which could not reach this machine's loopback.
        const std::string& host = address.host;
        if (host == "localhost" || host == "[::1]" || host.starts_with("127."))
            set(CURLOPT_PROXY, "");
        return;
    }
    const bool is_direct = std::ranges::any_of(defaults.direct_hosts, [&](const auto& pattern) {
        return pattern == address.host ||
               ::fnmatch(pattern.c_str(), address.host.c_str(), FNM_CASEFOLD) == 0;
    });
    set(CURLOPT_PROXY, is_direct ? "" : proxy.c_str());
    set(CURLOPT_NOPROXY, "");
}

void CurlHandle::set_tls(const WebRequest& request) {
    const long oldest = request.allows_tls_1_2 ? CURL_SSLVERSION_TLSv1_2 : CURL_SSLVERSION_TLSv1_3;
    const long newest =
        request.allows_tls_1_3 ? CURL_SSLVERSION_MAX_NONE : CURL_SSLVERSION_MAX_TLSv1_2;
    set(CURLOPT_SSLVERSION, oldest | newest);
    if (!request.checks_host) set(CURLOPT_SSL_VERIFYHOST, 0L);
    if (!request.trusted.empty()) {
        set_pem(CURLOPT_CAINFO_BLOB, request.trusted);
        set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
        set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    } else {
        // OpenSSL's variables, which libcurl does not read.
        if (const char* const file = std::getenv("SSL_CERT_FILE")) set(CURLOPT_CAINFO, file);
        if (const char* const folder = std::getenv("SSL_CERT_DIR")) set(CURLOPT_CAPATH, folder);
    }
    if (request.client_key.empty()) return;
    set_pem(CURLOPT_SSLCERT_BLOB, request.client_certificates);
    set_pem(CURLOPT_SSLKEY_BLOB, request.client_key);
}

void CurlHandle::set_pem(CURLoption option, std::string pem) {
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    set(option, &blob);
}

Status CurlHandle::check_options() const {
    if (!is_configured_)
        return fail(ErrorCode::network_exception,
                    "the installed libcurl lacks an option that is needed");
    return {};
}

long CurlHandle::status() const {
    long status = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &status);
    return status;
}

std::string CurlHandle::error_text(CURLcode code) const {
    const std::string why = why_[0] != '\0' ? why_.data() : curl_.easy_strerror(code);
    const bool is_unreachable =
        code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_PROXY;
    return is_unreachable ? why + proxy_hint() : why;
}

}  // namespace ottla::io
