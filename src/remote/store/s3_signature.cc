// SPDX-License-Identifier: Apache-2.0
#include "remote/store/s3_signature.h"

#include <fmt/format.h>

namespace ottla::remote {

void sign_s3_request(HttpRequest& request,
                     const AwsCredentials& credentials,
                     const std::string& region,
                     WallTime now,
                     const std::string& service) {
    const std::string_view url = std::string_view(request.url).substr(request.url.find("://") + 3);
    const size_t path = url.find('/');
    const size_t query = url.find('?');
    const security::AwsSigner signer(region, service, now);
    auto& headers = request.headers;
    headers["host"] = url.substr(0, path);
    headers["x-amz-date"] = signer.time();
    if (!credentials.session_token.empty())
        headers["x-amz-security-token"] = credentials.session_token;
    std::string& payload = headers["x-amz-content-sha256"];
    if (payload.empty()) payload = security::sha256_hex(request.body.text());

    std::string names;
    std::string lines;
    for (const auto& [name, value] : headers) {
        names += (names.empty() ? "" : ";") + name;
        lines += fmt::format("{}:{}\n", name, value);
    }
    const std::string canonical = fmt::format(
        "{}\n{}\n{}\n{}\n{}\n{}", request.method, url.substr(path, query - path),
        query == std::string_view::npos ? "" : url.substr(query + 1), lines, names, payload);
    headers["authorization"] =
        fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", security::kAwsAlgorithm,
                    credentials.access_key, signer.scope(), names,
                    signer.sign(credentials.secret_key, canonical));
}

}  // namespace ottla::remote
