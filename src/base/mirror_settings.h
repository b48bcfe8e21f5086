// SPDX-License-Identifier: Apache-2.0
// A mirror's source in a broker's configuration. The operator writes client properties as
// ottla.mirror.NAME.*. At startup they become the three settings below, which are in no table, so no
// request can read or change them.
// pure
#pragma once

#include <string>
#include <string_view>

namespace ottla::mirror_setting {

inline constexpr std::string_view kPrefix = "ottla.mirror.";

inline constexpr std::string_view kAddress = "bootstrap.servers";
inline constexpr std::string_view kRegistryUrl = "schema.registry.url";
/// All other properties and the files that they name, from client::MirrorLogin::encode.
inline constexpr std::string_view kLogin = "login";

inline std::string name(std::string_view mirror, std::string_view property) {
    return std::string(kPrefix).append(mirror).append(".").append(property);
}

}  // namespace ottla::mirror_setting
