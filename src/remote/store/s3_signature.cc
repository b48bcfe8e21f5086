// SPDX-License-Identifier: Apache-2.0
#include "remote/store/s3_signature.h"

#include <cctype>

#include <fmt/format.h>

#include <array>
#include <chrono>

#include "base/uri.h"
#include "security/crypto.h"

namespace ottla::remote {

namespace {

std::string lower_hex(std::string_view bytes) {
    std::string text;
    for (const char c : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(c));
    return text;
}

std::string sha256_hex(std::string_view bytes) {
    return lower_hex(security::digest(security::Hash::sha256, bytes));
}

std::string amz_date(WallTime now) {
    const std::chrono::sys_seconds time{std::chrono::seconds(now.value() / 1000)};
    const auto day = std::chrono::floor<std::chrono::days>(time);
    const std::chrono::year_month_day date{day};
    const std::chrono::hh_mm_ss clock{time - day};
    return fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}Z", int{date.year()}, unsigned{date.month()},
                       unsigned{date.day()}, clock.hours().count(), clock.minutes().count(),
                       clock.seconds().count());
}

}  // namespace

std::string canonical_query(const std::map<std::string, std::string>& parameters) {
    std::string query;
    for (const auto& [name, value] : parameters)
        query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, uri_encoded(value));
    return query;
}

void sign_s3_request(HttpRequest& request,
                     const AwsCredentials& credentials,
                     const std::string& region,
                     WallTime now) {
    const std::string_view url = std::string_view(request.url).substr(request.url.find("://") + 3);
    const size_t path = url.find('/');
    const size_t query = url.find('?');
    const std::string time = amz_date(now);
    auto& headers = request.headers;
    headers["host"] = url.substr(0, path);
    headers["x-amz-date"] = time;
    if (!credentials.session_token.empty())
        headers["x-amz-security-token"] = credentials.session_token;
    std::string& payload = headers["x-amz-content-sha256"];
    if (payload.empty()) payload = sha256_hex(request.body.text());

    std::string names;
    std::string lines;
    for (const auto& [name, value] : headers) {
        names += (names.empty() ? "" : ";") + name;
        lines += fmt::format("{}:{}\n", name, value);
    }
    const std::string canonical = fmt::format(
        "{}\n{}\n{}\n{}\n{}\n{}", request.method, url.substr(path, query - path),
        query == std::string_view::npos ? "" : url.substr(query + 1), lines, names, payload);
    const std::string date = time.substr(0, 8);
    const std::string scope = fmt::format("{}/{}/s3/aws4_request", date, region);
    const std::string to_sign =
        fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(canonical));
    std::string signature = "AWS4" + credentials.secret_key;
    for (const std::string_view step :
         std::array<std::string_view, 5>{date, region, "s3", "aws4_request", to_sign})
        signature = security::hmac(security::Hash::sha256, signature, step);
    headers["authorization"] =
        fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                    credentials.access_key, scope, names, lower_hex(signature));
}

}  // namespace ottla::remote
