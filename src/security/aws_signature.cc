// SPDX-License-Identifier: Apache-2.0
#include "security/aws_signature.h"

#include <fmt/format.h>

#include <array>
#include <chrono>

#include "base/uri.h"
#include "security/crypto.h"

namespace ottla::security {
namespace {

std::string lower_hex(std::string_view bytes) {
    std::string text;
    for (const char c : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(c));
    return text;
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

std::string sha256_hex(std::string_view bytes) { return lower_hex(digest(Hash::sha256, bytes)); }

std::string canonical_query(const std::map<std::string, std::string>& parameters) {
    std::string query;
    for (const auto& [name, value] : parameters)
        query += fmt::format("{}{}={}", query.empty() ? "" : "&", name, uri_encoded(value));
    return query;
}

AwsSigner::AwsSigner(std::string region, std::string service, WallTime now)
    : region_(std::move(region)), service_(std::move(service)), time_(amz_date(now)) {}

std::string AwsSigner::scope() const {
    return fmt::format("{}/{}/{}/aws4_request", time_.substr(0, 8), region_, service_);
}

std::string AwsSigner::sign(std::string_view secret_key, std::string_view canonical_request) const {
    const std::string date = time_.substr(0, 8);
    const std::string to_sign =
        fmt::format("{}\n{}\n{}\n{}", kAwsAlgorithm, time_, scope(), sha256_hex(canonical_request));
    std::string signature = "AWS4" + std::string(secret_key);
    for (const std::string_view step :
         std::array<std::string_view, 5>{date, region_, service_, "aws4_request", to_sign})
        signature = hmac(Hash::sha256, signature, step);
    return lower_hex(signature);
}

}  // namespace ottla::security
