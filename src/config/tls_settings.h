// SPDX-License-Identifier: Apache-2.0
// From ssl.* settings, also of one listener, to a TlsProfile: key stores as files (JKS, PKCS12, PEM) or as PEM in the
// settings themselves, client certificates, protocols and ciphers. Files are read by whoever starts the process: `key_files`
// names them, their contents come back as KeyFiles. invalid_config names setting and file.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/tls_profile.h"
#include "config/listener_protection.h"

namespace ottla::broker {

/// Contents by name.
using KeyFiles = std::map<std::string, std::string, std::less<>>;
/// Those that the listeners of this configuration need.
std::vector<std::string> key_files(const Settings& settings);

/// What clients of the listener find. It has to have a key.
Result<TlsProfilePtr> serving_profile(const Settings& settings,
                                      std::string_view listener,
                                      metadata::SecurityProtocol protocol,
                                      const KeyFiles& files);
/// What this node brings along to the same listener of other nodes.
Result<TlsProfilePtr> connecting_profile(const Settings& settings,
                                         std::string_view listener,
                                         const KeyFiles& files);

}  // namespace ottla::broker
