// SPDX-License-Identifier: Apache-2.0
// Broker settings: HTTP, the console, metrics and the server log.
#include "base/settings/admin.h"

#include "base/settings/tables.h"

namespace ottla::setting {

namespace {

constexpr Setting kAdminRows[] = {
    {kOttlaHttpsListener, string, "", "", kStatic,
     "The host:port on which this node serves the routes of admin.listener over TLS, with the keys "
     "of listener.name.https.ssl.* or else ssl.*; empty disables it."},
};

}  // namespace

std::span<const Setting> admin_rows() { return kAdminRows; }

}  // namespace ottla::setting
