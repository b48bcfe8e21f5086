// SPDX-License-Identifier: Apache-2.0
// Broker settings: quotas.
#include "base/settings/quotas.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kQuotasRows[] = {
    {"client.quota.callback.class", class_name, kUnset, "", kStatic, {}},
    {kControllerQuotaWindowNum, int32, "11", "1..", kStatic,
     "Windows' worth of partitions that a client with a quota on changes may save up."},
    {kControllerQuotaWindowSizeSeconds, int32, "1", "1..", kStatic, "Length of such a window."},
    {kQuotaWindowNum, int32, "11", "1..", kStatic,
     "Windows over which the rates of client quotas are taken, the present one included."},
    {kQuotaWindowSizeSeconds, int32, "1", "1..", kStatic, "Length of such a window."},
};

}  // namespace

std::span<const Setting> quotas_rows() { return kQuotasRows; }

}  // namespace ottla::setting
