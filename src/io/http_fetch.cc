// SPDX-License-Identifier: Apache-2.0
#include "io/http_fetch.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

namespace ottla::io {

namespace {

constexpr size_t kMaxBodyBytes = 1024UZ * 1024;
constexpr int kMaxRedirects = 5;

std::unexpected<Error> failure(std::string why) {
    return fail(ErrorCode::network_exception, std::move(why));
}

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
};

Result<Curl> load_curl() {
    void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    if (library == nullptr) {
        return failure(fmt::format("libcurl is not installed (Debian: libcurl4): {}", ::dlerror()));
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
    if (!is_complete || curl.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        return failure("the installed libcurl cannot be used; 7.87 or newer is needed");
    }
    return curl;
}

struct Address {
    bool is_https = false;
    std::string host;
};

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

Result<Address> parse_address(const Curl& curl, const std::string& url) {
    const std::unique_ptr<CURLU, decltype(curl.url_cleanup)> parsed(curl.url(), curl.url_cleanup);
    const auto part = [&](CURLUPart which) {
        char* text = nullptr;
        std::string copy = curl.url_get(parsed.get(), which, &text, 0) == CURLUE_OK ? text : "";
        curl.free(text);
        return copy;
    };
    const bool is_valid = curl.url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
    const std::string scheme = is_valid ? part(CURLUPART_SCHEME) : "";
    if (scheme != "http" && scheme != "https") return failure("not a valid http or https URL");
    return Address{scheme == "https", part(CURLUPART_HOST)};
}

struct Response {
    long status = 0;
    std::string body;
    std::string location;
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

/// One request and its response.
class Transfer {
public:
    explicit Transfer(const Curl& curl)
        : curl_(curl),
          handle_(curl.easy_init(), curl.easy_cleanup),
          headers_(nullptr, curl.slist_free_all) {}

    void set_request(const WebRequest& request) {
        set(CURLOPT_URL, request.url.c_str());
        set(CURLOPT_USERAGENT, "ottla/" OTTLA_VERSION);
        set(CURLOPT_ACCEPT_ENCODING, "");
        add_header("Accept: application/json, application/jwk-set+json, */*;q=0.1");
        if (request.form) {
            add_header("Authorization: " + request.form->authorization);
            set(CURLOPT_POSTFIELDS, request.form->body.c_str());
        }
        set(CURLOPT_HTTPHEADER, headers_.get());
    }

    void set_proxy(const Address& address, const WebDefaults& defaults) {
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

    void set_tls(const WebRequest& request) {
        set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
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

    Result<Response> perform(Duration timeout, const std::atomic<bool>& is_abandoned) {
        Response response;
        const long milliseconds = std::chrono::ceil<std::chrono::milliseconds>(timeout).count();
        set(CURLOPT_TIMEOUT_MS, std::max(milliseconds, 1L));
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_ERRORBUFFER, why_.data());
        set(CURLOPT_WRITEFUNCTION, &take_bytes);
        set(CURLOPT_WRITEDATA, &response.body);
        set(CURLOPT_NOPROGRESS, 0L);
        set(CURLOPT_XFERINFOFUNCTION, &check_abandoned);
        set(CURLOPT_XFERINFODATA, &is_abandoned);
        if (!is_configured_) return failure("the installed libcurl lacks an option that is needed");
        // Where it exists, a DNS lookup that hangs is not waited for after the timeout.
        (void)curl_.easy_setopt(handle_.get(), CURLOPT_QUICK_EXIT, 1L);
        const CURLcode code = curl_.easy_perform(handle_.get());
        if (code == CURLE_WRITE_ERROR) return failure("the response is larger than 1 MiB");
        if (code != CURLE_OK) {
            const std::string why = why_[0] != '\0' ? why_.data() : curl_.easy_strerror(code);
            const bool is_unreachable =
                code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_PROXY;
            return failure(is_unreachable ? why + proxy_hint() : why);
        }
        const char* location = nullptr;
        curl_.easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &response.status);
        curl_.easy_getinfo(handle_.get(), CURLINFO_REDIRECT_URL, &location);
        if (location != nullptr) response.location = location;
        return response;
    }

private:
    template <class T>
    void set(CURLoption option, T value) {
        if (curl_.easy_setopt(handle_.get(), option, value) != CURLE_OK) is_configured_ = false;
    }
    void set_pem(CURLoption option, std::string pem) {
        curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
        set(option, &blob);
    }
    void add_header(const std::string& line) {
        headers_.reset(curl_.slist_append(headers_.release(), line.c_str()));
    }

    const Curl& curl_;
    std::array<char, CURL_ERROR_SIZE> why_{};
    const std::unique_ptr<CURL, decltype(Curl::easy_cleanup)> handle_;
    std::unique_ptr<curl_slist, decltype(Curl::slist_free_all)> headers_;
    bool is_configured_ = true;
};

}  // namespace

Result<std::string> http_fetch(WebRequest request,
                               const WebDefaults& defaults,
                               Duration timeout,
                               const std::atomic<bool>& is_abandoned) {
    static const Result<Curl> curl = load_curl();
    if (!curl) return std::unexpected(curl.error());
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    bool was_https = false;
    for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
        TRY(const Address address, parse_address(*curl, request.url));
        if (std::exchange(was_https, address.is_https) && !address.is_https) {
            return failure("a redirect from https to http is not followed");
        }
        if (address.is_https && request.trusted.empty() && defaults.read_trusted) {
            TRY(request.trusted, defaults.read_trusted());
        }
        Transfer transfer(*curl);
        transfer.set_request(request);
        transfer.set_proxy(address, defaults);
        if (address.is_https) transfer.set_tls(request);
        TRY(Response response,
            transfer.perform(deadline - std::chrono::steady_clock::now(), is_abandoned));
        if (response.status == 200) return std::move(response.body);
        if (response.location.empty() || request.form) {
            return failure(fmt::format("the server returned HTTP status {}", response.status));
        }
        request.url = std::move(response.location);
    }
    return failure(fmt::format("more than {} redirects", kMaxRedirects));
}

}  // namespace ottla::io
