// SPDX-License-Identifier: Apache-2.0
// The configuration of a node in the container image: what `configure` makes of the sources, after
// the rules that the start scripts of apache/kafka, confluentinc/cp-kafka, bitnami/kafka and
// wurstmeister/kafka apply (draft.h, docs/DOCKER.md). pure
#pragma once

#include <string>
#include <vector>

#include "app/common/configuration.h"
#include "app/container/host.h"

namespace ottla::app::container {

struct ImageConfig {
    /// Its warnings include the image's.
    Configured configured;
    UsedPaths paths;
};

/// Reads the file that `sources` names, or else one that is mounted where an image expects it.
Result<ImageConfig> configure_image(Sources sources, const Host& host);

/// What the start scripts and test libraries of all images wait for, in one log line.
std::string ready_line(int32_t node_id);

}  // namespace ottla::app::container
