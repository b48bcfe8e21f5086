// SPDX-License-Identifier: Apache-2.0
// libcurl, loaded at its first use, and a handle with the process's rules for proxies and certificates.
// Errors are network_exception.
#pragma once

#include <curl/curl.h>

#include <array>
#include <memory>
#include <string>

#include "base/web_request.h"
#include "io/http_fetch.h"
#include "ottla/result.h"

namespace ottla::io {

struct Curl {
    decltype(&curl_global_init) global_init;
    decltype(&curl_easy_init) easy_init;
    decltype(&curl_easy_setopt) easy_setopt;
    decltype(&curl_easy_perform) easy_perform;
    decltype(&curl_easy_getinfo) easy_getinfo;
    decltype(&curl_easy_strerror) easy_strerror;
    decltype(&curl_easy_cleanup) easy_cleanup;
    decltype(&curl_slist_append) slist_append;
    decltype(&curl_slist_free_all) slist_free_all;
    decltype(&curl_url) url;
    decltype(&curl_url_set) url_set;
    decltype(&curl_url_get) url_get;
    decltype(&curl_url_cleanup) url_cleanup;
    decltype(&curl_free) free;
    decltype(&curl_easy_pause) easy_pause;
    decltype(&curl_multi_init) multi_init;
    decltype(&curl_multi_setopt) multi_setopt;
    decltype(&curl_multi_add_handle) multi_add_handle;
    decltype(&curl_multi_remove_handle) multi_remove_handle;
    decltype(&curl_multi_perform) multi_perform;
    decltype(&curl_multi_poll) multi_poll;
    decltype(&curl_multi_wakeup) multi_wakeup;
    decltype(&curl_multi_info_read) multi_info_read;
    decltype(&curl_multi_cleanup) multi_cleanup;
};

const Result<Curl>& curl_library();

struct WebAddress {
    bool is_https = false;
    std::string host;
};
Result<WebAddress> parse_web_address(const Curl& curl, const std::string& url);

class CurlHandle {
public:
    CurlHandle(const Curl& curl, const std::string& url);

    template <class T>
    void set(CURLoption option, T value) {
        if (curl_.easy_setopt(handle_.get(), option, value) != CURLE_OK) is_configured_ = false;
    }
    void add_header(const std::string& line);
    void set_proxy(const WebAddress& address, const WebDefaults& defaults);
    /// Uses only the request's certificates and key.
    void set_tls(const WebRequest& request);
    /// Fails if libcurl has refused an option.
    [[nodiscard]] Status check_options() const;

    [[nodiscard]] CURL* get() const { return handle_.get(); }
    [[nodiscard]] long status() const;
    [[nodiscard]] std::string error_text(CURLcode code) const;

private:
    void set_pem(CURLoption option, std::string pem);

    const Curl& curl_;
    std::array<char, CURL_ERROR_SIZE> why_{};
    const std::unique_ptr<CURL, decltype(Curl::easy_cleanup)> handle_;
    std::unique_ptr<curl_slist, decltype(Curl::slist_free_all)> headers_;
    bool is_configured_ = true;
};

}  // namespace ottla::io
