// SPDX-License-Identifier: Apache-2.0
// The protections that are configured but not in force, as warnings for health. Most wait until every broker and
// voter knows them, and nothing else would tell an operator who relies on one.
// pure
#pragma once

#include <vector>

#include "health/node.h"
#include "metadata/image.h"
#include "ottla/settings.h"

namespace ottla::admin {

/// `settings` are those of the node `self`, with the dynamic ones. It takes long only while older nodes remain.
std::vector<health::Condition> inactive_protections(const metadata::MetadataImage& image,
                                                    const Settings& settings,
                                                    BrokerId self,
                                                    bool has_store);

}  // namespace ottla::admin
