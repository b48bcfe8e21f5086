// SPDX-License-Identifier: Apache-2.0
// What an administrative request asks for, in one line for the audit log: "ALTER on the cluster" alone
// does not say which rule or user was changed. It has names, never values of settings or credentials.
// pure
#pragma once

#include <string>

#include "controller/ask.h"
#include "metadata/image.h"

namespace ottla::controller {

/// Empty for other requests, and for one that cannot be decoded.
std::string summarize(const metadata::MetadataImage& image, const ControllerAsk& ask);

}  // namespace ottla::controller
