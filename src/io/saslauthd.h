// SPDX-License-Identifier: Apache-2.0
// A client of Cyrus' saslauthd, which checks passwords against LDAP, Active Directory or PAM. One request for each
// connection to its Unix socket; every field has a big-endian length of two bytes:
//
//   request   user  password  service ("kafka")  realm (empty)
//   response  "OK..." or "NO..."
//
// libsasl2's own client is not used because it waits without a timeout.
#pragma once

#include "base/external_auth.h"

namespace ottla::io {

/// Blocks, for at most `timeout` in each system call. User and password are shorter than 64 KiB.
Status ask_saslauthd(const PasswordCheck& check, std::chrono::seconds timeout);

}  // namespace ottla::io
