// SPDX-License-Identifier: Apache-2.0
// The metrics of each topic on this node, and of each partition of the topics in ottla.metrics.partition.topics.
#pragma once

#include "features/observability/exposition.h"
#include "features/observability/series_writer.h"
#include "server/frontend.h"

namespace ottla::admin {

/// The series go to `series`, and the number of partitions beyond their limit to `totals`.
Task<> write_topic_metrics(server::Frontend& frontend, SeriesWriter& series, Exposition& totals);

}  // namespace ottla::admin
