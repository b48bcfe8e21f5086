// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/server/served_apis.h"

#include <algorithm>

#include "tests/unit/server/handler_fixture.h"
#include "tests/unit/server/without_node.h"

namespace ottla::test {

namespace {

std::vector<server::ApiHandler> rows_of_listener(bool is_controller_listener) {
    ManualRuntime runtime;
    NoFiles files(runtime);
    NoNetwork network;
    QuietLogger log;
    const broker::NodeFacts node;
    broker::Shard shard(Ports{runtime, files, network}, node, log, storage::StorageSettings{});
    const auto rows =
        node::add_features_without_node(shard).frontend.apis(is_controller_listener).rows();
    std::vector<server::ApiHandler> copies(rows.begin(), rows.end());
    for (server::ApiHandler& copy : copies) copy.feature = nullptr;
    return copies;
}

}  // namespace

std::vector<server::ApiHandler> broker_apis() { return rows_of_listener(false); }
std::vector<server::ApiHandler> controller_apis() { return rows_of_listener(true); }

server::ApiHandler broker_api(protocol::ApiKey key) {
    const std::vector<server::ApiHandler> rows = broker_apis();
    const auto found = std::ranges::find(rows, key, &server::ApiHandler::key);
    CHECK(found != rows.end(), "the API is served");
    return *found;
}

}  // namespace ottla::test
