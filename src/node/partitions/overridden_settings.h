// SPDX-License-Identifier: Apache-2.0
// Values of a node's file, environment or command line that do not take effect, because the cluster's
// metadata has another one. pure
#pragma once

#include <set>
#include <string>

#include "metadata/effective_settings.h"

namespace ottla::node {

/// A sentence for each, with the command that ends the difference. It never shows a secret.
std::set<std::string> overridden_settings(const metadata::EffectiveSettings& effective,
                                          const metadata::MetadataImage& image);

}  // namespace ottla::node
