// SPDX-License-Identifier: Apache-2.0
// SCRAM credentials of users (KIP-554): AlterUserScramCredentials writes and removes them, the image keeps them
// (`scram_credentials`), brokers authenticate by them. A new cluster may begin with users of its configuration
// (ottla.first.users), so that nobody has to be let in without a password first.
// pure
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controller/decision.h"
#include "metadata/image.h"
#include "ottla/result.h"
#include "protocol/alter_user_scram_credentials.h"

namespace ottla::controller {

Decision<protocol::AlterUserScramCredentialsResponse> alter_scram_credentials(
    const metadata::MetadataImage& image, const protocol::AlterUserScramCredentialsRequest& request);

struct FirstUser {
    std::string name;
    std::string password;
};
/// "alice:secret;bob:other": a name has no colon, a password no semicolon. invalid_config names what cannot be
/// read, never a password.
Result<std::vector<FirstUser>> parse_first_users(std::string_view text);
/// For both mechanisms. `salt`: a fresh random id.
std::vector<protocol::MetadataRecord> credentials_of(const FirstUser& user, const Uuid& salt);

}  // namespace ottla::controller
