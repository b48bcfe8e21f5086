// SPDX-License-Identifier: Apache-2.0
// Broker settings: quotas.
#include "base/settings/quotas.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kQuotasRows[] = {
    {"client.quota.callback.class", class_name, kUnset, "", kStatic, {}},
    {kControllerQuotaWindowNum, int32, "11", "1..", kStatic,
     "The number of windows of unused controller_mutation_rate quota that a client may accumulate "
     "for a burst."},
    {kControllerQuotaWindowSizeSeconds, int32, "1", "1..", kStatic,
     "The length of one quota window."},
    {kQuotaWindowNum, int32, "11", "1..", kStatic,
     "The number of windows over which client quota rates are measured, including the current "
     "one."},
    {kQuotaWindowSizeSeconds, int32, "1", "1..", kStatic, "The length of one quota window."},
};

}  // namespace

std::span<const Setting> quotas_rows() { return kQuotasRows; }

}  // namespace ottla::setting
