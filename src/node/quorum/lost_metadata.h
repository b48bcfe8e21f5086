// SPDX-License-Identifier: Apache-2.0
// What a recovery drops: the difference between a copy of the metadata and the recovered metadata.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "metadata/effective_settings.h"
#include "raft/metadata_folder.h"

namespace ottla::node {

/// Of the whole copy, committed or not.
Result<metadata::ImagePtr> image_of(const raft::MetadataCopy& copy);

/// By topic, the settings with which `recovered` keeps every record that either image keeps.
std::map<std::string, metadata::ConfigValues> lost_retention(
    const metadata::MetadataImage& lost,
    const metadata::MetadataImage& recovered,
    const metadata::EffectiveSettings& settings);

/// One phrase for each difference that matters to an operator.
std::vector<std::string> describe_loss(const metadata::MetadataImage& lost,
                                       const metadata::MetadataImage& recovered);

}  // namespace ottla::node
