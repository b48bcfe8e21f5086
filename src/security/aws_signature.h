// SPDX-License-Identifier: Apache-2.0
// The steps of AWS Signature Version 4 that all services share.
// pure
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "ottla/types.h"

namespace ottla::security {

inline constexpr const char* kAwsAlgorithm = "AWS4-HMAC-SHA256";

std::string sha256_hex(std::string_view bytes);
/// "a=1&b=2", in the form that is signed.
std::string canonical_query(const std::map<std::string, std::string>& parameters);

class AwsSigner {
public:
    AwsSigner(std::string region, std::string service, WallTime now);

    /// The value of X-Amz-Date.
    [[nodiscard]] const std::string& time() const { return time_; }
    /// DATE/REGION/SERVICE/aws4_request
    [[nodiscard]] std::string scope() const;
    [[nodiscard]] std::string sign(std::string_view secret_key,
                                   std::string_view canonical_request) const;

private:
    std::string region_;
    std::string service_;
    std::string time_;
};

}  // namespace ottla::security
