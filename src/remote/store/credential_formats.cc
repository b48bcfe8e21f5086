// SPDX-License-Identifier: Apache-2.0
#include "remote/store/credential_formats.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "base/iso_time.h"
#include "base/java_text.h"
#include "base/json.h"
#include "base/properties.h"
#include "base/settings/object_store.h"
#include "remote/store/xml.h"

namespace ottla::remote {

namespace {

Result<FoundCredentials> complete_credentials(AwsCredentials keys,
                                              std::string_view expiration = "") {
    if (keys.access_key.empty() || keys.secret_key.empty())
        return fail(ErrorCode::invalid_config, "the access key or the secret key is missing");
    return FoundCredentials{std::move(keys), parse_date_time(expiration).value_or(kNoTimestamp)};
}

std::string_view without_ini_comment(std::string_view line) {
    for (const std::string_view start : {" #", " ;", "\t#", "\t;"})
        line = line.substr(0, line.find(start));
    return java_trim(line);
}

}  // namespace

Result<FoundCredentials> parse_credentials_profile(std::string_view text,
                                                   std::string_view profile) {
    TRY(const std::string decoded, decode_text_file(text));
    std::map<std::string, std::string> values;
    bool is_inside = false;
    for (std::string_view rest = decoded; !rest.empty();) {
        const size_t end = std::min(rest.find_first_of("\r\n"), rest.size() - 1);
        const std::string_view line = without_ini_comment(rest.substr(0, end + 1));
        rest.remove_prefix(end + 1);
        if (line.starts_with('['))
            is_inside = java_trim(line.substr(1, line.find(']') - 1)) == profile;
        const size_t equals = line.find('=');
        if (is_inside && equals != std::string_view::npos)
            values[ascii_lower(java_trim(line.substr(0, equals)))] =
                java_trim(line.substr(equals + 1));
    }
    if (values.empty())
        return fail(ErrorCode::not_found, fmt::format("it has no profile {}", profile));
    for (const char* const key : {"role_arn", "credential_process"}) {
        if (values.contains(key))
            return fail(ErrorCode::invalid_config, fmt::format("{} is not supported", key));
    }
    return complete_credentials({values["aws_access_key_id"], values["aws_secret_access_key"],
                                 values["aws_session_token"]});
}

Result<FoundCredentials> parse_credentials_properties(std::string_view text) {
    TRY(const KeyValues values, parse_properties(text));
    return complete_credentials({trimmed_property(values, setting::kRsmAccessKeyId),
                                 trimmed_property(values, setting::kRsmSecretAccessKey),
                                 trimmed_property(values, setting::kRsmSessionToken)});
}

Result<FoundCredentials> parse_credentials_json(std::string_view text) {
    TRY(const Json root, Json::parse(text));
    const auto field = [&root](std::string_view key) { return root.text(key).value_or(""); };
    return complete_credentials({field("AccessKeyId"), field("SecretAccessKey"), field("Token")},
                                field("Expiration"));
}

Result<FoundCredentials> parse_credentials_xml(std::string_view text) {
    TRY(const XmlElement root, parse_xml(text));
    return complete_credentials(
        {root.find("AccessKeyId"), root.find("SecretAccessKey"), root.find("SessionToken")},
        root.find("Expiration"));
}

}  // namespace ottla::remote
