// SPDX-License-Identifier: Apache-2.0
// What the person who runs the cluster should hear of its brokers: one line for each that came, went or stops, with
// what that meant for partitions, and one for elections that may have lost records.
// pure
#pragma once

#include <string>
#include <vector>

#include "controller/decision.h"
#include "metadata/delta.h"
#include "ottla/log.h"

namespace ottla::controller {

struct BrokerNews {
    LogLevel level = LogLevel::info;
    std::string line;
};

std::vector<BrokerNews> broker_news(const metadata::MetadataImage& before,
                                    const metadata::MetadataImage& after,
                                    const metadata::MetadataChanges& changes);

/// One line for each outcome and cause of the planned moves of a decision.
std::vector<BrokerNews> handover_news(const metadata::MetadataImage& image, const Changes& changes);

}  // namespace ottla::controller
