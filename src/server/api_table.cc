// SPDX-License-Identifier: Apache-2.0
#include "server/api_table.h"

#include <algorithm>

namespace ottla::server {

void ApiTable::add(const ApiHandler& api) {
    const auto at = std::ranges::lower_bound(rows_, api.key, {}, &ApiHandler::key);
    CHECK(at == rows_.end() || at->key != api.key, "one feature serves an API on a listener");
    rows_.insert(at, api);
}

const ApiHandler* ApiTable::find(int16_t key) const {
    const auto wanted = static_cast<protocol::ApiKey>(key);
    const auto at = std::ranges::lower_bound(rows_, wanted, {}, &ApiHandler::key);
    return at != rows_.end() && at->key == wanted ? &*at : nullptr;
}

}  // namespace ottla::server
