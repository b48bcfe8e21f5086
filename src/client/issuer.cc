// SPDX-License-Identifier: Apache-2.0
#include "client/issuer.h"

#include <fmt/format.h>

#include "security/bearer_login.h"
#include "security/key_store.h"

namespace ottla::client {

namespace {

using Options = std::map<std::string, std::string>;

std::string option(const Options& options, const std::string& name) {
    const auto found = options.find(name);
    return found == options.end() ? std::string() : found->second;
}

Task<Result<std::string>> read_file(FileSystem& files, std::string path) {
    constexpr uint64_t kMaxBytes = 4ULL * 1024 * 1024;
    CO_TRY(const auto file, co_await files.open(std::move(path), OpenOptions()));
    const uint64_t size = file->opened_size();
    if (size > kMaxBytes) co_return fail(ErrorCode::malformed, "the file is larger than 4 MiB");
    if (size == 0) co_return std::string();
    const BlockRef block = make_block(size);
    CO_TRY(const size_t count, co_await file->read(0, size, block));
    co_return std::string(Buffer(block, 0, count).text());
}

std::unexpected<Error> bad_option(std::string_view name, const Error& why) {
    return fail(ErrorCode::invalid_config,
                fmt::format("{} of the login module: {}", name, why.detail));
}

/// The file at `path`, if there is one, or else `pem`.
Task<Result<std::string>> read_store(FileSystem& files, std::string path, std::string pem) {
    if (path.empty()) co_return pem;
    co_return co_await read_file(files, std::move(path));
}

Task<Status> add_trust_store(FileSystem& files, Options options, WebRequest& request) {
    const std::string path = option(options, "ssl.truststore.location");
    const std::string pem = option(options, "ssl.truststore.certificates");
    if (path.empty() && pem.empty()) co_return Status();
    const Result<std::string> store = co_await read_store(files, path, pem);
    const Result<std::string> trusted =
        store ? security::read_trusted(*store, option(options, "ssl.truststore.password")) : store;
    if (!trusted) co_return bad_option("the trust store", trusted.error());
    request.trusted = *trusted;
    co_return Status();
}

Task<Status> add_key_store(FileSystem& files, Options options, WebRequest& request) {
    const std::string path = option(options, "ssl.keystore.location");
    const std::string key = option(options, "ssl.keystore.key");
    if (path.empty() && key.empty()) co_return Status();
    const std::string pem = key + "\n" + option(options, "ssl.keystore.certificate.chain");
    const Result<std::string> store = co_await read_store(files, path, pem);
    if (!store) co_return bad_option("the key store", store.error());
    const Result<security::OwnKey> own = security::read_own_key(
        *store, {option(options, "ssl.keystore.password"), option(options, "ssl.key.password")});
    if (!own) co_return bad_option("the key store", own.error());
    request.client_certificates = own->certificates;
    request.client_key = own->key;
    co_return Status();
}

}  // namespace

Task<Result<std::string>> call_issuer(Ports ports,
                                      ExternalAuth* external,
                                      IssuerRequest request,
                                      Instant deadline) {
    const security::UrlScheme scheme = security::scheme_of(request.url);
    if (scheme == security::UrlScheme::file) {
        co_return co_await read_file(ports.files, security::path_of_file_url(request.url));
    }
    if (external == nullptr) {
        co_return fail(ErrorCode::invalid_config, "this process has no HTTP client");
    }
    WebRequest web{.url = request.url, .form = request.form};
    Status stores = co_await add_trust_store(ports.files, request.tls_options, web);
    if (stores) stores = co_await add_key_store(ports.files, request.tls_options, web);
    // An http URL needs them only if it redirects to https.
    if (scheme == security::UrlScheme::https) CO_TRY_STATUS(stores);
    auto fetching = external->fetch(ports.runtime.shard(), std::move(web), deadline, request.stop);
    co_return co_await std::move(fetching);
}

}  // namespace ottla::client
