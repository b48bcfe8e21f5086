// SPDX-License-Identifier: Apache-2.0
// The API tables of a broker with all of its features, for tests that go through every API and version.
#pragma once

#include <vector>

#include "protocol/api_key.h"
#include "server/api_table.h"

namespace ottla::test {

/// The rows are for reading: their `feature` is null.
std::vector<server::ApiHandler> broker_apis();
std::vector<server::ApiHandler> controller_apis();
/// CHECKs that broker listeners serve the API.
server::ApiHandler broker_api(protocol::ApiKey key);

}  // namespace ottla::test
