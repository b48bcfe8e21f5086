// SPDX-License-Identifier: Apache-2.0
// Writes the metrics that clients have pushed into a scrape, family by family and in short slices.
#pragma once

#include "contracts/client_metrics.h"
#include "features/observability/series_writer.h"
#include "ottla/runtime.h"
#include "ottla/task.h"

namespace ottla::admin {

Task<> write_client_series(Runtime& runtime,
                           broker::ClientMetricsReporter& reporter,
                           SeriesWriter& out);

}  // namespace ottla::admin
