// SPDX-License-Identifier: Apache-2.0
// What an administrative request asks for, for the audit log: "ALTER on the cluster" alone
// does not say which rule or user was changed. It has names, never values of settings or credentials.
// pure
#pragma once

#include <string>
#include <vector>

#include "controller/ask.h"
#include "metadata/image.h"

namespace ottla::controller {

/// In parts that each fit a line. One empty part for other requests, and for one that cannot be decoded.
std::vector<std::string> summarize(const metadata::MetadataImage& image, const ControllerAsk& ask);

}  // namespace ottla::controller
