// SPDX-License-Identifier: Apache-2.0
// The name in a certificate as Java writes it (X500Principal.getName): super.users, access rules and
// ssl.principal.mapping.rules hold such texts, and each letter of them counts.
//
//   CN=Duke,OU=Java\, Sun,1.2.840.113549.1.9.1=#16056140622e63
//
// The last part comes first; parts without a short name in RFC 2253 have their number, and their value in hex.
#pragma once

#include <openssl/x509.h>

#include <string>

namespace ottla::security {

std::string certificate_name(const X509_NAME& name);

}  // namespace ottla::security
