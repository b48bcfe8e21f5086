// SPDX-License-Identifier: Apache-2.0
// The files and responses that carry AWS credentials. Errors never quote them.
// pure
#pragma once

#include <string_view>

#include "ottla/types.h"
#include "remote/store/store_config.h"

namespace ottla::remote {

struct FoundCredentials {
    AwsCredentials keys;
    WallTime expires = kNoTimestamp;
};

/// A profile of ~/.aws/credentials. not_found if the file does not have it.
Result<FoundCredentials> parse_credentials_profile(std::string_view text, std::string_view profile);
/// A properties file with the names of the settings.
Result<FoundCredentials> parse_credentials_properties(std::string_view text);
/// From a container's agent or the instance metadata service.
Result<FoundCredentials> parse_credentials_json(std::string_view text);
/// From STS.
Result<FoundCredentials> parse_credentials_xml(std::string_view text);

}  // namespace ottla::remote
